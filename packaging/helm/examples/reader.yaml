# A pod that waits until /models/sd is warm, and then has the model as files and over S3.
# It needs mount.enabled, csi.enabled, and the Secret blockring-reader in its namespace.
apiVersion: v1
kind: PersistentVolume
metadata:
  name: sd
spec:
  accessModes: [ReadOnlyMany]
  # Kubernetes requires a size. The plugin ignores it.
  capacity: {storage: 1Gi}
  claimRef: {namespace: default, name: sd}
  csi:
    driver: csi.blockring.io
    volumeHandle: sd
    readOnly: true
    volumeAttributes: {path: /models/sd}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: sd
  namespace: default
spec:
  accessModes: [ReadOnlyMany]
  resources: {requests: {storage: 1Gi}}
  storageClassName: ""
  volumeName: sd
---
apiVersion: v1
kind: Pod
metadata:
  name: reader
  namespace: default
spec:
  nodeSelector: {nvidia.com/gpu.present: "true"}
  tolerations: [{key: nvidia.com/gpu, operator: Exists}]
  initContainers:
    - name: gate
      image: registry.example/blockring:0.4.0
      args: [gate, /models/sd, "--address=https://blockring.blockring.svc:7073", --ca-file=/etc/blockring/ca.pem]
      env:
        - {name: CACHECTL_TOKEN, valueFrom: {secretKeyRef: {name: blockring-reader, key: token}}}
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts:
        - {name: ca, mountPath: /etc/blockring}
  containers:
    # Your own program goes here.
    - name: reader
      image: registry.example/blockring:0.4.0
      command: [sleep, infinity]
      env:
        - {name: AWS_ENDPOINT_URL_S3, value: "https://blockring.blockring.svc:7070"}
        - {name: AWS_CA_BUNDLE, value: /etc/blockring/ca.pem}
        - {name: AWS_ACCESS_KEY_ID, value: job}
        - {name: AWS_SECRET_ACCESS_KEY, valueFrom: {secretKeyRef: {name: blockring-reader, key: secretAccessKey}}}
      volumeMounts:
        - {name: ca, mountPath: /etc/blockring}
        # With HostToContainer, the files come back after the server's mount was replaced.
        - {name: model, mountPath: /model, readOnly: true, mountPropagation: HostToContainer}
  volumes:
    - {name: model, persistentVolumeClaim: {claimName: sd, readOnly: true}}
    - {name: ca, secret: {secretName: blockring-reader, items: [{key: ca.pem, path: ca.pem}]}}
