# The one address of readers, gates and mounts.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "blockring.labels" (list . "node") | nindent 4 }}
spec:
  selector: {{- include "blockring.labels" (list . "node") | nindent 4 }}
  internalTrafficPolicy: {{ .Values.service.internalTrafficPolicy }}
  {{- if semverCompare ">=1.34.0-0" .Capabilities.KubeVersion.Version }}
  trafficDistribution: PreferSameNode
  {{- end }}
  ports:
    - {name: s3, port: 7070}
    - {name: control, port: 7072}
    - {name: admin, port: 7073}
    {{- if .Values.hub }}
    - {name: hub, port: 7074}
    {{- end }}
---
# The addresses of all nodes, for cluster.join and for Prometheus.
apiVersion: v1
kind: Service
metadata: {{- include "blockring.metadata" (list . "members") | nindent 2 }}
spec:
  selector: {{- include "blockring.labels" (list . "node") | nindent 4 }}
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    - {name: admin, port: 7073}
