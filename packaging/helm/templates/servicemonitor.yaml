{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "blockring.metadata" (list . "node") | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "blockring.labels" (list . "members") | nindent 6 }}
  endpoints:
    - port: admin
      interval: {{ .Values.serviceMonitor.interval }}
      scheme: {{ include "blockring.scheme" . }}
      authorization:
        credentials: {name: {{ .Values.secretName }}, key: metrics.token}
      {{- if eq (include "blockring.scheme" .) "https" }}
      tlsConfig:
        serverName: {{ include "blockring.host" . }}
        ca:
          secret: {name: {{ .Values.secretName }}, key: ca.pem}
      {{- end }}
      # The dashboard and the alerts need `job` and `cluster`. `instance` outlives a pod's address.
      relabelings:
        - {targetLabel: job, replacement: blockring}
        - {targetLabel: cluster, replacement: {{ (include "blockring.settings" . | fromYaml).cluster.name }}}
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_node_name]}
        - {action: labeldrop, regex: pod}
{{- end }}
