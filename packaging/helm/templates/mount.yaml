{{- if .Values.mount.enabled }}
{{- /* localCopies is the name of version 0.2. */}}
{{- $fileCache := .Values.mount.fileCache | default .Values.mount.localCopies }}
{{- $mounts := dict "mount" (print .Values.mount.hostPath "/files") }}
{{- $writable := .Values.mount.writable | default dict }}
{{- /* The writable mount has a parent of its own, which keeps hostGroup out. */}}
{{- if $writable.enabled }}{{ $_ := set $mounts "writable-mount" (print .Values.mount.hostPath "/writable/files") }}{{ end }}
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
  updateStrategy:
    type: {{ .Values.mount.updateStrategy }}
    {{- if eq .Values.mount.updateStrategy "RollingUpdate" }}
    # The old pod ends only when the new one holds its mounts.
    rollingUpdate: {maxSurge: 10%, maxUnavailable: 0}
    {{- end }}
  selector:
    matchLabels: {{- include "blockring.labels" (list . "mount") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "blockring.labels" (list . "mount") | nindent 8 }}
    spec:
      {{- include "blockring.pod" . | nindent 6 }}
      {{- include "blockring.network" . | nindent 6 }}
      serviceAccountName: {{ .Release.Name }}-mount
      # A new pod copies /dev/fuse from the old pod's process.
      # A writable mount must also tell a pod's writer from its child, whose close would otherwise commit half a file.
      hostPID: true
      containers:
        {{- range $name, $directory := $mounts }}
        {{- $isWritable := eq $name "writable-mount" }}
        {{- $fileCache := ternary nil $fileCache $isWritable }}
        - name: {{ $name }}
          {{- include "blockring.image" $ | nindent 10 }}
          command: [bash, /etc/chart/lifecycle.sh, mount, {{ $directory }}]
          args:
            - --node={{ include "blockring.host" $ }}
            - --wait=10m
            # A pod reaches only the path of its volume, and may have any uid.
            - --confined
            - --handover-dir=/run/handover/{{ $name }}
            {{- range $option, $file := $credentials }}
            - --{{ $option }}=/etc/blockring/{{ $file }}
            {{- end }}
            {{- with $fileCache }}
            - --file-cache-dir=/file-cache
            - --file-cache-size={{ .size }}
            {{- end }}
            {{- if $isWritable }}
            - --writable
            - --mode=0666
            - --staging-dir={{ $writable.stagingDir }}/{{ include "blockring.uniqueName" $ }}.staging
            - --write-token-file=/etc/writer/writer.token
            {{- end }}
            {{- range ternary $writable.options $.Values.mount.options $isWritable }}
            - {{ quote . }}
            {{- end }}
          env:
            - {name: SERVER, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: ZONE_LABEL, value: {{ quote $.Values.zoneLabel }}}
            - {name: HOST_GROUP, value: {{ ternary 0 $.Values.mount.hostGroup $isWritable | default 0 | int64 | quote }}}
          # There is no liveness probe: the supervisor restarts the daemon, and open files survive that.
          readinessProbe:
            exec:
              # The old pod's daemon answers too, so the probe first asks whether this container holds the mount.
              command:
                - sh
                - -c
                - read -r pid </tmp/pid && test -e /run/handover/{{ $name }}/*/holder.$pid && stat -f -c %T {{ $directory }} | grep -q fuse
            timeoutSeconds: 5
            # An upgrade ends an old pod that is not ready at once, without a handover.
            failureThreshold: 12
          securityContext: {privileged: true, runAsUser: 0, runAsGroup: 0}
          resources: {{ toJson $.Values.mount.resources }}
          volumeMounts:
            - {name: chart, mountPath: /etc/chart}
            - {name: credentials, mountPath: /etc/blockring}
            - {name: {{ if $isWritable }}writable-{{ end }}tmp, mountPath: /tmp}
            # The server's node sends its blocks without encryption through a socket there.
            - {name: run, mountPath: /run/blockring, readOnly: true}
            - {name: handover, mountPath: /run/handover}
            - {name: host, mountPath: {{ $.Values.mount.hostPath }}, mountPropagation: Bidirectional}
            # The mount sets the kernel's read-ahead there. A pod's own /sys can be read-only.
            - {name: bdi, mountPath: /sys/devices/virtual/bdi}
            {{- if $isWritable }}
            - {name: writer, mountPath: /etc/writer}
            - {name: staging, mountPath: {{ $writable.stagingDir }}}
            {{- end }}
            {{- if $fileCache }}
            - {name: file-cache, mountPath: /file-cache, subPath: {{ include "blockring.uniqueName" $ }}.mount}
            {{- end }}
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
        - {name: handover, hostPath: {path: /run/blockring.{{ include "blockring.uniqueName" . }}.mounts, type: DirectoryOrCreate}}
        - {name: host, hostPath: {path: {{ .Values.mount.hostPath }}, type: DirectoryOrCreate}}
        - {name: bdi, hostPath: {path: /sys/devices/virtual/bdi, type: Directory}}
        {{- if $writable.enabled }}
        - {name: writable-tmp, emptyDir: {}}
        - {name: writer, secret: {secretName: {{ .Values.secretName }}, defaultMode: 0400, items: [{key: writer.token, path: writer.token}]}}
        - {name: staging, hostPath: {path: {{ $writable.stagingDir }}, type: DirectoryOrCreate}}
        {{- end }}
        {{- with $fileCache }}
        - {name: file-cache, hostPath: {path: {{ .path }}, type: Directory}}
        {{- end }}
{{- end }}
