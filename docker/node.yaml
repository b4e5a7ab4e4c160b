# Settings of all three nodes of compose.yaml; what differs between them is in their environment there.
cluster:
  name: demo
  join: [node-1, node-2, node-3]

store:
  disks:
    - path: /var/cache/blockring
      budget: 2GiB
      freeSpaceFloor: 1GiB

limits:
  connections: 500

volumes:
  models:
    origin:
      url: s3://models
      endpoint: http://s3:9000
      pathStyle: true
