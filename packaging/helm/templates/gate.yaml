{{- if .Values.gate.labels }}
{{- if ne (include "blockring.scheme" .) "https" }}
{{- fail "gate.labels needs TLS on the admin port, because a gate sends a token: set settings.security.tls" }}
{{- end }}
{{- $policy := print (include "blockring.uniqueName" .) "-gate" }}
{{- /* A gate removes its label when it stops, and Helm does not wait for that. So the rights outlive the release. */}}
{{- $keep := dict "helm.sh/resource-policy" "keep" }}
{{ include "blockring.account" (list . "gate" "patch" $keep) }}
---
# RBAC alone would let a gate change everything of every server.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  annotations: {{ toJson $keep }}
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [nodes], operations: [UPDATE]}
  matchConditions:
    - name: gate
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ .Release.Name }}-gate'
  validations:
    - message: a gate may change only its own server
      expression: object.metadata.name in request.userInfo.extra['authentication.kubernetes.io/node-name']
    - message: a gate may change only labels that begin with blockring.io/
      expression: >-
        object.spec == oldObject.spec
        && object.metadata.?annotations == oldObject.metadata.?annotations
        && object.metadata.?finalizers == oldObject.metadata.?finalizers
        && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences
        && [object, oldObject].all(version, version.metadata.labels.all(key,
        key.startsWith('blockring.io/') || object.metadata.labels[?key] == oldObject.metadata.labels[?key]))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
  annotations: {{ toJson $keep }}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- include "blockring.metadata" (list . "gate") | nindent 2 }}
spec:
  updateStrategy: {rollingUpdate: {maxUnavailable: 10%}}
  selector:
    matchLabels: {{- include "blockring.labels" (list . "gate") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "blockring.labels" (list . "gate") | nindent 8 }}
    spec:
      {{- include "blockring.pod" . | nindent 6 }}
      serviceAccountName: {{ .Release.Name }}-gate
      securityContext: {fsGroup: 10001}
      containers:
        {{- range $name, $path := .Values.gate.labels }}
        - name: {{ quote $name }}
          {{- include "blockring.image" $ | nindent 10 }}
          args:
            - gate
            - {{ quote $path }}
            - --label=blockring.io/{{ $name }}
            - --node-name=$(SERVER)
            - --address=https://{{ include "blockring.host" $ }}:7073
            - --ca-file=/etc/blockring/ca.pem
            - --token-file=/etc/blockring/metrics.token
            {{- range $.Values.gate.options }}
            - {{ quote . }}
            {{- end }}
          env:
            - {name: SERVER, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          securityContext: {{- include "blockring.unprivileged" $ | nindent 12 }}
          resources: {{ toJson $.Values.gate.resources }}
          volumeMounts:
            - {name: credentials, mountPath: /etc/blockring}
        {{- end }}
      volumes:
        - name: credentials
          secret:
            secretName: {{ .Values.secretName }}
            defaultMode: 0440
            items:
              - {key: ca.pem, path: ca.pem}
              - {key: metrics.token, path: metrics.token}
{{- end }}
