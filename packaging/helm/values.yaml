# The guide is docs/operate/kubernetes.md. A "node" is a Blockring node; a "server" is a Kubernetes Node.

image:
  # Required: where you have pushed the image of docker/Dockerfile.
  repository: ""
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Such as [{name: registry}].
  pullSecrets: []

# The Secret with the files that `cachectl init --kubernetes` writes. Nodes find them in /etc/blockring.
secretName: blockring
# Tokens without TLS, for a Secret from `cachectl init --trusted-network`.
trustedNetwork: false

# The servers that run the chart's pods. NVIDIA's GPU operator sets this label.
# Your labels are added to it; `nvidia.com/gpu.present: null` removes it.
nodeSelector:
  nvidia.com/gpu.present: "true"
tolerations:
  - {key: nvidia.com/gpu, operator: Exists}
priorityClassName: ""
# The label that names a server's zone or rack. A server without the label has no zone.
zoneLabel: topology.kubernetes.io/zone
# Nodes and mounts use the server's own network. Needs networkPolicy.enabled: false.
hostNetwork: false

# Mounted SSDs of every server, such as [{path: /nvme, budget: 80%}]. Blocks go to PATH/RELEASE.NAMESPACE.
# Empty: 10GiB in stateDir.
disks: []
# The node's id and the cluster state go to STATE_DIR/RELEASE.NAMESPACE on each server.
stateDir: /var/lib/blockring-pods

# Repositories of the Hugging Face Hub, such as "org/model,org/*" or "*". Nodes then serve them as /hub, and to HF_ENDPOINT
# on port 7074: see docs/operate/hub.md. Empty: none.
hub: ""

# Any keys of docs/reference/settings.md, above all `volumes`. A change restarts the nodes.
settings: {}

node:
  # A node takes its share of the limits, or of the server without them: see docs/operate/limits.md. On a server with
  # 1 TiB it may take 25Gi, so request more there. A memory limit also bounds the page cache, which serves the fastest hits.
  resources:
    requests: {cpu: "1", memory: 2Gi}
  javaOptions: ""
  # Such as HTTPS_PROXY and NO_PROXY: see docs/operate/origins.md.
  env: []
  # More Kubernetes volumes for the node's pod, such as the directory of a file:// origin.
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  # Azure's workload identity needs {azure.workload.identity/use: "true"}.
  podLabels: {}
  # For access to the bucket without a key: eks.amazonaws.com/role-arn, azure.workload.identity/client-id or
  # iam.gke.io/gcp-service-account.
  serviceAccountAnnotations: {}
  # Pause between two nodes of a rolling upgrade, in which readers learn the new address.
  minReadySeconds: 15

# A node hands its blocks over before it stops, but only when its server leaves: the server is being deleted,
# has one of these taints, or no longer matches nodeSelector.
drain:
  # The longest handover. 0: nodes never drain by themselves. 1800 s move about 1.9 TB from each disk, if the network
  # carries that. `cachectl node drain NODE --dry-run --timeout 1800s` and the pod's log warn when the time cannot suffice.
  timeoutSeconds: 1800
  taints: [blockring.io/leaving, ToBeDeletedByClusterAutoscaler, karpenter.sh/disrupted]

service:
  # Cluster: from Kubernetes 1.34, a reader gets its own server's node while that node is ready. Before 1.34, any node.
  # Local: a reader gets its own server's node, or no answer.
  internalTrafficPolicy: Cluster

# Who may connect, besides the chart's own pods. Each list has NetworkPolicy peers; an empty list admits nobody.
networkPolicy:
  enabled: true
  # Port 7070, and port 7074 of the Hub endpoint.
  s3: [{namespaceSelector: {}}]
  # Port 7073: gates, cachectl, Prometheus.
  admin: [{namespaceSelector: {}}]
  # Ports 7071 and 7072: Java clients and mounts of your own.
  clients: []

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  labels: {}
  interval: 15s

# A privileged pod on each server shows all files of the cluster at HOST_PATH/files.
mount:
  enabled: false
  # Give the mount a directory of its own: the pod sets its group and its mode.
  hostPath: /mnt/blockring
  # The id of the group whose users may read all files on the server, besides root; 0 for none. Pods get theirs through CSI.
  hostGroup: 0
  # Whole files on the server's SSD, such as {path: /nvme, size: 500GiB}.
  fileCache: {}
  # More options of `cachectl mount`, such as [--gid=2000, --mode=0440].
  options: []
  # A second container with a writable mount, for PersistentVolumes that ask for it: see docs/operate/csi.md.
  writable:
    # The Secret then needs the file writer.token: the token of a key with the role mount.
    enabled: false
    # Files lie in STAGING_DIR/RELEASE.NAMESPACE.staging on the server while they are written, and after a failed commit.
    stagingDir: /var/lib/blockring-staging
    # More options of `cachectl mount`. The options above and fileCache are only for the read-only mount.
    options: []
  # RollingUpdate: a new pod starts beside the old one, and takes its open files over. That needs Linux 6.9.
  # OnDelete: an upgrade waits until you delete the old pod, which breaks the open files of its server.
  updateStrategy: RollingUpdate
  # For each mount. During an upgrade, a server needs room for two pods.
  resources:
    requests: {cpu: 250m, memory: 1Gi}

# A privileged pod on each server gives folders of HOST_PATH/files to other pods. Enable it in one release only.
csi:
  enabled: false
  # With inline CSI volumes, everybody who may create a pod can read all files. Otherwise pods need a PersistentVolume.
  # Kubernetes refuses a later change: run `kubectl delete csidriver csi.blockring.io` before that upgrade.
  inlineVolumes: false
  kubeletDir: /var/lib/kubelet
  resources:
    requests: {cpu: 100m, memory: 128Mi}

gate:
  # With {sd: /models/sd}, servers have the label blockring.io/sd=warm while that path is warm.
  labels: {}
  # More options of `cachectl gate`. A path with thousands of large files needs, for example, [--max-age=5m].
  options: []
  # For each label.
  resources:
    requests: {cpu: 100m, memory: 128Mi}
