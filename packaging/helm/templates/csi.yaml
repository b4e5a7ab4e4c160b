{{- if .Values.csi.enabled }}
{{- $kubelet := .Values.csi.kubeletDir }}
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: csi.blockring.io
spec:
  attachRequired: false
  fsGroupPolicy: None
  volumeLifecycleModes: [Persistent {{- if .Values.csi.inlineVolumes }}, Ephemeral{{ end }}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- include "blockring.metadata" (list . "csi") | nindent 2 }}
spec:
  updateStrategy: {rollingUpdate: {maxUnavailable: 10%}}
  selector:
    matchLabels: {{- include "blockring.labels" (list . "csi") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "blockring.labels" (list . "csi") | nindent 8 }}
    spec:
      {{- include "blockring.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      containers:
        - name: csi
          {{- include "blockring.image" . | nindent 10 }}
          args:
            - csi
            - {{ .Values.mount.hostPath }}/files
            - --node-name=$(SERVER)
            - --kubelet-dir={{ $kubelet }}
            {{- if (.Values.mount.writable).enabled }}
            - --writable-mount={{ .Values.mount.hostPath }}/writable/files
            {{- end }}
          env:
            - {name: SERVER, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          readinessProbe:
            exec:
              command: [test, -S, {{ $kubelet }}/plugins_registry/csi.blockring.io.sock]
            timeoutSeconds: 5
          # An earlier plugin that ends late removes the socket of this one.
          livenessProbe:
            exec:
              command: [test, -S, {{ $kubelet }}/plugins_registry/csi.blockring.io.sock]
            timeoutSeconds: 5
            initialDelaySeconds: 60
          securityContext: {privileged: true, runAsUser: 0, runAsGroup: 0}
          resources: {{ toJson .Values.csi.resources }}
          volumeMounts:
            - {name: registry, mountPath: {{ $kubelet }}/plugins_registry}
            - {name: pods, mountPath: {{ $kubelet }}/pods, mountPropagation: Bidirectional}
            - {name: host, mountPath: {{ .Values.mount.hostPath }}, mountPropagation: HostToContainer}
      volumes:
        - {name: registry, hostPath: {path: {{ $kubelet }}/plugins_registry, type: Directory}}
        - {name: pods, hostPath: {path: {{ $kubelet }}/pods, type: Directory}}
        - {name: host, hostPath: {path: {{ .Values.mount.hostPath }}, type: DirectoryOrCreate}}
{{- end }}
