{{- if .Values.mount.enabled }}
{{- /* localCopies is the name of version 0.2. */}}
{{- $fileCache := .Values.mount.fileCache | default .Values.mount.localCopies }}
{{- $directory := print .Values.mount.hostPath "/files" }}
{{- $credentials := dict "mtls-ca" "ca.pem" "mtls-certificate" "reader.pem" "mtls-key" "reader-key.pem" }}
{{- if .Values.trustedNetwork }}
{{- $credentials = dict "token-file" "reader.token" }}
{{- end }}
{{ include "blockring.account" (list . "mount" "get" dict) }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- include "blockring.metadata" (list . "mount") | nindent 2 }}
spec:
  updateStrategy: {type: {{ .Values.mount.updateStrategy }}}
  selector:
    matchLabels: {{- include "blockring.labels" (list . "mount") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "blockring.labels" (list . "mount") | nindent 8 }}
    spec:
      {{- include "blockring.pod" . | nindent 6 }}
      {{- include "blockring.network" . | nindent 6 }}
      serviceAccountName: {{ .Release.Name }}-mount
      containers:
        - name: mount
          {{- include "blockring.image" . | nindent 10 }}
          command: [bash, /etc/chart/lifecycle.sh, mount, {{ $directory }}]
          args:
            - --node={{ include "blockring.host" . }}
            - --wait=10m
            {{- range $option, $file := $credentials }}
            - --{{ $option }}=/etc/blockring/{{ $file }}
            {{- end }}
            {{- with $fileCache }}
            - --file-cache-dir=/file-cache
            - --file-cache-size={{ .size }}
            {{- end }}
            {{- range .Values.mount.options }}
            - {{ quote . }}
            {{- end }}
          env:
            - {name: SERVER, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: ZONE_LABEL, value: {{ quote .Values.zoneLabel }}}
            - {name: HOST_GROUP, value: {{ .Values.mount.hostGroup | default 0 | int64 | quote }}}
          # There is no liveness probe: the supervisor restarts the daemon, and open files survive that.
          readinessProbe:
            exec:
              command: [sh, -c, "stat -f -c %T {{ $directory }} | grep -q fuse"]
            timeoutSeconds: 5
          securityContext: {privileged: true, runAsUser: 0, runAsGroup: 0}
          resources: {{ toJson .Values.mount.resources }}
          volumeMounts:
            - {name: chart, mountPath: /etc/chart}
            - {name: credentials, mountPath: /etc/blockring}
            - {name: tmp, mountPath: /tmp}
            # The server's node sends its blocks without encryption through a socket there.
            - {name: run, mountPath: /run/blockring, readOnly: true}
            - {name: host, mountPath: {{ .Values.mount.hostPath }}, mountPropagation: Bidirectional}
            # The mount sets the kernel's read-ahead there. A pod's own /sys can be read-only.
            - {name: bdi, mountPath: /sys/devices/virtual/bdi}
            {{- if $fileCache }}
            - {name: file-cache, mountPath: /file-cache, subPath: {{ include "blockring.uniqueName" . }}.mount}
            {{- end }}
      volumes:
        - {name: chart, configMap: {name: {{ .Release.Name }}-node}}
        - name: credentials
          secret:
            secretName: {{ .Values.secretName }}
            defaultMode: 0400
            items:
              {{- range $credentials }}
              - {key: {{ . }}, path: {{ . }}}
              {{- end }}
        - {name: tmp, emptyDir: {}}
        - {name: run, hostPath: {path: /run/blockring.{{ include "blockring.uniqueName" . }}, type: DirectoryOrCreate}}
        - {name: host, hostPath: {path: {{ .Values.mount.hostPath }}, type: DirectoryOrCreate}}
        - {name: bdi, hostPath: {path: /sys/devices/virtual/bdi, type: Directory}}
        {{- with $fileCache }}
        - {name: file-cache, hostPath: {path: {{ .path }}, type: Directory}}
        {{- end }}
{{- end }}
