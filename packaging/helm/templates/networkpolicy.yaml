{{- if .Values.networkPolicy.enabled }}
{{- if .Values.hostNetwork }}
{{- fail "hostNetwork is true, and a NetworkPolicy does not protect such pods: set networkPolicy.enabled to false, and guard ports 5701 and 7070 to 7074 with the servers' firewall" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "blockring.metadata" (list . "node") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "blockring.labels" (list . "node") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "blockring.labels" (list . "node") | nindent 14 }}
    - ports: [{port: 7071}, {port: 7072}]
      from:
        - podSelector:
            matchLabels: {{- include "blockring.labels" (list . "mount") | nindent 14 }}
        {{- range .Values.networkPolicy.clients }}
        - {{ toJson . }}
        {{- end }}
    - ports: [{port: 7073}]
      from:
        - podSelector:
            matchLabels: {{- include "blockring.labels" (list . "gate") | nindent 14 }}
        {{- range .Values.networkPolicy.admin }}
        - {{ toJson . }}
        {{- end }}
    {{- /* A rule with an empty `from` would admit everybody. */}}
    {{- with .Values.networkPolicy.s3 }}
    - ports: [{port: 7070}{{ if $.Values.hub }}, {port: 7074}{{ end }}]
      from: {{ toJson . }}
    {{- end }}
{{- end }}
