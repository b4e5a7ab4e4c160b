# Makes /models/sd of a running cluster the Fluid Dataset "sd". Pods use the claim "sd". See docs/operate/csi.md.
# The namespace needs a reader's certificate, and the cluster's NetworkPolicy must let the mounts reach ports 7071 and 7072:
#   kubectl create secret generic blockring-mount --from-file=ca.pem --from-file=reader.pem --from-file=reader-key.pem
apiVersion: data.fluid.io/v1alpha1
kind: CacheRuntimeClass
metadata:
  name: blockring
fileSystemType: fuse.blockring
# All Datasets share the cluster's nodes, so Fluid runs neither masters nor workers.
topology:
  client:
    template:
      spec:
        containers:
          - name: mount
            image: registry.example/blockring
            args:
              - mount
              - $(DATASET_PATH)
              - $(FLUID_RUNTIME_MOUNT_PATH)
              - --foreground
              - --allow-other
              - --node=blockring.blockring.svc:7072
              - --mtls-ca=/etc/blockring/ca.pem
              - --mtls-certificate=/etc/blockring/reader.pem
              - --mtls-key=/etc/blockring/reader-key.pem
            securityContext: {privileged: true, runAsUser: 0}
            volumeMounts:
              - {name: credentials, mountPath: /etc/blockring}
        volumes:
          - {name: credentials, secret: {secretName: blockring-mount, defaultMode: 0400}}
---
apiVersion: data.fluid.io/v1alpha1
kind: Dataset
metadata:
  name: sd
spec:
  accessModes: [ReadOnlyMany]
  placement: Shared
  # Only for people: the mount takes its path from DATASET_PATH below.
  mounts:
    - {name: sd, mountPoint: "blockring:///models/sd"}
---
apiVersion: data.fluid.io/v1alpha1
kind: CacheRuntime
metadata:
  name: sd
spec:
  runtimeClassName: blockring
  master: {disabled: true}
  worker: {disabled: true}
  client:
    env:
      - {name: DATASET_PATH, value: /models/sd}
