# Every part of the chart. Add the values.yaml that `cachectl init --kubernetes` writes.
image:
  repository: registry.example/blockring
mount:
  enabled: true
  fileCache: {path: /nvme, size: 500GiB}
csi:
  enabled: true
gate:
  labels: {sd: /models/sd}
serviceMonitor:
  enabled: true
