# Edit this file by hand. OpenApiTest in cache-node holds it against a running node, and the tests of cachectl use its examples.
openapi: '3.1.0'
info:
  title: Blockring admin API
  version: v1
  license: {name: Apache 2.0, identifier: Apache-2.0}
  description: |
    Every node answers this API on its admin port, for the whole cluster. `cachectl` and the console use nothing else.
    Readers use the S3 port. The console's static files are below `/ui/`, and `/` leads there. They need no token.

    ## Rules

    - Bodies are JSON in UTF-8. `POST` and `PUT` need `content-type: application/json`. Send `{}` where nothing is asked.
    - The node refuses fields and parameters that it does not know.
    - Answers may gain fields. No field changes its meaning within `v1`.
    - Names carry their unit: `sizeBytes`, `elapsedMillis`, `residentPercent` (of 100), `startedEpochMillis` (wall clock, UTC).
    - A path is `/VOLUME/KEY`. Percent-encode it in a parameter.
    - Every answer has the header `x-blockring-trace-id`. The node's log has the same id.

    ## Access

    A node with keys (`security.keysFile`) wants the token of one. Each change is logged with the name of its key.

    - `x-role` is the least role that an operation needs. The order is `none` (no token), `monitor`, `reader`, `writer`, `mount`, `operator`.
    - A key with `paths` may use only the operations with `x-key-with-paths`. It sees only its own paths and volumes.
    - After 20 wrong tokens, an address may try one every 6 s. A right token is always let in.

    A node without keys lets everybody do everything. It checks the header `Host`, so that no web page can lead a browser here by a
    name of its own. The host must be an address, a name without a dot or in a private domain (`.svc`), `node.host` or one of
    `security.hostNames`. Every node refuses anything but `GET` with the `Origin` of another site.

    ## Limits

    A request beyond its share of a limit on requests waits, and gets 503 `busy` at its deadline. See docs/operate/limits.md.

    | what | at most |
    |---|---|
    | body of a request | 262144 bytes |
    | request line; headers | 16384 bytes each |
    | a path | 1200 bytes |
    | connections to one node | 256 |
    | requests under way | 64 |
    | objects being read | 16 |
    | requests of gates under way | 32 |
    | requests for metrics under way | 8 |
servers:
  - url: '{scheme}://{node}:{port}'
    variables: {scheme: {enum: [http, https], default: http}, node: {default: '127.0.0.1'}, port: {default: '7073'}}
security: [{token: []}]

tags:
  - {name: Cluster, description: Health and figures.}
  - {name: Nodes, description: 'The members, and what operators change about them.'}
  - {name: Ring, description: Which node owns which blocks.}
  - {name: Volumes, description: 'Volumes, declarations and mirrors.'}
  - {name: Objects, description: 'Names, residency and bytes.'}
  - {name: Imports and events, description: How the metadata cache learns names.}
  - name: Warm-ups
    description: >-
      A warm set says which paths are to be resident. The cluster remembers it, and one node runs it. When that node dies, another goes on.
  - name: Blocks
    description: >-
      Each call acts on the current versions of at most 100 objects, as they are listed now. Nothing is fetched. Call again while
      `nextStartAfter` is not empty.
  - {name: Health, description: For probes and for Prometheus.}

paths:
  /api/v1/status:
    get:
      operationId: getStatus
      tags: [Cluster]
      x-role: monitor
      x-key-with-paths: true
      summary: Health, problems and figures of the cluster
      description: Nodes have one second in all to answer. Answers up to half a second old are used again.
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The cluster as the answering node sees it.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ClusterStatus'}
              example:
                cluster: models
                answeringNode: gpu-01
                version: '0.1.0'
                uptimeMillis: 93784000
                nodes: 3
                aliveNodes: 2
                ringEpoch: 7
                ringFingerprint: '5f0c2a91d37be644'
                stats: &stats
                  {epochMillis: 1795000000000, deliveredBytes: 4000000000, memoryBytes: 100000000, ssdBytes: 2400000000,
                   peerBytes: 1000000000, originBytes: 500000000, sourceRegionBytes: 0, originBytesForReaders: 500000000,
                   storeBlocks: 25600, storeBytes: 107374182400, storeCapacityBytes: 1099511627776, storeUsedBytes: 107374182400,
                   storeCopyBytes: 0, storePinnedBytes: 0, originNameWaits: 0, originNameWaitMillis: 0, failedReads: 0, mountErrors: 0,
                   writes: 0, writeMicros: 0, writtenBytes: 0, failedWrites: 0, unsavedFiles: 0, hubRequests: 0, hubMicros: 0, failedHubRequests: 0}
                clusterStats:
                  {epochMillis: 1795000000000, deliveredBytes: 8000000000, memoryBytes: 200000000, ssdBytes: 5300000000,
                   peerBytes: 2000000000, originBytes: 500000000, sourceRegionBytes: 0, originBytesForReaders: 500000000,
                   storeBlocks: 51200, storeBytes: 214748364800, storeCapacityBytes: 2199023255552, storeUsedBytes: 214748364800,
                   storeCopyBytes: 0, storePinnedBytes: 0, originNameWaits: 12, originNameWaitMillis: 3000, failedReads: 5, mountErrors: 2,
                   writes: 0, writeMicros: 0, writtenBytes: 0, failedWrites: 0, unsavedFiles: 0, hubRequests: 0, hubMicros: 0, failedHubRequests: 0}
                unanswered: [{node: gpu-03, reason: away}]
                problems:
                  - {severity: degraded, code: node_away, subject: gpu-03,
                     message: 'unseen for 42 s; its blocks are read from the next owners', nodes: []}
                health: degraded
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/audit:
    get:
      operationId: searchAudit
      tags: [Cluster]
      x-role: operator
      summary: Who has changed a file, a directory or the cluster
      description: All members search their records. docs/operate/audit.md explains the fields and their values.
      parameters:
        - {name: path, in: query, schema: {type: string}, example: /models/sd, description: A file or a directory. Both names of a rename count.}
        - {name: action, in: query, schema: {type: string}, example: rename}
        - {name: outcome, in: query, schema: {type: string}, example: done}
        - {name: before, in: query, schema: {type: string}, example: '2026-03-01T14:30', description: A day or a time in UTC.}
        - {name: lines, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The newest lines that match, the oldest of them first.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AuditReport'}
              example:
                entries:
                  - {time: '2026-03-01T14:02:11.482113Z', node: gpu-01, key: mounts, address: '10.0.4.17', host: gpu-17, user: 1001,
                     action: rename, path: "/models/sd/two\nlines", to: /models/sd/unet.pt, size: 2048, outcome: done, detail: ''}
                lostLines: 0
                unanswered: [{node: gpu-03, reason: away}]
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/reads:
    get:
      operationId: getReads
      tags: [Cluster]
      x-role: monitor
      summary: Recent reads, and why the slowest reader is slow
      description: The report covers the last 10 s. With `path`, it covers the last 10 s in which that path was read.
      parameters:
        - {name: path, in: query, schema: {type: string}, example: /models/sd, description: A file or a directory.}
        - {name: client, in: query, schema: {type: string}, example: '10.0.4.17', description: An IP address without a port.}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The report.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ReadReport'}
              example:
                cause: slow_disk
                verdict: The disk /ssd1 of gpu-02 is slow.
                evidence: ['For 91 % of the time, the reader waited for blocks of this disk.']
                nextStep: 'Run `iostat -x 1` on gpu-02.'
                windowMillis: 10000
                writers: []
                recent: null
                ageMillis: 42000
                readers:
                  - client: '10.0.4.17'
                    path: /models/sd/unet.safetensors
                    cause: slow_disk
                    bytes: 209715200
                    bucketBytes: 0
                    millis: 10000
                    lostMillis: 8900
                    shares: [{cause: slow_disk, node: gpu-02, detail: /ssd1, percent: 91.0, readMillis: 410}]
                blocks:
                  - {client: '10.0.4.17', path: /models/sd/unet.safetensors, block: 49, node: gpu-01, tier: peer, peer: gpu-02,
                     bytes: 4194304, begunEpochMillis: 1795000000000, millis: 395, running: false}
                paths: [{path: /models/sd/unet.safetensors, bytes: 209715200}]
                nodes:
                  - {node: gpu-01, readers: 1, bytes: 209715200, memoryBytes: 0, ssdBytes: 52428800, peerBytes: 157286400, bucketBytes: 0}
                unanswered: [{node: gpu-03, reason: away}]
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/history:
    get:
      operationId: getHistory
      tags: [Cluster]
      x-role: monitor
      summary: The figures of all nodes together, in steps of 5 s
      description: Each node keeps its last hour in memory. A node that restarted or does not answer is missing from the past as well.
      parameters:
        - name: seconds
          in: query
          schema: {type: integer, minimum: 5, maximum: 3600, default: 3600}
          example: 60
          description: How far back.
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The steps.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/History'}
              example:
                stepMillis: 5000
                points:
                  - {epochMillis: 1795000000000, deliveredBytes: 85000000, memoryBytes: 1000000, ssdBytes: 20000000, peerBytes: 60000000,
                     originBytes: 4000000, sourceRegionBytes: 0, originBytesForReaders: 4194304, storeBlocks: 51200,
                     storeBytes: 214748364800, storeCapacityBytes: 2199023255552, storeUsedBytes: 214748364800, storeCopyBytes: 0,
                     storePinnedBytes: 0, originNameWaits: 0, originNameWaitMillis: 0, failedReads: 0, mountErrors: 0,
                     writes: 0, writeMicros: 0, writtenBytes: 0, failedWrites: 0, unsavedFiles: 0, hubRequests: 0, hubMicros: 0, failedHubRequests: 0}
                unanswered: [{node: gpu-03, reason: away}]
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/nodes:
    get:
      operationId: listNodes
      tags: [Nodes]
      x-role: monitor
      x-key-with-paths: true
      summary: All members
      description: A key with paths gets no notes of operators, and only the S3 addresses.
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The members, by id.
          content:
            application/json:
              schema:
                type: object
                required: [nodes]
                properties:
                  nodes: {type: array, items: {$ref: '#/components/schemas/NodeStatus'}}
              example:
                nodes:
                  - {id: gpu-01, zone: a, state: alive, weight: 1024, weightIsPinned: false, ownedPercent: 66.66, unseenMillis: 0,
                     maintenanceUntilEpochMillis: 0, draining: false, isolated: false, isolatedBecause: '', askedLast: '',
                     adminAddress: '10.0.0.1:7073', s3Address: '10.0.0.1:7070', blockAddress: '10.0.0.1:7071', version: '0.2.0', uptimeMillis: 86400000,
                     stats: *stats}
                  - {id: gpu-03, zone: b, state: away, weight: 512, weightIsPinned: true, ownedPercent: 33.33, unseenMillis: 42000,
                     maintenanceUntilEpochMillis: 0, draining: false, isolated: false, isolatedBecause: '',
                     askedLast: 'gpu-01: no keep-alive for 1500 ms; for 3 s', adminAddress: '10.0.0.3:7073', s3Address: '10.0.0.3:7070',
                     blockAddress: '10.0.0.3:7071', version: '', uptimeMillis: 0, stats: null}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/nodes/{node}/weight:
    post:
      operationId: setWeight
      tags: [Nodes]
      x-role: operator
      summary: Pin a node's share of the ring
      description: Send either `weight`, or `auto` alone.
      parameters:
        - {$ref: '#/components/parameters/node'}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                weight:
                  type: integer
                  minimum: 0
                  maximum: 1000000
                  description: With 0 the node owns nothing, and serves what it holds.
                force: {type: boolean, default: false, description: Goes on in spite of a conflict about room. Pins without room are lost.}
                auto: {type: boolean, description: 'The node takes its own weight again, without a check of the room for pins.'}
            example: {weight: 0}
      responses:
        '200':
          description: The node.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/NodeStatus'}
              example:
                {id: gpu-01, zone: a, state: alive, weight: 0, weightIsPinned: true, ownedPercent: 0.0, unseenMillis: 0,
                 maintenanceUntilEpochMillis: 0, draining: false, isolated: false, isolatedBecause: '', askedLast: '',
                 adminAddress: '10.0.0.1:7073', s3Address: '10.0.0.1:7070', blockAddress: '10.0.0.1:7071', version: '0.2.0', uptimeMillis: 86400000, stats: *stats}
        '409':
          $ref: '#/components/responses/Refusal'
          description: Pinned blocks have no room where they go, or no member would have weight.
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/nodes/{node}/maintenance:
    post:
      operationId: setMaintenance
      tags: [Nodes]
      x-role: operator
      summary: Announce that a node will be away
      parameters:
        - {$ref: '#/components/parameters/node'}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [forSeconds]
              properties:
                forSeconds:
                  type: integer
                  minimum: 0
                  maximum: 604800
                  description: The node may be unseen for this long without being taken for gone. 0 ends the maintenance.
            example: {forSeconds: 1800}
      responses:
        '200':
          description: The node.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/NodeStatus'}
              example:
                {id: gpu-01, zone: a, state: alive, weight: 1024, weightIsPinned: false, ownedPercent: 66.66, unseenMillis: 0,
                 maintenanceUntilEpochMillis: 1795001800000, draining: false, isolated: false, isolatedBecause: '', askedLast: '',
                 adminAddress: '10.0.0.1:7073', s3Address: '10.0.0.1:7070', blockAddress: '10.0.0.1:7071', version: '0.2.0', uptimeMillis: 86400000, stats: *stats}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/nodes/{node}/drain:
    post:
      operationId: drainNode
      tags: [Nodes]
      x-role: operator
      summary: Have a node give its blocks away
      description: >-
        The node owns nothing from now on. It gives pinned blocks away first, then those used most. It serves what it holds meanwhile.
      parameters:
        - {$ref: '#/components/parameters/node'}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                bytesPerSecond:
                  type: integer
                  format: int64
                  minimum: 0
                  default: 0
                  description: The highest rate. With 0 it is the setting `handoff.rate`.
                force: {type: boolean, default: false, description: Goes on in spite of a conflict about room or votes. Pins without room are lost.}
            example: {bytesPerSecond: 2000000000}
      responses:
        '200':
          description: The progress.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HandoffProgress'}
              example:
                {node: gpu-01, draining: true, phase: idle, expectedBytes: 0, doneBytes: 0, movedBytes: 0, leftBytes: 0, leftBlocks: 0,
                 elapsedMillis: 0, bytesPerSecond: 0, etaMillis: null, trouble: ''}
        '409':
          $ref: '#/components/responses/Refusal'
          description: The node is not alive or is isolated, its pinned blocks have no room, or no member would have weight.
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/nodes/{node}/undrain:
    post:
      operationId: undrainNode
      tags: [Nodes]
      x-role: operator
      summary: End a drain, at any time
      description: The node owns its weight again.
      parameters:
        - {$ref: '#/components/parameters/node'}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        $ref: '#/components/requestBodies/Nothing'
      responses:
        '200':
          description: The progress.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HandoffProgress'}
              example:
                {node: gpu-01, draining: false, phase: idle, expectedBytes: 0, doneBytes: 0, movedBytes: 0, leftBytes: 0, leftBlocks: 0,
                 elapsedMillis: 0, bytesPerSecond: 0, etaMillis: null, trouble: ''}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/nodes/{node}/handoff:
    get:
      operationId: getHandoff
      tags: [Nodes]
      x-role: monitor
      summary: How far a node is with giving blocks away
      description: It counts from the last change of the members, with or without a drain.
      parameters:
        - {$ref: '#/components/parameters/node'}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The progress.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HandoffProgress'}
              example:
                {node: gpu-01, draining: true, phase: moving, expectedBytes: 419430400, doneBytes: 167772160, movedBytes: 125829120,
                 leftBytes: 4194304, leftBlocks: 1, elapsedMillis: 3000, bytesPerSecond: 41943040, etaMillis: 5900,
                 trouble: block 1 is larger than any there}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/nodes/{node}/disks:
    get:
      operationId: listDisks
      tags: [Nodes]
      x-role: monitor
      summary: The disks of a node's store
      parameters:
        - {$ref: '#/components/parameters/node'}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The list is empty when the node does not answer.
          content:
            application/json:
              schema:
                type: object
                required: [disks]
                properties:
                  disks: {type: array, items: {$ref: '#/components/schemas/DiskStatus'}}
              example:
                disks:
                  - {path: /nvme0, state: healthy, trouble: '', storeBytes: 107374182400, budgetBytes: 1099511627776,
                     freeBytes: 1800000000000, isFull: false}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/nodes/{node}/isolate:
    post:
      operationId: isolateNode
      tags: [Nodes]
      x-role: operator
      summary: Stop all reads from a node
      description: The node keeps its slots and its blocks. The next candidates serve its readers until it is readmitted.
      parameters:
        - {$ref: '#/components/parameters/node'}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                because: {type: string, maxLength: 1200, description: A note for whoever looks at the node later.}
            example: {because: its disk lies}
      responses:
        '200':
          description: The node.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/NodeStatus'}
              example:
                {id: gpu-01, zone: a, state: alive, weight: 1024, weightIsPinned: false, ownedPercent: 66.66, unseenMillis: 0,
                 maintenanceUntilEpochMillis: 0, draining: false, isolated: true, isolatedBecause: its disk lies, askedLast: '',
                 adminAddress: '10.0.0.1:7073', s3Address: '10.0.0.1:7070', blockAddress: '10.0.0.1:7071', version: '0.2.0', uptimeMillis: 86400000, stats: *stats}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/nodes/{node}/readmit:
    post:
      operationId: readmitNode
      tags: [Nodes]
      x-role: operator
      summary: End the isolation of a node
      parameters:
        - {$ref: '#/components/parameters/node'}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        $ref: '#/components/requestBodies/Nothing'
      responses:
        '200':
          description: The node.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/NodeStatus'}
              example:
                {id: gpu-01, zone: a, state: alive, weight: 1024, weightIsPinned: false, ownedPercent: 66.66, unseenMillis: 0,
                 maintenanceUntilEpochMillis: 0, draining: false, isolated: false, isolatedBecause: '', askedLast: '',
                 adminAddress: '10.0.0.1:7073', s3Address: '10.0.0.1:7070', blockAddress: '10.0.0.1:7071', version: '0.2.0', uptimeMillis: 86400000, stats: *stats}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/nodes/{node}/remove:
    post:
      operationId: removeNode
      tags: [Nodes]
      x-role: operator
      summary: Take a stopped node out of the cluster
      description: Others own its slots from then on.
      parameters:
        - name: node
          in: path
          required: true
          schema: {type: string}
          example: gpu-03
          description: The id of a member that is not alive.
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                force: {type: boolean, default: false, description: Goes on in spite of a conflict about room. Pins without room are lost.}
            example: {}
      responses:
        '200':
          description: The node is removed.
          content:
            application/json:
              schema:
                type: object
                required: [removedNode]
                properties:
                  removedNode: {type: string}
              example: {removedNode: gpu-03}
        '409':
          $ref: '#/components/responses/Refusal'
          description: The node is alive, the pins that move have no room, or no member would have weight.
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/ring:
    get:
      operationId: getRing
      tags: [Ring]
      x-role: monitor
      summary: Who owns how many slots
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The ring.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RingStatus'}
              example:
                epoch: 7
                fingerprint: '5f0c2a91d37be644'
                slots: 262144
                members:
                  - id: gpu-01
                    weight: 1024
                    slots: 174800
                    ownedPercent: 66.67
                    heldSlots: 96
                    stats: *stats
                    fillPercent: 9.76
                    expectedFillPercent: 13.02
                    handoff:
                      {node: gpu-01, draining: true, phase: moving, expectedBytes: 419430400, doneBytes: 167772160, movedBytes: 125829120,
                       leftBytes: 4194304, leftBlocks: 1, elapsedMillis: 3000, bytesPerSecond: 41943040, etaMillis: 5900,
                       trouble: block 1 is larger than any there}
                  - id: gpu-03
                    weight: 512
                    slots: 87344
                    ownedPercent: 33.31
                    heldSlots: 0
                    stats: null
                    fillPercent: null
                    expectedFillPercent: null
                    handoff:
                      {node: gpu-03, draining: false, phase: unknown, expectedBytes: 0, doneBytes: 0, movedBytes: 0, leftBytes: 0,
                       leftBlocks: 0, elapsedMillis: 0, bytesPerSecond: 0, etaMillis: null, trouble: ''}
                unanswered: [{node: gpu-03, reason: away}]
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/ring/plan:
    get:
      operationId: planRing
      tags: [Ring]
      x-role: monitor
      summary: What a change of the members would do
      description: >-
        Nothing is changed. Slots are exact. Bytes are an estimate: it spreads what a node has evenly over its slots, and takes a new node's
        weight for its budget in GiB. Local copies never count.
      parameters:
        - name: add
          in: query
          explode: false
          schema: {type: array, items: {type: string}}
          example: ['gpu-04:512:b']
          description: Each is `ID:WEIGHT` or `ID:WEIGHT:ZONE`.
        - name: weight
          in: query
          explode: false
          schema: {type: array, items: {type: string}}
          example: ['gpu-01=512']
          description: Each is `ID=WEIGHT`.
        - {name: remove, in: query, explode: false, schema: {type: array, items: {type: string}}, description: Ids of members.}
        - name: drain
          in: query
          explode: false
          schema: {type: array, items: {type: string}}
          description: Ids of members that can be drained now.
        - name: remove-now
          in: query
          explode: false
          schema: {type: array, items: {type: string}}
          description: Ids of members that can be removed now.
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The plan.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RingPlan'}
              example:
                slots: 262144
                movedSlots: 88001
                bytesToMove: 53687091200
                bytesToFetch: 0
                rateBytesPerSecond: 1000000000
                millis: 53687
                refusal: ''
                bytesToEvict: 0
                members:
                  - {id: gpu-01, weight: 1024, weightAfter: 512, ownedPercent: 66.67, ownedPercentAfter: 33.33, stats: *stats, bytesIn: 0,
                     bytesOut: 53687091200, fillPercentAfter: 4.88}
                  - {id: gpu-03, weight: 512, weightAfter: 512, ownedPercent: 33.33, ownedPercentAfter: 33.33, stats: null, bytesIn: 0,
                     bytesOut: 0, fillPercentAfter: null}
                  - id: gpu-04
                    weight: 0
                    weightAfter: 512
                    ownedPercent: 0.0
                    ownedPercentAfter: 33.33
                    stats:
                      {epochMillis: 0, deliveredBytes: 0, memoryBytes: 0, ssdBytes: 0, peerBytes: 0, originBytes: 0, sourceRegionBytes: 0,
                       originBytesForReaders: 0, storeBlocks: 0, storeBytes: 0, storeCapacityBytes: 549755813888, storeUsedBytes: 0,
                       storeCopyBytes: 0, storePinnedBytes: 0, originNameWaits: 0, originNameWaitMillis: 0, failedReads: 0, mountErrors: 0,
                       writes: 0, writeMicros: 0, writtenBytes: 0, failedWrites: 0, unsavedFiles: 0, hubRequests: 0, hubMicros: 0, failedHubRequests: 0}
                    bytesIn: 53687091200
                    bytesOut: 0
                    fillPercentAfter: 9.76
        '409':
          $ref: '#/components/responses/Refusal'
          description: A node of `add` is a member, or a node of `drain` or `remove-now` is not in the state for that.
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/repair/start:
    post:
      operationId: startRepair
      tags: [Ring]
      x-role: operator
      summary: Stop waiting for nodes that vanished together
      description: >-
        When several nodes with over a tenth of the weight vanish within a minute, they keep their slots (the problem `repair_held`). After
        this call, the nodes that are not alive now lose their slots once they have been away for `cluster.grace`.
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        $ref: '#/components/requestBodies/Nothing'
      responses:
        '200':
          description: The ids of these nodes.
          content:
            application/json:
              schema:
                type: object
                required: [nodes]
                properties:
                  nodes: {type: array, items: {type: string}}
              example: {nodes: [gpu-03]}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/unsaved/{host}/forget:
    post:
      operationId: forgetUnsaved
      tags: [Ring]
      x-role: operator
      summary: End the problem `mount_commits_failed` of a lost host
      description: This deletes no file. A mount that still has unsaved files reports them again.
      parameters:
        - {name: host, in: path, required: true, description: The subject of the problem., schema: {type: string}, example: 10.0.4.17}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        $ref: '#/components/requestBodies/Nothing'
      responses:
        '200':
          description: How many files are forgotten.
          content:
            application/json:
              schema:
                type: object
                required: [files]
                properties:
                  files: {type: integer, format: int64}
              example: {files: 2}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/volumes:
    get:
      operationId: listVolumes
      tags: [Volumes]
      x-role: monitor
      x-key-with-paths: true
      summary: All volumes
      description: A key with paths sees only its own volumes.
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The volumes.
          content:
            application/json:
              schema:
                type: object
                required: [volumes]
                properties:
                  volumes: {type: array, items: {$ref: '#/components/schemas/VolumeStatus'}}
              example:
                volumes:
                  - {name: models, id: '0123456789abcdef0123456789abcdef', blockBytes: 4194304, bypassUntilEpochMillis: 0, replicas: 1,
                     location: 's3://acme-models/prod/', endpoint: 'https://s3.example.com', freshness: 'ttl: 30s', writable: true,
                     cacheOnWrite: false}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/volumes/{volume}/bypass:
    post:
      operationId: setBypass
      tags: [Volumes]
      x-role: operator
      summary: Read a volume from its bucket only, for a time
      parameters:
        - {$ref: '#/components/parameters/volume'}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: ['on']
              properties:
                'on': {type: boolean}
                forSeconds: {type: integer, minimum: 1, maximum: 604800, description: 'It is needed when `on` is true.'}
            example: {'on': true, forSeconds: 600}
      responses:
        '200':
          description: The volume.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/VolumeStatus'}
              example:
                {name: models, id: '0123456789abcdef0123456789abcdef', blockBytes: 4194304, bypassUntilEpochMillis: 1795000600000,
                 replicas: 1, location: 's3://acme-models/prod/', endpoint: 'https://s3.example.com', freshness: 'ttl: 30s',
                 writable: true, cacheOnWrite: false}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/declared:
    get:
      operationId: listDeclared
      tags: [Volumes]
      x-role: monitor
      summary: Declared volumes and named warm sets, of all owners
      description: They are declared for the whole cluster, not in each node's settings. See docs/operate/origins.md.
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: All of them, by kind and name.
          content:
            application/json:
              schema:
                type: object
                required: [objects]
                properties:
                  objects: {type: array, items: {$ref: '#/components/schemas/DeclaredObject'}}
              example:
                objects:
                  - kind: volume
                    name: models
                    owner: platform
                    state: changed
                    settings: {origin.url: 's3://acme-models/prod', replicas: '3'}
                    differences: [{key: replicas, before: '2', after: '3'}]
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/volumes/{volume}:
    get:
      operationId: getDeclaredVolume
      tags: [Volumes]
      x-role: monitor
      summary: One declared volume
      parameters:
        - {$ref: '#/components/parameters/volume'}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The declaration.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeclaredObject'}
              example:
                kind: volume
                name: models
                owner: platform
                state: changed
                settings: {origin.url: 's3://acme-models/prod', replicas: '3'}
                differences: [{key: replicas, before: '2', after: '3'}]
        '404':
          $ref: '#/components/responses/Refusal'
          description: The volume is not declared. A volume of the nodes' settings is not either.
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}
    put:
      operationId: declareVolume
      tags: [Volumes]
      x-role: operator
      summary: Declare a volume, or change it
      description: >-
        Every node opens it within seconds, without a restart. `settings` takes the keys of `volumes.NAME` in docs/reference/settings.md. Of
        `credentials` it takes only `entry`.
      parameters:
        - {$ref: '#/components/parameters/volume'}
        - {$ref: '#/components/parameters/dryRun'}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Declaration'}
            example: {owner: platform, settings: {origin.url: 's3://acme-models/prod', replicas: 2}}
      responses:
        '200':
          description: What changed, or would change.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeclaredChange'}
              example:
                kind: volume
                name: models
                owner: platform
                change: changed
                differences: [{key: replicas, before: '3', after: '2'}]
        '409': {$ref: '#/components/responses/Refusal', description: "Another owner's document has it."}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}
    delete:
      operationId: removeVolume
      tags: [Volumes]
      x-role: operator
      summary: End a declared volume
      description: New reads get 404, and reads under way end well. Its blocks are evicted as others need the room.
      parameters:
        - {$ref: '#/components/parameters/volume'}
        - {$ref: '#/components/parameters/owner'}
        - {$ref: '#/components/parameters/dryRun'}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: What changed, or would change.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeclaredChange'}
              example: {kind: volume, name: models, owner: platform, change: removed, differences: []}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/declared/warm-sets/{name}:
    put:
      operationId: declareWarmSet
      tags: [Volumes]
      x-role: operator
      summary: Declare a warm set, or change it
      description: >-
        `settings` takes `paths`, `include` and `exclude` (one on each line), `replicas`, `pin`, `freshness`, `priority`,
        `bytesPerSecond`, `schedule` and `keep`, which is true by default. Durations and sizes are written as in
        settings.
      parameters:
        - {$ref: '#/components/parameters/warmSet'}
        - {$ref: '#/components/parameters/dryRun'}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/Declaration'}, example: {owner: platform, settings: {paths: /models/sd}}}
      responses:
        '200':
          description: What changed, or would change.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeclaredChange'}
              example:
                kind: warm_set
                name: sd
                owner: platform
                change: created
                differences: [{key: paths, before: '', after: /models/sd}]
        '409': {$ref: '#/components/responses/Refusal', description: "Another owner's document has it."}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}
    delete:
      operationId: removeWarmSet
      tags: [Volumes]
      x-role: operator
      summary: End a declared warm set
      parameters:
        - {$ref: '#/components/parameters/warmSet'}
        - {$ref: '#/components/parameters/owner'}
        - {$ref: '#/components/parameters/dryRun'}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: What changed, or would change.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeclaredChange'}
              example: {kind: warm_set, name: sd, owner: platform, change: removed, differences: []}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/mirrors:
    get:
      operationId: listMirrors
      tags: [Volumes]
      x-role: monitor
      summary: The volumes that have a source region behind them
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The mirrors.
          content:
            application/json:
              schema:
                type: object
                required: [mirrors]
                properties:
                  mirrors: {type: array, items: {$ref: '#/components/schemas/MirrorStatus'}}
              example:
                mirrors:
                  - volume: models
                    source: 's3://acme-models/prod/'
                    origin: 's3://acme-models-eu/prod/'
                    node: gpu-01
                    state: copying
                    lag: {objects: 12, bytes: 50331648, oldestEpochMillis: 1794999660000}
                    copied: {objects: 88, bytes: 369098752}
                    failedCopies: 1
                    bytesPerSecond: 20971520
                    rateBytesPerSecond: 52428800
                    comparedEpochMillis: 1795000000000
                    trouble: 'sd/vae.safetensors: overwritten while it was read'
                    originState: answers
                    sourceState: left_alone
                    verdict: source fails
                    staleAnswers: 7
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/doctor:
    post:
      operationId: runDoctor
      tags: [Cluster]
      x-role: operator
      summary: Have every node check itself
      description: Nothing is changed. Allow 100 s for 1000 nodes.
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        $ref: '#/components/requestBodies/Nothing'
      responses:
        '200':
          description: The findings.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DoctorReport'}
              example:
                nodes: 5
                examinedNodes: 5
                omittedFindings: 0
                findings:
                  - {severity: failure, code: port_unreachable, subject: 'block port: connection refused',
                     message: 'block port at 10.0.0.5:7071: connection refused', remedy: 'Check that the target runs, …',
                     nodes: [gpu-01, gpu-02, gpu-03, gpu-04], targets: [gpu-05]}
        '503': {$ref: '#/components/responses/Failure', description: This node runs the doctor for another caller.}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/list:
    get:
      operationId: listObjects
      tags: [Objects]
      x-role: monitor
      x-key-with-paths: true
      summary: One page of names
      description: Names come in the order of their UTF-8 bytes. The path may be an `hf://` name, and the answer then has the resolved path.
      parameters:
        - name: path
          in: query
          required: true
          schema: {type: string}
          example: /models/sd/
          description: '`/VOLUME/PREFIX` takes the names that begin so. `/` lists the volumes.'
        - {name: delimiter, in: query, schema: {type: string}, example: /, description: It folds names into prefixes.}
        - {$ref: '#/components/parameters/startAfter'}
        - {$ref: '#/components/parameters/limit'}
        - {$ref: '#/components/parameters/from'}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The page.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/NamePage'}
              example:
                path: /models/sd/
                entries:
                  - {path: /models/sd/text/, isPrefix: true, sizeBytes: 0, etag: '', lastModifiedEpochMillis: 0}
                  - {path: /models/sd/unet.safetensors, isPrefix: false, sizeBytes: 10485760, etag: '"9b2cf5"',
                     lastModifiedEpochMillis: 1795000000000}
                nextStartAfter: ''
                asOfEpochMillis: 0
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/usage:
    get:
      operationId: getUsage
      tags: [Objects]
      x-role: monitor
      x-key-with-paths: true
      summary: How many objects and bytes the bucket has below a path
      description: >-
        One answer counts 200,000 names of the metadata cache, or 10,000 of a bucket. Ask on while `nextStartAfter` is not empty, and add
        the numbers up.
      parameters:
        - name: path
          in: query
          required: true
          schema: {type: string}
          example: /models/sd/
          description: '`/VOLUME/PREFIX` takes the names that begin so.'
        - name: depth
          in: query
          schema: {type: integer, minimum: 0, maximum: 16, default: 0}
          example: 1
          description: Directories down to this level get sums of their own.
        - {$ref: '#/components/parameters/startAfter'}
        - {$ref: '#/components/parameters/from'}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: One part of the sums.
          content:
            application/json:
              schema:
                type: object
                required: [path, objects, sizeBytes, directories, nextStartAfter, asOfEpochMillis]
                properties:
                  path: {type: string}
                  objects: {type: integer, format: int64}
                  sizeBytes: {type: integer, format: int64}
                  directories:
                    type: array
                    items:
                      type: object
                      required: [path, objects, sizeBytes]
                      properties:
                        path: {type: string}
                        objects: {type: integer, format: int64}
                        sizeBytes: {type: integer, format: int64}
                  nextStartAfter: {type: string}
                  asOfEpochMillis: {type: integer, format: int64, description: As in a listing.}
              example:
                path: /models/sd/
                objects: 3
                sizeBytes: 10487808
                directories: [{path: /models/sd/text/, objects: 2, sizeBytes: 2048}]
                nextStartAfter: ''
                asOfEpochMillis: 1794996400000
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/stat:
    get:
      operationId: statObject
      tags: [Objects]
      x-role: monitor
      x-key-with-paths: true
      summary: The current version of one object, and which nodes have its blocks
      parameters:
        - name: path
          in: query
          required: true
          schema: {type: string}
          example: /models/sd/unet.safetensors
          description: '`/VOLUME/KEY`, at most 1200 bytes.'
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The object.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ObjectStatus'}
              example:
                path: /models/sd/unet.safetensors
                sizeBytes: 10485760
                identity: 'e:"9b2cf5"'
                etag: '"9b2cf5"'
                contentType: application/octet-stream
                lastModifiedEpochMillis: 1795000000000
                blockBytes: 4194304
                blocks: 3
                residentBlocks: 2
                residentBytes: 8388608
                residentPercent: 80.0
                nodes: [{node: gpu-01, blocks: 2, bytes: 8388608, percent: 80.0}]
                unanswered: [{node: gpu-03, reason: no answer within 500 ms}]
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/residency:
    get:
      operationId: estimateResidency
      tags: [Objects]
      x-role: monitor
      x-key-with-paths: true
      summary: Estimate how much of a path is resident
      description: >-
        The node lists at most 1000 names, and asks the owners about 100 evenly spread bytes. That costs up to 100 HEAD requests to the
        bucket, and fetches nothing. Blocks on their way to a new owner count as missing. A warm-up with `dryRun` gives the exact figure.
      parameters:
        - name: path
          in: query
          required: true
          schema: {type: string}
          example: /models/sd
          description: An object, or a directory with everything below it.
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The estimate.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ResidencyEstimate'}
              example:
                path: /models/sd
                objects: 3
                sizeBytes: 10487808
                isListed: true
                residentPercent: 80.0
                unanswered: [{node: gpu-03, reason: away}]
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/object:
    get:
      operationId: readObject
      tags: [Objects]
      x-role: reader
      x-key-with-paths: true
      summary: The bytes of one version of an object
      description: >-
        When reading fails after the headers, the connection breaks before the promised length. The caller must take 16 MiB in 60 s.
      parameters:
        - name: path
          in: query
          required: true
          schema: {type: string}
          example: /models/sd/unet.safetensors
          description: '`/VOLUME/KEY`, at most 1200 bytes.'
        - name: Range
          in: header
          schema: {type: string}
          example: 'bytes=0-99'
          description: 'One range: `bytes=FIRST-LAST`, `bytes=FIRST-` or `bytes=-COUNT`.'
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The object, with its own content type and always with `content-length`.
          headers:
            x-cache: {$ref: '#/components/headers/Cache'}
            etag: {schema: {type: string}, description: 'The ETag, where the bucket gives one.'}
          content:
            '*/*': {}
        '206':
          description: The range.
          headers:
            x-cache: {$ref: '#/components/headers/Cache'}
            content-range: {schema: {type: string}, description: '`bytes FIRST-LAST/SIZE`'}
          content:
            '*/*': {}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/imports:
    post:
      operationId: startImport
      tags: [Imports and events]
      x-role: operator
      summary: List all names of a volume into the metadata cache
      description: The answering node runs the import. If an import of the volume runs already, that one is the answer.
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [path]
              properties:
                path: {type: string, description: '`/VOLUME`'}
            example: {path: /models}
      responses:
        '201':
          description: The import has begun.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Import'}
              example:
                {id: i-1, node: gpu-01, path: /models/, state: listing, reason: '', startedEpochMillis: 1795000000000, elapsedMillis: 0,
                 listed: 0, expected: 0, bytes: 0, added: 0, changed: 0, deleted: 0}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}
    get:
      operationId: listImports
      tags: [Imports and events]
      x-role: monitor
      summary: The last import of each volume
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The newest is first.
          content:
            application/json:
              schema:
                type: object
                required: [imports]
                properties:
                  imports: {type: array, items: {$ref: '#/components/schemas/Import'}}
              example:
                imports:
                  - &import
                    {id: i-1, node: gpu-01, path: /models/, state: listing, reason: '', startedEpochMillis: 1795000000000,
                     elapsedMillis: 4000, listed: 120000, expected: 118000, bytes: 1099511627776, added: 2000, changed: 3, deleted: 1}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/imports/{id}:
    get:
      operationId: getImport
      tags: [Imports and events]
      x-role: monitor
      summary: One import
      parameters:
        - {$ref: '#/components/parameters/import'}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The import.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Import'}, example: *import}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}
    delete:
      operationId: cancelImport
      tags: [Imports and events]
      x-role: operator
      summary: Stop an import, wherever it runs
      description: An import that has ended stays as it is.
      parameters:
        - {$ref: '#/components/parameters/import'}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: Its state at that moment.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Import'}, example: *import}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/events:
    post:
      operationId: takeEvents
      tags: [Imports and events]
      x-role: operator
      security: [{token: []}, {eventSignature: []}, {eventPassword: []}, {eventToken: []}]
      summary: Take a bucket's notifications
      description: >-
        It takes those of S3 and MinIO, also through SNS, EventBridge and Google Pub/Sub. Within 5 s the cluster doubts each name in the
        body, and asks the bucket before it uses that name. Events about reads, tags and ACLs are ignored. In place of a key, the sender may
        show the secret of `security.eventsSecretFile`. SNS may send its JSON as `text/plain`. See docs/operate/outage.md.
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, description: "A notification in its sender's form. Any other body gets 400."}
            example:
              Records:
                - eventName: 'ObjectCreated:Put'
                  s3:
                    bucket: {name: acme-models}
                    object: {key: 'prod/sd/new+model.bin', size: 1024, eTag: '9b2cf5', sequencer: '0055AED6DCD90281E5'}
      responses:
        '200':
          description: How many events were taken.
          content:
            application/json:
              schema:
                type: object
                required: [taken, ignored]
                properties:
                  taken: {type: integer}
                  ignored: {type: integer}
              example: {taken: 1, ignored: 0}
        '404': {$ref: '#/components/responses/Refusal', description: A bucket is not that of a volume. Nothing of the body is taken.}
        '503': {$ref: '#/components/responses/Failure', description: '100,000 keys wait. Nothing of the body is taken.'}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/warmups:
    post:
      operationId: startWarmup
      tags: [Warm-ups]
      x-role: reader
      x-key-with-paths: true
      summary: Bring in everything below some paths
      description: |
        The answer comes at once. Follow the run with `GET /api/v1/warmups/{id}`.

        A set with a `name`, `pin`, `keep`, `schedule` or `freshness` keeps its record, also after its end. It goes when it is deleted or
        its `ttlSeconds` have passed. For all other sets, each node has 20 records. A new one replaces the oldest that has ended.

        A key that is no operator's may send only `paths`, `include`, `exclude` and `dryRun`,
        with 4000 bytes in all. Its set gets the priority `low`, and one of 10 further records of the node. While an equal set of that key
        is under way, the answer is that set. Its record stays for at least 5 s after its end.

        An operator's set with `dryRun` or `verify` is always one of those 20. The node ignores its `name`, `keep`, `schedule`, `ttlSeconds` and `freshness`.
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/WarmSetRequest'}, example: {paths: [/models/sd]}}
      responses:
        '201':
          description: The set is stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Warmup'}
              example:
                set: &set
                  {name: w-1, paths: [/models/sd], include: [], exclude: [], replicas: 1, pin: false, ttlSeconds: 0, priority: normal,
                   bytesPerSecond: 0, maxOriginRequests: 0, schedule: '', keep: false, dryRun: false, verify: false, freshness: '',
                   needsHashes: false}
                node: ''
                state: waiting
                isListed: false
                startedEpochMillis: 1795000000000
                elapsedMillis: 0
                checkedEpochMillis: 0
                etaMillis: null
                neededBytes: 0
                spareBytes: 0
                excusedNodes: []
                hasStaleNames: false
                links: 0
                objects: {total: 0, resident: 0, fetched: 0, failed: 0}
                bytes: {total: 0, resident: 0, fetched: 0, failed: 0}
                failures: 0
                firstFailures: []
        '409': {$ref: '#/components/responses/Refusal', description: The cluster state is full. Delete some sets.}
        '503': {$ref: '#/components/responses/Failure', description: None of the 20 one-time sets of this node has ended.}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}
    get:
      operationId: listWarmups
      tags: [Warm-ups]
      x-role: monitor
      x-key-with-paths: true
      summary: All warm-ups that have a record
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The newest is first.
          content:
            application/json:
              schema:
                type: object
                required: [warmups]
                properties:
                  warmups: {type: array, items: {$ref: '#/components/schemas/Warmup'}, maxItems: 1000}
              example:
                warmups:
                  - &warmup
                    set: *set
                    node: gpu-01
                    state: fetching
                    isListed: true
                    startedEpochMillis: 1795000000000
                    elapsedMillis: 4000
                    checkedEpochMillis: 1795000004000
                    etaMillis: 8000
                    neededBytes: 420249600
                    spareBytes: 1099301502976
                    excusedNodes: []
                    hasStaleNames: false
                    links: 0
                    objects: {total: 10, resident: 4, fetched: 3, failed: 1}
                    bytes: {total: 419430400, resident: 167772160, fetched: 125829120, failed: 4194304}
                    failures: 1
                    firstFailures: [{path: /models/sd/vae.safetensors, reason: 'the bucket refuses our credentials (403)'}]
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/warmups/{id}:
    get:
      operationId: getWarmup
      tags: [Warm-ups]
      x-role: monitor
      x-key-with-paths: true
      summary: One warm-up
      parameters:
        - name: waitMillis
          in: query
          schema: {type: integer, format: int64, minimum: 0, default: 0}
          example: 1
          description: How long the answer may wait for the end of the run, up to half of the deadline.
        - {$ref: '#/components/parameters/warmup'}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The set and its progress.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Warmup'}, example: *warmup}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}
    delete:
      operationId: deleteWarmup
      tags: [Warm-ups]
      x-role: operator
      summary: Forget a set and release its pins
      description: What is resident stays until its room is needed.
      parameters:
        - {$ref: '#/components/parameters/warmup'}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: Its last state.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Warmup'}, example: *warmup}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/warmups/{id}/history:
    get:
      operationId: getWarmupHistory
      tags: [Warm-ups]
      x-role: monitor
      x-key-with-paths: true
      summary: A set as it is now, and how its earlier runs ended
      description: The cluster keeps 5 runs. Only the newest has its failures.
      parameters:
        - {$ref: '#/components/parameters/warmup'}
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The newest is first.
          content:
            application/json:
              schema:
                type: object
                required: [runs]
                properties:
                  runs: {type: array, items: {$ref: '#/components/schemas/Warmup'}}
              example: {runs: [*warmup]}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/warmups/{id}/pause:
    post:
      operationId: pauseWarmup
      tags: [Warm-ups]
      x-role: operator
      summary: Stop a set until it is resumed
      description: What was brought in stays, and is not fetched again.
      parameters:
        - {$ref: '#/components/parameters/warmup'}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        $ref: '#/components/requestBodies/Ignored'
      responses:
        '200':
          description: The set.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Warmup'}
              example:
                set: *set
                node: gpu-01
                state: paused
                isListed: true
                startedEpochMillis: 1795000000000
                elapsedMillis: 4000
                checkedEpochMillis: 1795000004000
                etaMillis: null
                neededBytes: 420249600
                spareBytes: 1099301502976
                excusedNodes: []
                hasStaleNames: false
                links: 0
                objects: {total: 10, resident: 4, fetched: 3, failed: 1}
                bytes: {total: 419430400, resident: 167772160, fetched: 125829120, failed: 4194304}
                failures: 1
                firstFailures: [{path: /models/sd/vae.safetensors, reason: 'the bucket refuses our credentials (403)'}]
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/warmups/{id}/resume:
    post:
      operationId: resumeWarmup
      tags: [Warm-ups]
      x-role: operator
      summary: Run a set again, after a pause or any end
      parameters:
        - {$ref: '#/components/parameters/warmup'}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        $ref: '#/components/requestBodies/Ignored'
      responses:
        '200':
          description: The set.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Warmup'}
              example:
                set: *set
                node: gpu-01
                state: waiting
                isListed: true
                startedEpochMillis: 1795000000000
                elapsedMillis: 4000
                checkedEpochMillis: 1795000004000
                etaMillis: null
                neededBytes: 420249600
                spareBytes: 1099301502976
                excusedNodes: []
                hasStaleNames: false
                links: 0
                objects: {total: 10, resident: 4, fetched: 3, failed: 1}
                bytes: {total: 419430400, resident: 167772160, fetched: 125829120, failed: 4194304}
                failures: 1
                firstFailures: [{path: /models/sd/vae.safetensors, reason: 'the bucket refuses our credentials (403)'}]
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/warmups/{id}/cancel:
    post:
      operationId: cancelWarmup
      tags: [Warm-ups]
      x-role: operator
      summary: End a set, also a kept one
      description: What was brought in stays.
      parameters:
        - {$ref: '#/components/parameters/warmup'}
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        $ref: '#/components/requestBodies/Ignored'
      responses:
        '200':
          description: The set.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Warmup'}
              example:
                set: *set
                node: gpu-01
                state: cancelled
                isListed: true
                startedEpochMillis: 1795000000000
                elapsedMillis: 4000
                checkedEpochMillis: 1795000004000
                etaMillis: null
                neededBytes: 420249600
                spareBytes: 1099301502976
                excusedNodes: []
                hasStaleNames: false
                links: 0
                objects: {total: 10, resident: 4, fetched: 3, failed: 1}
                bytes: {total: 419430400, resident: 167772160, fetched: 125829120, failed: 4194304}
                failures: 1
                firstFailures: [{path: /models/sd/vae.safetensors, reason: 'the bucket refuses our credentials (403)'}]
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/gate:
    get:
      operationId: askGate
      tags: [Warm-ups]
      x-role: monitor
      x-key-with-paths: true
      summary: Whether a path is resident now
      description: >-
        The answer is the end of a dry run that began at most `maxAgeMillis` ago. Without such a run the state is `checking`: ask again, and
        add the time that you have waited to `maxAgeMillis`. Only `complete` opens a gate. A path with only empty files is `not_found`. A
        key with paths gets no `firstFailures`.
      parameters:
        - name: path
          in: query
          required: true
          schema: {type: string}
          example: /models/sd
          description: An object, a directory or `hf://ORG/NAME[@REVISION]`.
        - {name: include, in: query, schema: {type: string}, description: 'Patterns as in a warm set, one on each line.'}
        - {name: exclude, in: query, schema: {type: string}, description: 'Patterns as in a warm set, one on each line.'}
        - name: maxAgeMillis
          in: query
          schema: {type: integer, format: int64, minimum: 0, default: 0}
          example: 5000
          description: How old the dry run may be.
        - name: verified
          in: query
          schema: {type: integer, minimum: 0, maximum: 1, default: 0}
          description: '1 demands that a warm-up has compared each file with its hash.'
        - {$ref: '#/components/parameters/deadline'}
      responses:
        '200':
          description: The dry run.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Warmup'}
              example:
                set:
                  {name: gate, paths: [/models/sd], include: [], exclude: [], replicas: 1, pin: false, ttlSeconds: 0, priority: normal,
                   bytesPerSecond: 0, maxOriginRequests: 0, schedule: '', keep: false, dryRun: true, verify: false, freshness: '',
                   needsHashes: false}
                node: ''
                state: complete
                isListed: true
                startedEpochMillis: 1795000000000
                elapsedMillis: 40
                checkedEpochMillis: 1795000000040
                etaMillis: null
                neededBytes: 420249600
                spareBytes: 0
                excusedNodes: []
                hasStaleNames: false
                links: 0
                objects: {total: 10, resident: 10, fetched: 0, failed: 0}
                bytes: {total: 419430400, resident: 419430400, fetched: 0, failed: 0}
                failures: 0
                firstFailures: []
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/blocks/unpin:
    post:
      operationId: unpinBlocks
      tags: [Blocks]
      x-role: operator
      summary: Release pins
      description: >-
        The path `/` releases all pins, also those of overwritten and deleted versions. `objects` is then 0, and the blocks count for no
        volume's floor until they are fetched again.
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/BlocksRequest'}, example: {path: /models/sd}}
      responses:
        '200':
          description: What became of one page of objects.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/KeptPage'}
              example: &keptPage
                path: /models/sd
                objects: 3
                absentBlocks: 0
                nodes:
                  - {node: gpu-01, done: 11, doneBytes: 46137344, absent: 0, refused: 0, reason: ''}
                  - {node: gpu-02, done: 0, doneBytes: 0, absent: 0, refused: 1,
                     reason: it is pinned}
                unanswered: [{node: gpu-03, reason: away}]
                nextStartAfter: ''
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/blocks/evict:
    post:
      operationId: evictBlocks
      tags: [Blocks]
      x-role: operator
      summary: Have every node forget blocks
      description: Pinned blocks stay, and count as `refused`.
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/BlocksRequest'}
            example: {path: /models/sd, startAfter: /models/sd/unet.safetensors}
      responses:
        '200':
          description: What became of one page of objects.
          content:
            application/json: {schema: {$ref: '#/components/schemas/KeptPage'}, example: *keptPage}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /api/v1/blocks/purge:
    post:
      operationId: purgeBlocks
      tags: [Blocks]
      x-role: operator
      summary: Have every node forget blocks and names
      description: >-
        Pinned blocks and blocks in memory go too. The next reader makes the cluster ask the bucket which version is current. With the last
        page go the names below the path that the bucket no longer lists. Blocks of earlier versions reach no reader, and go when their room
        is needed. A node in `unanswered` brings back what it has.
      parameters:
        - {$ref: '#/components/parameters/deadline'}
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/BlocksRequest'}, example: {path: /models/sd}}
      responses:
        '200':
          description: What became of one page of objects.
          content:
            application/json: {schema: {$ref: '#/components/schemas/KeptPage'}, example: *keptPage}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /metrics:
    get:
      operationId: getMetrics
      tags: [Health]
      x-role: monitor
      summary: The node's metrics
      description: docs/reference/metrics.md lists them.
      responses:
        '200':
          description: Prometheus' text format.
          content:
            text/plain: {schema: {type: string}}
        4XX: {$ref: '#/components/responses/Refusal'}
        5XX: {$ref: '#/components/responses/Failure'}

  /healthz:
    get:
      operationId: getHealth
      tags: [Health]
      x-role: none
      security: []
      summary: Whether the node must be restarted
      description: A busy machine, a slow disk or an absent bucket does not fail it. It is answered however many connections are open.
      responses:
        '200':
          description: The threads that answer reads run.
          content:
            text/plain: {schema: {type: string}, example: ok}
        '503':
          description: Requests to the S3, block or control port have found no thread for 30 s. The body says which. Restart the node.
          content:
            text/plain: {schema: {type: string}}

  /readyz:
    get:
      operationId: getReadiness
      tags: [Health]
      x-role: none
      security: []
      summary: Whether the node should get readers
      responses:
        '200':
          description: It should.
          content:
            application/json: {schema: {type: object, required: [ready], properties: {ready: {type: boolean}}}, example: {ready: true}}
        '503':
          description: The node starts, or has got SIGTERM.
          content:
            application/json: {schema: {type: object, required: [ready], properties: {ready: {type: boolean}}}, example: {ready: false}}

components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: The token of a key.}
    eventSignature:
      type: apiKey
      in: header
      name: x-blockring-signature
      description: '`sha256=` and the HMAC of the body with the secret of events, in hex.'
    eventPassword: {type: http, scheme: basic, description: The password is the secret of events.}
    eventToken: {type: apiKey, in: query, name: token, description: The secret of events.}
  parameters:
    deadline:
      name: x-blockring-deadline-millis
      in: header
      schema: {type: integer, minimum: 1, maximum: 300000, default: 30000}
      description: The caller gives up after this time. The node then answers 504.
    node: {name: node, in: path, required: true, schema: {type: string}, example: gpu-01, description: The id of a member.}
    volume: {name: volume, in: path, required: true, schema: {type: string}, example: models, description: The name of a volume.}
    warmSet: {name: name, in: path, required: true, schema: {type: string}, example: sd, description: The name of the set.}
    warmup: {name: id, in: path, required: true, schema: {type: string}, example: w-1, description: The name of the set.}
    import: {name: id, in: path, required: true, schema: {type: string}, example: i-1, description: The id of an import.}
    dryRun: {name: dry-run, in: query, schema: {type: boolean, default: false}, description: 'It only checks, and says what would change.'}
    owner:
      name: owner
      in: query
      schema: {type: string}
      description: It takes the object out of this owner's document too. Without it, the object is `missing` there.
    startAfter: {name: start-after, in: query, schema: {type: string}, description: 'The `nextStartAfter` of the last answer.'}
    limit:
      name: limit
      in: query
      schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}
      description: The most entries of the page.
    from:
      name: from
      in: query
      schema: {type: string, enum: [bucket, index], default: bucket}
      example: index
      description: >-
        `bucket` asks the bucket now. `index` takes the names that the metadata cache knows of an imported volume, however old they are. It
        lists other volumes and unknown folders as for any reader, within their `freshness`.
  headers:
    Cache:
      schema: {type: string, enum: [memory, ssd, peer, origin, source-region]}
      description: The deepest tier that is known when the headers leave.
    RetryAfter: {schema: {type: integer}, description: 'Seconds to wait. It comes with `too_many_logins`, `busy` and `throttled`.'}
  requestBodies:
    Nothing:
      required: true
      content:
        application/json: {schema: {type: object, additionalProperties: false}, example: {}}
    Ignored:
      required: true
      description: The node needs the content type, and ignores the body.
      content:
        application/json: {schema: {type: object}, example: {}}
  responses:
    Refusal:
      description: |
        | status | code | meaning |
        |---|---|---|
        | 400 | `bad_input` | the request is wrong; names what, and what may be |
        | 400 | `invalid` | what is declared cannot be so; a line for each problem, as a node says them of its settings |
        | 401 | `unauthorized` | no token, a token that this node does not know, or a wrong secret of events |
        | 403 | `forbidden` | this key may not do this, or a page of another site asks |
        | 403 | `denied` | the bucket refuses the cluster's credentials |
        | 403 | `archived` | the object has to be restored in the bucket first |
        | 404 | `not_found` | no such endpoint, node, volume, key, warm-up |
        | 405 | `method_not_allowed` | the endpoint is there, not with this method |
        | 409 | `conflict` | not in the state in which this may be done |
        | 409 | `changed` | the object was overwritten or deleted meanwhile |
        | 413 | `too_large` | the body is longer than the limit |
        | 415 | `not_json` | the body is not `application/json` |
        | 416 | `range` | the object has no such bytes |
        | 421 | `bad_host` | a node without keys is asked under a name that is not its own |
        | 429 | `too_many_logins` | too many wrong tokens from this address; see `Retry-After` |
      headers:
        retry-after: {$ref: '#/components/headers/RetryAfter'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
          example:
            error:
              {code: bad_input, message: "weight is '-1', but must be a whole number from 0 to 1000000", input: weight, value: '-1',
               limit: a whole number from 0 to 1000000, traceId: f00dfeedf00dfeed}
    Failure:
      description: |
        | status | code | meaning |
        |---|---|---|
        | 500 | `internal` | a fault of ours; the log has it under the trace id |
        | 503 | `busy` | this node or cluster has too much in flight; see `Retry-After` |
        | 503 | `throttled` | the bucket asks for less; see `Retry-After` |
        | 504 | `unavailable` | neither members nor the bucket could answer |
        | 504 | `deadline` | the request's own deadline passed |
      headers:
        retry-after: {$ref: '#/components/headers/RetryAfter'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
          example: {error: {code: deadline, message: no answer within the deadline of 30000 ms, traceId: f00dfeedf00dfeed}}
  schemas:
    BlockRead:
      type: object
      required: [client, path, block, node, tier, peer, bytes, begunEpochMillis, millis, running]
      properties:
        client: {type: string}
        path: {type: string}
        block: {type: integer}
        node: {type: string, description: The node that the reader asked.}
        tier: {type: string, description: 'As in the header `x-cache`. It is empty before the first byte.'}
        peer: {type: string, description: 'The member that the node asked; empty when it asked none.'}
        bytes: {type: integer, format: int64}
        begunEpochMillis: {type: integer, format: int64}
        millis: {type: integer, format: int64}
        running: {type: boolean}
    BlocksRequest:
      type: object
      additionalProperties: false
      required: [path]
      properties:
        path: {type: string, description: 'An object, or a directory with everything below it.'}
        startAfter: {type: string, description: 'The `nextStartAfter` of the last answer.'}
    ClusterStatus:
      type: object
      required:
        [cluster, answeringNode, version, uptimeMillis, nodes, aliveNodes, ringEpoch, ringFingerprint, stats, clusterStats, unanswered,
         problems, health]
      properties:
        cluster: {type: string}
        answeringNode: {type: string}
        version: {type: string}
        uptimeMillis: {type: integer, format: int64}
        nodes: {type: integer, description: 'All members, alive or not.'}
        aliveNodes: {type: integer}
        ringEpoch: {type: integer, format: int64}
        ringFingerprint: {type: string}
        stats: {$ref: '#/components/schemas/StatsSample', description: The stats of the answering node.}
        clusterStats: {$ref: '#/components/schemas/StatsSample', description: The sum over all nodes that answered.}
        unanswered: {type: array, items: {$ref: '#/components/schemas/Unanswered'}}
        problems:
          type: array
          items: {$ref: '#/components/schemas/Problem'}
          description: >-
            Each cause is one entry, and effects are left out. Failing reads during a bucket's outage make that entry `readers_affected`. A
            warm set has no entry while a node, a disk or a bucket explains what it lacks.
        health: {type: string, enum: [ok, degraded, readers_affected], description: The severity of the worst problem.}
    Declaration:
      type: object
      additionalProperties: false
      required: [settings]
      properties:
        owner:
          type: string
          pattern: '^([A-Za-z0-9][A-Za-z0-9._/-]{0,62})?$'
          description: With it, the request says what this owner's document says. Without it, the request is a change by hand.
        settings:
          type: object
          additionalProperties: {type: [string, number, boolean]}
          description: All settings. A missing one has its default.
    DeclaredChange:
      type: object
      required: [kind, name, owner, change, differences]
      properties:
        kind: {type: string, enum: [volume, warm_set]}
        name: {type: string}
        owner: {type: string}
        change: {type: string, enum: [created, changed, unchanged, removed]}
        differences: {type: array, items: {$ref: '#/components/schemas/Difference'}, description: Empty when it is removed.}
    DeclaredObject:
      type: object
      required: [kind, name, owner, state, settings, differences]
      properties:
        kind: {type: string, enum: [volume, warm_set]}
        name: {type: string}
        owner: {type: string, description: 'The owner whose document has it; empty when none has.'}
        state:
          type: string
          enum: [as_applied, changed, missing, by_hand]
          description: >-
            `changed` and `missing` mean that somebody did that by hand since the owner's document was applied last. `by_hand` means that no
            document has it.
        settings: {type: object, additionalProperties: {type: string}, description: 'As they are now; empty when it is missing.'}
        differences:
          type: array
          items: {$ref: '#/components/schemas/Difference'}
          description: The keys that somebody changed since the document was applied last.
    Difference:
      type: object
      required: [key, before, after]
      properties:
        key: {type: string}
        before: {type: string, description: 'As it was written, or its default.'}
        after: {type: string}
    DiskStatus:
      type: object
      required: [path, state, trouble, storeBytes, budgetBytes, freeBytes, isFull]
      properties:
        path: {type: string}
        state:
          type: string
          enum: [healthy, read_only, suspect, down]
          description: A `read_only` disk takes no new blocks. A `suspect` disk is not read while it is tested.
        trouble: {type: string, description: 'For people; empty when the disk is healthy.'}
        storeBytes: {type: integer, format: int64, description: The content of its blocks.}
        budgetBytes: {type: integer, format: int64}
        freeBytes: {type: integer, format: int64, description: The free bytes of its file system.}
        isFull: {type: boolean, description: 'Its file system has less room than `freeSpaceFloor`.'}
    DoctorReport:
      type: object
      required: [nodes, examinedNodes, findings, omittedFindings]
      properties:
        nodes: {type: integer}
        examinedNodes: {type: integer}
        findings: {type: array, items: {$ref: '#/components/schemas/Finding'}, description: 'The worst first; at most 200.'}
        omittedFindings: {type: integer, description: 'Further findings, none of them worse.'}
    Error:
      type: object
      required: [error]
      properties:
        error:
          type: object
          required: [code, message, traceId]
          properties:
            code:
              type: string
              enum:
                [bad_input, invalid, unauthorized, forbidden, denied, archived, not_found, method_not_allowed, conflict, changed,
                 too_large, not_json, range, bad_host, too_many_logins, internal, busy, throttled, unavailable, deadline]
              description: Programs can rely on it.
            message: {type: string, description: For people.}
            input: {type: string, description: 'Only `bad_input` has it: the field, parameter or header that is wrong.'}
            value: {type: string, description: 'Only `bad_input` has it: what was sent.'}
            limit: {type: string, description: 'Only `bad_input` has it: what may be sent.'}
            traceId: {type: string, description: "The node's log has the same."}
    Finding:
      type: object
      description: Equal findings of several nodes are one finding.
      required: [severity, code, subject, message, remedy, nodes, targets]
      properties:
        severity:
          type: string
          enum: [note, warning, failure]
          description: A `failure` does not work. A `warning` works badly or not for long. A `note` names something that was not tried.
        code: {type: string, description: Programs can rely on it. docs/operate/diagnose.md lists the codes.}
        subject: {type: string, description: 'The disk, volume, port or setting; may be empty.'}
        message: {type: string, description: What the first of the nodes found.}
        remedy: {type: string, description: What to do.}
        nodes: {type: array, items: {type: string}, description: 'The nodes that have this finding, sorted.'}
        targets:
          type: array
          items: {type: string}
          description: 'For a port: the nodes that at least one of these nodes cannot reach, sorted.'
    HandoffProgress:
      type: object
      required:
        [node, draining, phase, expectedBytes, doneBytes, movedBytes, leftBytes, leftBlocks, elapsedMillis, bytesPerSecond, etaMillis,
         trouble]
      properties:
        node: {type: string}
        draining: {type: boolean, description: An operator asked the node to give all its blocks away.}
        phase:
          type: string
          enum: [unknown, idle, moving, waiting, safe_to_stop]
          description: >-
            The node is `idle` when it has nothing of others, and `waiting` when something is left that it tries again soon. It is
            `safe_to_stop` when it is drained and all that others have room for is there. `unknown` means that it does not answer.
        expectedBytes: {type: integer, format: int64, description: An estimate until all blocks were looked at once.}
        doneBytes: {type: integer, format: int64}
        movedBytes: {type: integer, format: int64, description: The part of the done bytes that the others did not have.}
        leftBytes: {type: integer, format: int64, description: What could not be given away when it was offered last.}
        leftBlocks: {type: integer, format: int64}
        elapsedMillis: {type: integer, format: int64}
        bytesPerSecond: {type: integer, format: int64, description: On average.}
        etaMillis: {type: [integer, 'null'], format: int64, description: Null when nobody can say.}
        trouble: {type: string, description: 'Why something is left, for people; may be empty.'}
    History:
      type: object
      required: [stepMillis, points, unanswered]
      properties:
        stepMillis: {type: integer, format: int64, description: The time between two points.}
        points:
          type: array
          items: {$ref: '#/components/schemas/StatsSample'}
          description: Each point has what was counted in its step, and what the stores held at its end. The oldest is first.
        unanswered: {type: array, items: {$ref: '#/components/schemas/Unanswered'}}
    Import:
      type: object
      required: [id, node, path, state, reason, startedEpochMillis, elapsedMillis, listed, expected, bytes, added, changed, deleted]
      properties:
        id: {type: string}
        node: {type: string, description: The node that runs the import.}
        path: {type: string}
        state:
          type: string
          enum: [listing, done, failed, cancelled]
          description: |
            | `state` | goes on | meaning |
            |---|---|---|
            | `listing` | yes | each page is known as soon as it is listed |
            | `done` | no | every name is known |
            | `failed` | no | `reason` names the page and the bucket's error; what was listed stays known |
            | `cancelled` | no | someone stopped it; what was listed stays known |
        reason: {type: string, description: 'Why it failed, for people; empty when it did not.'}
        startedEpochMillis: {type: integer, format: int64}
        elapsedMillis: {type: integer, format: int64}
        listed: {type: integer, format: int64}
        expected: {type: integer, format: int64, description: 'The objects that the import before listed; 0 for the first.'}
        bytes: {type: integer, format: int64, description: The size of the listed objects.}
        added: {type: integer, format: int64, description: This field and the next two compare with what the cluster knew.}
        changed: {type: integer, format: int64}
        deleted: {type: integer, format: int64}
    KeepBlocksReply:
      type: object
      required: [node, done, doneBytes, absent, refused, reason]
      properties:
        node: {type: string}
        done: {type: integer, description: 'The blocks that are as requested, whether they changed or not.'}
        doneBytes: {type: integer, format: int64}
        absent: {type: integer, description: The blocks that the node was to unpin and does not have.}
        refused: {type: integer, description: 'Blocks that had no room for a pin, or that are pinned and so were not evicted.'}
        reason: {type: string, description: 'The reason for the first refusal, with values and limits.'}
    KeptPage:
      type: object
      required: [path, objects, absentBlocks, nodes, unanswered, nextStartAfter]
      properties:
        path: {type: string}
        objects: {type: integer, format: int64}
        absentBlocks: {type: integer, format: int64, description: Always 0. The cachectl of version 0.3 needs the field.}
        nodes: {type: array, items: {$ref: '#/components/schemas/KeepBlocksReply'}, description: The nodes that had something to do.}
        unanswered: {type: array, items: {$ref: '#/components/schemas/Unanswered'}}
        nextStartAfter: {type: string, description: 'Send it as `startAfter` with the next call. It is empty on the last page.'}
    MirrorStatus:
      type: object
      required:
        [volume, source, origin, node, state, lag, copied, failedCopies, bytesPerSecond, rateBytesPerSecond, comparedEpochMillis, trouble,
         originState, sourceState, staleAnswers, verdict]
      properties:
        volume: {type: string}
        source: {type: string}
        origin: {type: string, description: "The volume's own bucket; empty when it has none."}
        node: {type: string, description: 'The node that copies; empty when none does.'}
        state:
          type: string
          enum: ['off', starting, comparing, copying, waiting, unreachable]
          description: >-
            `off` means that copying is switched off, or that the volume has no bucket of its own. `waiting` is the time between two runs.
            `unreachable` means that a bucket could not be listed.
        lag:
          type: [object, 'null']
          required: [objects, bytes, oldestEpochMillis]
          properties:
            objects: {type: integer, format: int64}
            bytes: {type: integer, format: int64}
            oldestEpochMillis:
              type: integer
              format: int64
              description: 'When the oldest of these objects was written at the source; 0: unknown, or none is missing.'
          description: What the volume's own bucket lacks. It is null before the first comparison.
        copied:
          type: object
          required: [objects, bytes]
          properties:
            objects: {type: integer, format: int64}
            bytes: {type: integer, format: int64}
          description: Counted since the replicator started.
        failedCopies: {type: integer, format: int64}
        bytesPerSecond: {type: integer, format: int64}
        rateBytesPerSecond: {type: integer, format: int64, description: The limit.}
        comparedEpochMillis: {type: integer, format: int64, description: 'When both buckets were last compared to the end; 0: never.'}
        trouble: {type: string, description: 'What went wrong last; may be empty.'}
        originState:
          type: string
          enum: [none, answers, left_alone]
          description: >-
            This field and the next two are the answering node's own. A bucket that is `left_alone` failed, and is tried now and then.
        verdict: {type: string, description: 'The state for people, such as `up to date`, `behind` or `source fails`.'}
        sourceState: {type: string, enum: [none, answers, left_alone]}
        staleAnswers: {type: integer, format: int64, description: Versions that this node named without the source.}
    NamePage:
      type: object
      required: [path, entries, nextStartAfter, asOfEpochMillis]
      properties:
        path: {type: string}
        entries:
          type: array
          items:
            type: object
            required: [path, isPrefix, sizeBytes, etag, lastModifiedEpochMillis]
            properties:
              path: {type: string}
              isPrefix: {type: boolean}
              sizeBytes: {type: integer, format: int64}
              etag: {type: string}
              lastModifiedEpochMillis: {type: integer, format: int64, description: '0 for a prefix, or when it is unknown.'}
        nextStartAfter: {type: string, description: 'Send it as `start-after` for the next page. It is empty on the last page.'}
        asOfEpochMillis:
          type: integer
          format: int64
          description: When the oldest of the names was listed. 0 means that the bucket was asked now.
    NodeStatus:
      type: object
      required:
        [id, zone, state, weight, weightIsPinned, ownedPercent, unseenMillis, maintenanceUntilEpochMillis, draining, isolated,
         isolatedBecause, askedLast, adminAddress, s3Address, blockAddress, stats, version, uptimeMillis]
      properties:
        id: {type: string}
        zone: {type: string}
        state:
          type: string
          enum: [alive, away, gone, maintenance]
          description: >-
            A node is `away` while it is unseen for less than `cluster.grace`, and then `gone`. It is in `maintenance` while it is unseen as
            an operator announced.
        weight: {type: integer, description: 'GiB of SSD, unless an operator pinned another weight. A drain does not change it.'}
        weightIsPinned: {type: boolean}
        ownedPercent: {type: number, description: "The node's share of the ring's slots."}
        unseenMillis: {type: integer, format: int64, description: The time since the answering node last heard of it.}
        maintenanceUntilEpochMillis: {type: integer, format: int64, description: '0 without maintenance.'}
        draining: {type: boolean, description: It owns nothing and gives its blocks away.}
        isolated: {type: boolean, description: 'Nobody reads from it, as an operator asked.'}
        isolatedBecause: {type: string}
        askedLast: {type: string, description: Why some members ask all other nodes first. It is empty when none does.}
        adminAddress: {type: string, description: 'HOST:PORT, as the next two.'}
        s3Address: {type: string}
        blockAddress: {type: string}
        stats: {anyOf: [{$ref: '#/components/schemas/StatsSample'}, {type: 'null'}], description: Null when the node does not answer.}
        version: {type: string, description: 'The release of Blockring that the node runs; empty when the node does not answer.'}
        uptimeMillis: {type: integer, format: int64, description: 'Its counters began this long ago; 0 when the node does not say.'}
    NodeTraffic:
      type: object
      required: [node, readers, bytes, memoryBytes, ssdBytes, peerBytes, bucketBytes]
      properties:
        node: {type: string}
        readers: {type: integer}
        bytes: {type: integer, format: int64}
        memoryBytes: {type: integer, format: int64}
        ssdBytes: {type: integer, format: int64}
        peerBytes: {type: integer, format: int64}
        bucketBytes: {type: integer, format: int64, description: "From the volume's bucket or the source region's."}
    ObjectStatus:
      type: object
      required:
        [path, sizeBytes, identity, etag, contentType, lastModifiedEpochMillis, blockBytes, blocks, residentBlocks, residentBytes,
         residentPercent, nodes, unanswered]
      properties:
        path: {type: string}
        sizeBytes: {type: integer, format: int64}
        identity:
          type: string
          description: >-
            What distinguishes this version. It is empty when the bucket gives none that is strong: such an object is never stored.
        etag: {type: string}
        contentType: {type: string}
        lastModifiedEpochMillis: {type: integer, format: int64}
        blockBytes: {type: integer}
        blocks: {type: integer}
        residentBlocks: {type: integer, description: Different blocks that at least one node has.}
        residentBytes: {type: integer, format: int64}
        residentPercent: {type: number}
        nodes:
          type: array
          items:
            type: object
            required: [node, blocks, bytes, percent]
            properties:
              node: {type: string}
              blocks: {type: integer}
              bytes: {type: integer, format: int64}
              percent: {type: number}
        unanswered: {type: array, items: {$ref: '#/components/schemas/Unanswered'}}
    PathTraffic:
      type: object
      required: [path, bytes]
      properties:
        path: {type: string}
        bytes: {type: integer, format: int64, description: Delivered in the window.}
    PlannedShare:
      type: object
      required: [id, weight, weightAfter, ownedPercent, ownedPercentAfter, stats, bytesIn, bytesOut, fillPercentAfter]
      properties:
        id: {type: string}
        weight: {type: integer}
        weightAfter: {type: integer}
        ownedPercent: {type: number}
        ownedPercentAfter: {type: number}
        stats: {anyOf: [{$ref: '#/components/schemas/StatsSample'}, {type: 'null'}], description: Null when the node does not answer.}
        bytesIn: {type: integer, format: int64}
        bytesOut: {type: integer, format: int64}
        fillPercentAfter: {type: [number, 'null'], description: 'Without local copies; at most 100, because the rest is evicted.'}
    Problem:
      type: object
      required: [severity, code, subject, message, nodes]
      properties:
        severity:
          type: string
          enum: [ok, degraded, readers_affected]
          description: '`degraded` means that something is broken and readers do not notice.'
        code:
          type: string
          description: |
            Programs can rely on it. A later release may add codes.

            | `code` | `subject` | what it is |
            |---|---|---|
            | `node_away`, `node_gone` | node | unseen for less, more than `grace` |
            | `repair_held` | cluster | several nodes with more than a tenth of the weight vanished within a minute: nodes keep their slots until they return, or `repair/start` |
            | `peers_unreachable` | node | addresses of `cluster.join` have never answered, and they are at least as many as the known members: check firewalls, `cluster.name` and credentials |
            | `node_isolated` | node | nobody reads from it, as an operator asked, until it is readmitted |
            | `no_owners` | cluster | no member has weight: every read goes to the bucket |
            | `volume_bypassed` | volume | reads go to the bucket only, as an operator asked |
            | `reads_failing` | node | a reader got an error there in the last 10 s |
            | `pool_full` | node | callers have waited there for a second, or lost their turn or connection in the last 10 s: the message names the pool, and the credential and address that hold the most |
            | `mount_commits_failed` | IP address | a writable mount there has files in its journal: the message names the oldest. It outlasts the host |
            | `mount_failing` | IP address | a mount there gave a program EIO, or EACCES for a read, in the last minute: the message is that of the last error. Each node names five mounts at most |
            | `checks_over_budget` | volume | names in use expired in the last minute, because `checksPerSecond` did not suffice: the message names a folder |
            | `budget_spent` | node | its share of a volume's `budget.bytesPerDay` has no room for another block today: hits go on, what it lacks is refused |
            | `disk_read_only` | node | its writes fail or hang: it serves what it has and takes no new blocks |
            | `disk_suspect` | node | its reads fail or hang: its blocks are misses while it is tried every 2 s |
            | `disk_down` | node | it stayed suspect, or is not mounted any more: its blocks are misses and its files closed until it is back |
            | `disk_full` | node | the file system of a disk has no space, or less than `freeSpaceFloor`; the message names the disk |
            | `no_quorum` | node | a volume is writable, and the node has had no majority of votes for 20 s: it asks the bucket for each name of that volume |
            | `keys_outdated` | node | its `security.keysFile` has changed and cannot be used, so the old keys stay valid: the node's log names the mistake |
            | `node_slow` | node | it is alive, but has failed requests or answered much more slowly than other nodes for 10 s: its peers ask it last |
            | `volume_not_open` | volume | declared, and one node cannot open it: the message says which and why; it tries again every 5 s |
            | `volume_shadowed` | volume | a node's own settings have a volume of this name, which wins there, and differs from the declared one |
            | `own_bucket_down` | volume | the mirror's bucket fails: misses come from the source region |
            | `bucket_unreachable`, `bucket_credentials`, `bucket_throttling` | volume | the bucket, or a mirror's source region, has an outage: the last known versions stay valid for `staleIfError` |
            | `mirror_failing` | volume | copying from the source region failed last: the message says why |
            | `warm_set_does_not_fit` | warm set | the owners have no room for all of a kept or scheduled one: the message says how much is short |
            | `warm_set_incomplete` | warm set | the last run or check of a kept, scheduled or pinned one did not find or get all; it is tried again every minute where it is kept |
        subject:
          type: string
          description: The node, volume or warm set that has the problem. A key with paths sees only its own volumes here.
        message: {type: string, description: A sentence for people. It is empty for a key with paths.}
        nodes: {type: array, items: {type: string}, description: 'The nodes that report it; none when it follows from the cluster state.'}
    AuditReport:
      type: object
      required: [entries, lostLines, unanswered]
      properties:
        entries: {type: array, items: {$ref: '#/components/schemas/AuditEntry'}}
        lostLines: {type: integer, format: int64, description: The lines about any path that the nodes have lost since their starts.}
        unanswered: {type: array, items: {$ref: '#/components/schemas/Unanswered'}}
    AuditEntry:
      type: object
      required: [time, node, key, address, host, user, action, path, to, size, outcome, detail]
      properties:
        time: {type: string}
        node: {type: string}
        key: {type: string}
        address: {type: string}
        host: {type: string}
        user: {type: [integer, 'null'], format: int64}
        action: {type: string}
        path: {type: string}
        to: {type: string}
        size: {type: [integer, 'null'], format: int64}
        outcome: {type: string}
        detail: {type: string}
    ReadReport:
      type: object
      required: [cause, verdict, evidence, nextStep, windowMillis, ageMillis, readers, blocks, paths, nodes, unanswered, writers, recent]
      properties:
        cause:
          type: string
          enum: [no_reads, not_slow, slow_reader, slow_link, slow_disk, slow_node, slow_bucket, not_warm, slow_opens, slow_mount,
                 save_bucket, save_nodes, save_disk, save_permit, save_sender, save_retry]
          description: The cause of the first of `readers`, or of `writers` if that has waited longer. docs/operate/diagnose.md explains the values.
        verdict: {type: string, description: This field and the next two are sentences for people. They may change between releases.}
        evidence: {type: array, items: {type: string}}
        nextStep: {type: string}
        windowMillis: {type: integer, format: int64}
        ageMillis: {type: integer, format: int64, description: How long ago the window ended.}
        readers:
          type: array
          items: {$ref: '#/components/schemas/ReaderVerdict'}
          description: The 50 slowest readers, the slowest first.
        blocks: {type: array, items: {$ref: '#/components/schemas/BlockRead'}, description: 'The 200 newest blocks, the newest first.'}
        paths:
          type: array
          items: {$ref: '#/components/schemas/PathTraffic'}
          description: The 50 hottest paths, the hottest first. Files with less than a tenth of the bytes are added up by folder, which ends with `/`.
        nodes: {type: array, items: {$ref: '#/components/schemas/NodeTraffic'}, description: The node with the most bytes comes first.}
        writers:
          type: array
          items: {$ref: '#/components/schemas/ReaderVerdict'}
          description: The 50 writers that waited longest. Their bytes and their lost time are 0.
        recent:
          anyOf: [{$ref: '#/components/schemas/StatsSample'}, {type: 'null'}]
          description: What all nodes have counted in the last 10 s, whatever the path.
        unanswered: {type: array, items: {$ref: '#/components/schemas/Unanswered'}}
    ReaderVerdict:
      type: object
      required: [client, path, cause, bytes, bucketBytes, millis, lostMillis, shares]
      properties:
        client: {type: string}
        path: {type: string, description: One of the paths that the reader read last.}
        cause:
          type: string
          enum: [no_reads, not_slow, slow_reader, slow_link, slow_disk, slow_node, slow_bucket, not_warm, slow_opens, slow_mount,
                 save_bucket, save_nodes, save_disk, save_permit, save_sender, save_retry]
        bytes: {type: integer, format: int64}
        bucketBytes: {type: integer, format: int64}
        millis: {type: integer, format: int64, description: 'How long the reader read, without its long pauses.'}
        lostMillis: {type: integer, format: int64, description: The part of that time that a fast reader would not have needed.}
        shares: {type: array, items: {$ref: '#/components/schemas/TimeShare'}, description: The largest first.}
    ResidencyEstimate:
      type: object
      required: [path, objects, sizeBytes, isListed, residentPercent, unanswered]
      properties:
        path: {type: string}
        objects: {type: integer, format: int64}
        sizeBytes: {type: integer, format: int64}
        isListed: {type: boolean, description: False when more names follow. All figures are then those of the first 1000.}
        residentPercent: {type: [number, 'null'], description: Null when the objects have no bytes.}
        unanswered: {type: array, items: {$ref: '#/components/schemas/Unanswered'}}
    RingPlan:
      type: object
      required: [slots, movedSlots, bytesToMove, bytesToFetch, rateBytesPerSecond, millis, refusal, members, bytesToEvict]
      properties:
        slots: {type: integer}
        movedSlots: {type: integer}
        bytesToMove: {type: integer, format: int64}
        bytesToFetch:
          type: integer
          format: int64
          description: The bytes of nodes that do not answer. Their new owners read them from the buckets.
        rateBytesPerSecond: {type: integer, format: int64, description: 'The `handoff.rate` of the node that takes longest.'}
        millis: {type: integer, format: int64, description: The time until the last member has handed everything off.}
        refusal:
          type: string
          description: Why the change would be refused, such as pins without room. It is empty when it would not be.
        members: {type: array, items: {$ref: '#/components/schemas/PlannedShare'}}
        bytesToEvict: {type: integer, format: int64, description: 'What the receivers evict to make room, beyond their local copies.'}
    RingShare:
      type: object
      required: [id, weight, slots, ownedPercent, heldSlots, stats, fillPercent, expectedFillPercent, handoff]
      properties:
        id: {type: string}
        weight: {type: integer, description: '0 while the node is drained.'}
        slots: {type: integer}
        ownedPercent: {type: number}
        heldSlots: {type: integer, description: Slots of others whose blocks the node may still have. These blocks move to their owners.}
        stats:
          anyOf: [{$ref: '#/components/schemas/StatsSample'}, {type: 'null'}]
          description: Null when the node does not answer, as are the next two.
        fillPercent: {type: [number, 'null'], description: "The used share of the store's capacity."}
        expectedFillPercent: {type: [number, 'null'], description: The same if all bytes were where they belong.}
        handoff: {anyOf: [{$ref: '#/components/schemas/HandoffProgress'}, {type: 'null'}], description: Null when the node just left.}
    RingStatus:
      type: object
      required: [epoch, fingerprint, slots, members, unanswered]
      properties:
        epoch: {type: integer, format: int64}
        fingerprint: {type: string}
        slots: {type: integer}
        members: {type: array, items: {$ref: '#/components/schemas/RingShare'}}
        unanswered: {type: array, items: {$ref: '#/components/schemas/Unanswered'}}
    StatsSample:
      type: object
      description: What was counted since the node started. The fields that begin with `store` describe the store at that moment.
      required:
        [epochMillis, deliveredBytes, memoryBytes, ssdBytes, peerBytes, originBytes, sourceRegionBytes, originBytesForReaders, storeBlocks,
         storeBytes, storeCapacityBytes, storeUsedBytes, storeCopyBytes, storePinnedBytes, originNameWaits, originNameWaitMillis,
         failedReads, mountErrors, writes, writeMicros, writtenBytes, failedWrites, unsavedFiles, hubRequests, hubMicros, failedHubRequests]
      properties:
        epochMillis: {type: integer, format: int64, description: "The time of the sample, by the node's clock."}
        deliveredBytes:
          type: integer
          format: int64
          description: >-
            Bytes to readers, without warm-up, handoff and repair. The next five split it by the deepest tier that a read needed.
        memoryBytes: {type: integer, format: int64}
        ssdBytes: {type: integer, format: int64}
        peerBytes: {type: integer, format: int64}
        originBytes: {type: integer, format: int64}
        sourceRegionBytes: {type: integer, format: int64}
        originBytesForReaders:
          type: integer
          format: int64
          description: Bytes that buckets sent because a reader waited. The hit rate is 1 − this ÷ `deliveredBytes`.
        storeBlocks: {type: integer, format: int64}
        storeBytes: {type: integer, format: int64, description: The content of the blocks.}
        storeCapacityBytes: {type: integer, format: int64, description: The room on disk that blocks can take.}
        storeUsedBytes: {type: integer, format: int64, description: The room on disk that blocks take.}
        storeCopyBytes: {type: integer, format: int64, description: The part of the used room that local copies take.}
        storePinnedBytes: {type: integer, format: int64, description: The part of the used room that pinned blocks take.}
        originNameWaits: {type: integer, format: int64, description: How often a reader waited for the origin to learn a name.}
        originNameWaitMillis: {type: integer, format: int64, description: How long those waits took in all.}
        failedReads:
          type: integer
          format: int64
          description: Missing and overwritten objects do not count. A failure that both a node and a mount saw counts twice.
        mountErrors: {type: integer, format: int64, description: 'The part of `failedReads` that mounts reported.'}
        writes: {type: integer, format: int64, description: The write requests of mounts and of the S3 port.}
        writeMicros: {type: integer, format: int64, description: How long they took in all.}
        writtenBytes: {type: integer, format: int64, description: The bytes that they stored.}
        failedWrites: {type: integer, format: int64, description: Failed requests plus the errors that mounts gave to writing programs.}
        unsavedFiles: {type: integer, format: int64, description: The failed commits of the whole cluster at that moment.}
        hubRequests: {type: integer, format: int64, description: The requests at the Hub endpoint.}
        hubMicros: {type: integer, format: int64, description: How long they took in all.}
        failedHubRequests: {type: integer, format: int64, description: Those that got 5xx or broke off.}
    TimeShare:
      type: object
      required: [cause, node, detail, percent, readMillis]
      properties:
        cause:
          type: string
          enum: [no_reads, not_slow, slow_reader, slow_link, slow_disk, slow_node, slow_bucket, not_warm, slow_opens, slow_mount,
                 save_bucket, save_nodes, save_disk, save_permit, save_sender, save_retry]
        node: {type: string, description: "Empty for the reader's own time, for its mount and for the bucket."}
        detail: {type: string, description: 'The directory of a disk, or the far end of a link.'}
        percent: {type: number}
        readMillis: {type: integer, format: int64, description: 'How long a read that waited here took, on average; 0 when unknown.'}
    Unanswered:
      type: object
      description: A node that could not be asked. What it has is missing from the answer.
      required: [node, reason]
      properties:
        node: {type: string}
        reason: {type: string}
    VolumeStatus:
      type: object
      required: [name, id, blockBytes, bypassUntilEpochMillis, replicas, location, endpoint, freshness, writable, cacheOnWrite]
      properties:
        name: {type: string}
        id: {type: string, description: '32 hex digits.'}
        blockBytes: {type: integer}
        bypassUntilEpochMillis: {type: integer, format: int64, description: Until then every read goes to the bucket. 0 without a bypass.}
        replicas: {type: integer, description: How many nodes keep each block.}
        location: {type: string, description: Where the bytes are.}
        endpoint: {type: string, description: "The bucket's endpoint; empty for the cloud's own or for files."}
        freshness: {type: string, description: '`immutable`, `always` or a time to live.'}
        writable: {type: boolean, description: Whether the S3 port passes writes on to the bucket.}
        cacheOnWrite: {type: boolean, description: Whether a written object is cached at once.}
    WarmSet:
      type: object
      description: A set as the cluster keeps it. `WarmSetRequest` describes the fields.
      required:
        [name, paths, include, exclude, replicas, pin, ttlSeconds, priority, bytesPerSecond, maxOriginRequests, schedule, keep, dryRun,
         verify, freshness, needsHashes]
      properties:
        name: {type: string}
        paths:
          type: array
          items: {type: string}
        include: {type: array, items: {type: string}}
        exclude: {type: array, items: {type: string}}
        replicas: {type: integer}
        pin: {type: boolean}
        ttlSeconds: {type: integer, format: int64}
        priority: {type: string}
        bytesPerSecond: {type: integer, format: int64}
        maxOriginRequests: {type: integer}
        schedule: {type: string}
        keep: {type: boolean}
        dryRun: {type: boolean}
        verify: {type: boolean}
        freshness: {type: string}
        needsHashes: {type: boolean}
    WarmSetRequest:
      type: object
      description: All fields together have at most 60,000 bytes.
      additionalProperties: false
      required: [paths]
      properties:
        paths:
          type: array
          items: {type: string}
          minItems: 1
          maxItems: 1000
          description: Each is an object, a directory with everything below it, or `hf://ORG/NAME[@REVISION]`.
        name:
          type: string
          pattern: '^[A-Za-z0-9._-]{0,100}$'
          description: >-
            The set replaces the one that had this name, and is run again even when nothing differs. Without a name it gets one.
        include:
          type: array
          items: {type: string, maxLength: 1024}
          maxItems: 100
          description: >-
            Without patterns, everything is included. `*.json` is held against the last part of a path, and a pattern with a `/` against all
            of it. `*` stops at a `/`, `**` does not, and `\` escapes.
        exclude: {type: array, items: {type: string, maxLength: 1024}, maxItems: 100, description: 'Patterns as in `include`.'}
        replicas:
          type: integer
          minimum: 0
          maximum: 3
          default: 1
          description: How many nodes keep each block; never fewer than the volume says.
        pin:
          type: boolean
          description: >-
            Nothing evicts the blocks while the set exists. The state is `does_not_fit` when the owners have no room for the pins.
        keep: {type: boolean, description: 'The set is run again after nodes come and go, and every 10 minutes.'}
        schedule:
          type: string
          description: Five fields as in a crontab, in UTC. The set is run at these times, and at once only with `keep`.
        ttlSeconds:
          type: integer
          minimum: 0
          maximum: 315360000
          description: >-
            After this time the set is forgotten and its pins are released; 0 means never. It needs `pin`, `keep`, `freshness` or
            `schedule`.
        freshness:
          type: string
          description: >-
            `immutable`, or a time up to `3650d`, such as `24h`. For so long all names at and below the paths are trusted, whatever the
            patterns say. It holds until the set is cancelled or forgotten. Without a `name`, the set replaces the one with the same paths,
            patterns, `pin`, `keep` and `schedule`.
        priority:
          type: string
          enum: [high, normal, low]
          default: normal
          description: It decides which sets run first. `low` has a quarter of the others' bytes in flight.
        bytesPerSecond: {type: integer, format: int64, minimum: 0, description: 'The highest rate from the bucket; 0 means any.'}
        maxOriginRequests:
          type: integer
          minimum: 0
          maximum: 10000
          description: The most requests to the bucket at once; 0 means 8192.
        dryRun:
          type: boolean
          description: >-
            It only counts what is there, and ends with `complete`, `fits` or `does_not_fit`. It ends with `incomplete` when something could
            not be counted.
        verify: {type: boolean, description: "It fetches nothing, and compares what is there with the bucket's checksums of whole objects."}
        needsHashes: {type: boolean, description: 'Leave it out. A gate with `verified` sets it.'}
    Warmup:
      type: object
      required:
        [set, node, state, isListed, startedEpochMillis, elapsedMillis, objects, bytes, failures, firstFailures, checkedEpochMillis,
         etaMillis, neededBytes, spareBytes, excusedNodes, hasStaleNames, links]
      properties:
        set: {$ref: '#/components/schemas/WarmSet'}
        node: {type: string, description: 'The node that runs it, or ran it last; empty before.'}
        state:
          type: string
          enum:
            [waiting, paused, listing, fetching, checking, complete, fits, incomplete, does_not_fit, cancelled, verified, different,
             no_checksum, partial, not_found]
          description: |
            | `state` | goes on | meaning |
            |---|---|---|
            | `waiting` | yes | queued, or to be run again: its blocks have other owners than when it was run last |
            | `paused` | yes | until someone resumes it |
            | `listing` | yes | objects are listed, and their owners are asked what is there; totals grow until `isListed` |
            | `fetching` | yes | owners fetch what they lack |
            | `checking` | yes | everything was fetched, or the owners have changed since: they are asked again whether all of it is there |
            | `complete` | no | every block of every current version was with its owners when they were asked, and is pinned if it is to be |
            | `partial` | no | it was complete, and a later check found blocks missing: evicted, written anew, or on a node that is away |
            | `not_found` | no | none of the paths has an object |
            | `fits` | no | of a dry run: not everything is there, and the owners have room for the rest |
            | `incomplete` | no | something is missing, or one of the paths has no object: see the failures. Totals lack what could not be listed where `isListed` is false |
            | `does_not_fit` | no | the owners have no room for all of it; the first failure has the arithmetic. Nothing was fetched, unless a block or a pin was refused later |
            | `cancelled` | no | someone stopped it; what was brought in stays |
            | `verified` | no | of a verification: every object that is there as a whole has the checksum that the bucket has |
            | `different` | no | of a verification: an object has another checksum; the failures name it |
            | `no_checksum` | no | of a verification: the bucket has no full-object checksum of some objects, and the others have the right one |

            A kept set goes on after every end but `cancelled`.
        isListed: {type: boolean, description: The totals do not grow any more.}
        startedEpochMillis: {type: integer, format: int64}
        elapsedMillis: {type: integer, format: int64, description: 'Until now, or until it ended.'}
        objects: {$ref: '#/components/schemas/WarmupAmount'}
        bytes: {$ref: '#/components/schemas/WarmupAmount'}
        failures: {type: integer, format: int64}
        firstFailures: {type: array, items: {$ref: '#/components/schemas/WarmupFailure'}, description: At most 10.}
        checkedEpochMillis: {type: integer, format: int64, description: 'When the state and the amounts were last true; 0 before.'}
        etaMillis: {type: [integer, 'null'], format: int64, description: Null until a tenth of the missing bytes has come.}
        neededBytes: {type: integer, format: int64, description: The room on disk for all copies that are not pinned yet.}
        spareBytes:
          type: integer
          format: int64
          description: What the fullest owner has left beside the set; negative when the set does not fit, 0 when nothing was missing.
        hasStaleNames:
          type: boolean
          description: The origin did not list a path, so its last known names were used. A newer upload is not counted.
        links:
          type: integer
          format: int64
          description: How many of the objects are symbolic links. Their targets count only if they belong to the set too.
        excusedNodes:
          type: array
          items: {type: string}
          description: 'Only a gate has them: owners that are away, and whose blocks count as resident because the origin answers.'
    WarmupAmount:
      type: object
      required: [total, resident, fetched, failed]
      properties:
        total: {type: integer, format: int64}
        resident: {type: integer, format: int64, description: 'With their owners, no matter who fetched them.'}
        fetched: {type: integer, format: int64, description: The part of these that this run brought in.}
        failed: {type: integer, format: int64}
    WarmupFailure:
      type: object
      required: [path, reason]
      properties:
        path: {type: string}
        reason: {type: string}
