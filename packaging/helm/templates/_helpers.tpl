{{/* Templates that take (list $ COMPONENT) say so. All others take the root context. */}}

{{/* (list $ COMPONENT) */}}
{{- define "blockring.labels" -}}
app.kubernetes.io/name: blockring
app.kubernetes.io/instance: {{ (first .).Release.Name }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* (list $ COMPONENT) */}}
{{- define "blockring.metadata" -}}
name: {{ (first .).Release.Name }}-{{ last . }}
namespace: {{ (first .).Release.Namespace }}
labels: {{- include "blockring.labels" . | nindent 2 }}
{{- end }}

{{/* For folders on servers and for objects without a namespace. */}}
{{- define "blockring.uniqueName" -}}
{{ .Release.Name }}.{{ .Release.Namespace }}
{{- end }}

{{/* The Service's name, which the nodes' certificate must have. */}}
{{- define "blockring.host" -}}
{{ include "blockring.uniqueName" . }}.svc
{{- end }}

{{/* The URL scheme of the S3 and admin ports. */}}
{{- define "blockring.scheme" -}}
{{ if (include "blockring.settings" . | fromYaml).security.tls }}https{{ else }}http{{ end }}
{{- end }}

{{- define "blockring.settings" -}}
{{- range list "ports" "cluster.port" "node.id" "node.host" "node.zone" "node.stateDir" "store.disks" }}
{{- $given := $.Values.settings }}
{{- range splitList "." . }}{{ $given = get ($given | default dict) . }}{{ end }}
{{- if $given }}{{ fail (printf "settings.%s is set, but the chart sets this key: remove it, and see values.yaml" .) }}{{ end }}
{{- end }}
{{- if and .Values.settings.mounts .Values.settings.volumes }}
{{- fail "settings.mounts is the old name of settings.volumes, and both are set: move the entries to settings.volumes" }}
{{- end }}
{{- $settings := mergeOverwrite (include "blockring.ownSettings" . | fromYaml) (deepCopy .Values.settings) }}
{{- /* A key that was set to null would still count as given twice. */}}
{{- range list "mounts" "volumes" }}{{ if not (get $settings .) }}{{ $_ := unset $settings . }}{{ end }}{{ end }}
{{- $_ := set $settings.security "hostNames" (append ($settings.security.hostNames | default list) (include "blockring.host" .)) }}
{{- toYaml $settings }}
{{- end }}

{{- define "blockring.ownSettings" -}}
cluster:
  name: {{ .Release.Name }}
  join: ["dns:{{ .Release.Name }}-members.{{ .Release.Namespace }}.svc"]
ports:
  host: 0.0.0.0
security:
  keysFile: /etc/blockring/keys.yaml
  {{- if .Values.trustedNetwork }}
  # A pod of 0.3 that restarts during an upgrade reads these settings, and refuses the key network.
  trustedNetwork: true
  cluster: {tokenFile: /etc/blockring/member.token}
  {{- else }}
  tls: {certificate: /etc/blockring/node.pem, key: /etc/blockring/node-key.pem}
  mtls: {certificate: /etc/blockring/node.pem, key: /etc/blockring/node-key.pem, ca: /etc/blockring/ca.pem}
  {{- end }}
{{- with .Values.hub }}
volumes:
  hub: {origin: {url: "hf://", repositories: {{ quote . }}}}
{{- end }}
{{- with .Values.disks }}
store:
  disks:
    {{- range . }}
    - {{ merge (dict "path" (print "/disks" .path)) . (dict "budget" "80%") | toJson }}
    {{- end }}
{{- end }}
{{- end }}

{{- define "blockring.pod" -}}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
priorityClassName: {{ quote .Values.priorityClassName }}
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
enableServiceLinks: false
{{- end }}

{{- define "blockring.network" -}}
hostNetwork: {{ .Values.hostNetwork }}
dnsPolicy: ClusterFirstWithHostNet
{{- end }}

{{- define "blockring.image" -}}
{{- $repository := required "image.repository is empty: name the place where you have pushed the image" .Values.image.repository -}}
image: "{{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{- define "blockring.unprivileged" -}}
runAsNonRoot: true
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* The node's own folders on its server. */}}
{{- define "blockring.folders" -}}
- {name: state, mountPath: /var/lib/blockring, subPath: {{ include "blockring.uniqueName" . }}}
- {name: run, mountPath: /run/blockring}
{{- range $index, $disk := .Values.disks }}
- {name: disk-{{ $index }}, mountPath: /disks{{ $disk.path }}, subPath: {{ include "blockring.uniqueName" $ }}}
{{- end }}
{{- end }}

{{/* (list $ COMPONENT VERB ANNOTATIONS): a service account that may do one thing to Node objects. All three objects get the annotations. */}}
{{- define "blockring.account" -}}
{{- $root := first . -}}
{{- $component := index . 1 -}}
{{- $role := printf "%s-%s" (include "blockring.uniqueName" $root) $component -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "blockring.metadata" (list $root $component) | nindent 2 }}
  annotations: {{ toJson (last .) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  annotations: {{ toJson (last .) }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [{{ index . 2 }}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  annotations: {{ toJson (last .) }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ $root.Release.Name }}-{{ $component }}, namespace: {{ $root.Release.Namespace }}}
{{- end }}
