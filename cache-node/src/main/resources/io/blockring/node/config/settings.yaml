# Who this node is.
node:
  # Directory for what must survive a restart besides blocks: the node's id and the cluster state.
  # Keep it on the machine's own disk. Two nodes never share one.
  stateDir: /var/lib/blockring

  # The node's id, at most 63 of a-z, 0-9 and dash. Empty: the node makes one up at its first start.
  # stateDir keeps the id from then on. Another value later is refused, because placement follows the id.
  id: ""

  # Name or address under which other nodes and clients reach this node. Empty: the value of ports.host.
  host: ""

  # Failure domain (rack, availability zone), any text. Replicas spread over zones. Empty: none.
  zone: ""

  # Share of the ring: auto (1 for each GiB of store budget) or a whole number; 0 owns nothing.
  # A weight that cachectl set takes precedence.
  weight: auto                  # 0 to 1048576

# The cluster that the node belongs to.
cluster:
  # Nodes of differently named clusters refuse each other.
  name: blockring

  # Where to find other members, any of: dns:NAME (all its addresses), file:PATH (one HOST or HOST:PORT on a line),
  # HOST, HOST:PORT. PORT is the other member's ports.control; without it, this node's own. The node looks again every
  # 5 s, and remembers the addresses of a name for up to 30 s, so entries may come and go. Empty: a cluster of one.
  join: []

  # Port on which members tell each other who is alive (Hazelcast). Only members get in, and security.mtls encrypts it.
  # 0: no Hazelcast. Each node then calls every member every 2 s, which suits small clusters only.
  port: 5701                    # 0 to 65535

  # How long a member may be away before it counts as gone. A shorter reboot moves no block.
  grace: 10m                    # at least 1ms

  # The ring of a new cluster has 2^slotBits slots. 0 means 21, which serves about 1000 nodes; 18 serves about 128.
  # A cluster that has blocks keeps its value, and a node that joins adopts it.
  slotBits: 0                   # 0, or 10 to 24

# Where the node listens.
ports:
  # Address on which every port listens. Anything but loopback takes credentials and encryption, see section security.
  host: 127.0.0.1

  # S3 over HTTP, for readers. 0 is any free port.
  s3: 7070                      # 0 to 65535

  # Block bytes, for nodes and clients.
  blocks: 7071                  # 0 to 65535

  # gRPC control calls, for nodes and clients.
  control: 7072                 # 0 to 65535

  # Admin HTTP: API, metrics, health, for people and tools.
  admin: 7073                   # 0 to 65535

  # The Hub endpoint, for HF_ENDPOINT. It opens only if a volume or security.declaredOrigins has hf://. Whoever reaches
  # it reads the allowed public repositories.
  hub: 7074                     # 0 to 65535

# Who may ask, what is encrypted, what may leave loopback.
security:
  # File of API keys for the S3 and admin ports, with permissions 0600 or 0640, see section keys.
  # The node reads it again when it changes. Empty: nobody is asked who they are.
  keysFile: ""

  # Names under which callers reach the S3, block and admin ports. Only ports without credentials check them. Always
  # allowed: node.host, addresses, names without a dot, and names in .localhost, .internal, .svc and .cluster.local.
  # With security.cluster.tokenFile, also list each proxy or load balancer that callers dial.
  # With an entry *.DOMAIN, VOLUME.DOMAIN is a virtual-host address of the S3 port; your DNS must lead it to the nodes.
  hostNames: []

  # File with the secret that senders of bucket events sign with, at least 32 characters, permissions 0600 or 0640.
  # The node reads it again when it changes. Empty: events come with an operator's key.
  eventsSecretFile: ""

  # TLS of the S3, Hub and admin ports.
  tls:
    # PEM file of the certificate and its chain. The node reads it again when it changes. Empty: plain HTTP.
    certificate: ""

    # PEM file of its private key (PKCS #8), permissions 0600 or 0640.
    key: ""

  # What nodes and clients prove to the block and control ports.
  cluster:
    # File with the members' token (cachectl token init): at least 32 characters, permissions 0600 or 0640, the same
    # on all nodes. Further lines are older tokens, still accepted. The node reads it again when it changes.
    # Callers that dial a proxy or load balancer need its HOST or HOST:PORT in security.hostNames.
    tokenFile: ""

  # TLS of the block and control ports, both ways.
  mtls:
    # PEM file of this node's certificate and its chain (cachectl ca issue --role member).
    certificate: ""

    # PEM file of its private key (PKCS #8), permissions 0600 or 0640.
    key: ""

    # PEM file of the authority that signs nodes and clients of this cluster and nothing else:
    # a certificate with OU=member is a member, and every other one is a reader.
    ca: ""

  # untrusted: ports leave loopback only with credentials and TLS.
  # trusted (--trusted-network): nobody listens in or changes what is sent, so credentials and tokens suffice.
  # open (--insecure): ports need neither, and anyone who reaches them reads everything.
  network: untrusted

  # Places that volumes may read on this node when they are declared for the whole cluster: URLs that theirs must be
  # or lie below. Without a file:///DIR here, no such volume reads files of this host.
  # Add the endpoints that they may name, as https://minio:9000: any credentials of this node
  # may go there. A vendor's usual endpoint needs no entry, nor does that of a volume here, with its credentials or none.
  declaredOrigins: ["s3://", "az://", "gs://"]

# Blocks on the node's disks.
store:
  # The disks, of any sizes. Empty: one in stateDir/blocks with a budget of 10GiB.
  disks:
    # Directory on the disk, made if it is not there. Every disk needs one.
    - path:

      # Bytes to use there, or a share of the file system: 80%. Every disk needs one.
      budget:

      # Bytes of the file system left free for others. When others take them, the store shrinks.
      freeSpaceFloor: 1GiB

  # Share of the disks, or bytes, for copies of blocks that this node's readers got from other
  # members. Copies may fill free space; on a full disk those above the share go first. 0% keeps none.
  localCopies: 25%

# Blocks in the node's memory.
memory:
  # Bytes of other members' blocks kept in memory, or a share of limits.memory: 25%. 0 keeps none.
  # auto: what heap, JVM and limits.bytesInFlight leave of limits.memory, at most 1/256 of the host's memory (256MiB to 4GiB).
  size: auto

# What the node may take from its host.
limits:
  # What the process may take of memory, heap and all, or a share of what the host or container has: 50%. Page cache
  # is not in it. auto: what the heap, the JVM, bytesInFlight and memory.size need, at most 75%.
  memory: auto

  # Bytes of replies and fills in flight in the whole process, or a share of limits.memory. Requests beyond it wait,
  # then are answered 503. auto: half of what heap and JVM leave of limits.memory, at most 1/256 of the host's memory
  # (256MiB to 4GiB). The requests to an origin and the connections to a member follow it.
  bytesInFlight: auto

  # Processors to size every pool of threads for, see Threads below. 0: a quarter of those that the JVM sees, but all up
  # to 8. Beyond 8, the limits of the S3 port and the concurrent sends of the block port grow with it.
  cpu: 0                        # at least 0

  # Connections of the block port, and again of the control port. Members can always have half of a full port.
  # The S3 port has 128 for each processor of cpu, up to this many, and always at least 1024.
  connections: 4096             # at least 1

  # What this node's pages of the metadata cache may take of the disk with node.stateDir. A name takes about 80 bytes on
  # each of two nodes. Beyond the limit, the pages that were not used for longest are evicted.
  metadata: 4GiB

# Deadlines.
timeouts:
  # Longest silence of a peer between two keep-alives. A first byte within a tenth of it is never late.
  # A control call to a peer may take a third longer.
  peer: 1500ms

  # After SIGTERM, how long the node goes on serving while /readyz answers 503.
  # Make it longer than your load balancer needs to notice. 0s: no delay.
  # S3 responses under way then get four times as long, and at least 20s. The node resets the rest.
  shutdownDelay: 5s

# Blocks that move to other members.
handoff:
  # Bytes a second that this node gives to others on average, when the members change or the node is drained.
  # A percentage is of the host's limit: 2GiB for each disk, or the speed of the network link if Linux knows it and it
  # is less. auto: 50%. cachectl node drain --rate overrides it.
  rate: auto                    # at least 1MiB or 1%

# Ways to sign requests to buckets, by names that volumes refer to with credentials.entry. Volumes that are declared for
# the whole cluster carry no credentials: each node has its own here. Without any key: the vendor's default chain.
credentials:
  NAME: &credentials
    # Instead of the other keys: the name of an entry of this node's section credentials, or anonymous, which sends unsigned
    # requests to a public bucket. A volume that is declared for the whole cluster may say nothing else.
    entry: ""

    # The keys of every provider of origins: credentials.yaml

# Names bound to origins. NAME is the first part of every path and the bucket of the S3 endpoint: 1 to 63 of a-z, 0-9,
# dot and dash. `cachectl apply` declares volumes with the same keys for the whole cluster.
volumes:
  NAME:
    # The volume's own bucket or directory. May be left out when source is there: a mirror without a bucket of its own.
    origin: &place
      # Where the bytes are, which is s3://BUCKET, az://ACCOUNT/CONTAINER or gs://BUCKET with an optional /PREFIX,
      # hdfs://NAMESERVICE/DIR, file:///DIR, or hf:// for the Hugging Face Hub.
      url: ""

      # URL of the store or of the Hub. Empty: as the vendor's variables say, else the vendor's usual endpoint.
      endpoint: ""

      # PEM file of private certificate authorities for the endpoint and its proxy. It adds to the host's authorities.
      caFile: ""

      # The keys of every provider of origins: settings.yaml

      # How to sign requests: the keys of section credentials.
      credentials: *credentials

      # Longest silence of a request, before its first byte and between two. A connection gets a tenth, and at least 3s.
      # A mirror asks the source region after 1/30 of its own bucket's, and waits 1/6 of the source's for a version.
      requestTimeout: 30s       # 1ms to 10m

      # A request without an answer is sent again after this time, and once more after twice this time. The first answer
      # counts. A body that stalls this long is resumed. Raise it for cold storage; requestTimeout or more turns it off.
      hedgeAfter: 2s            # 1ms to 10m

    # The bucket of another region that this volume mirrors, with the keys of origin. Versions come from there, bytes from
    # the volume's own bucket where it has a copy of that version.
    source: *place

    # How a volume with a source mirrors it.
    mirror:
      # Bytes a second at which one node copies what the volume's own bucket lacks from the source region. 0 copies nothing.
      rate: 50MiB               # at least 1MiB

      # Pause between the end of one comparison of both buckets and the next.
      interval: 5m              # at least 100ms

    # What distinguishes two contents of a key: version-id, etag, or auto. Auto takes the version id, else the strong
    # ETag, else weak ETag, size and modification time once the object is 10 s old.
    # With auto, a write through a node also gives the object an id in its metadata, which counts beside the ETag.
    # Files always use size and modification time.
    identity: auto

    # How long a version, a listing or a missing name may be taken for granted: immutable, always (ask every time), or
    # ttl:30s. With immutable, new names show within a minute. A warm set can give its paths another freshness.
    freshness: ttl:30s

    # How long the last known versions and listings stay valid while the bucket is unreachable, throttles, or
    # refuses the credentials. 0s: opens fail as soon as freshness has run out.
    staleIfError: 24h

    # How many requests a second each node may send to check the names in use before they expire. One request checks up to
    # 1,000 names. When that does not suffice, readers wait for the bucket. 0: names are never checked ahead.
    checksPerSecond: 100        # 0 to 10000

    # What the cluster may take from the bucket; of a mirror, from the source region. Each node has a share, by weight.
    # Read-ahead, warm-ups and replication leave a quarter of it, and of the requests at once, to reads.
    budget:
      # Bytes a second on average. Requests wait for their turn. 0: no limit.
      bytesPerSecond: 0

      # Bytes a day (UTC). When a node has spent its share, hits go on, and what it lacks is refused until midnight.
      # 0: no limit.
      bytesPerDay: 0

    # Size of a block, a power of two.
    blockBytes: 4MiB            # 256KiB to 4MiB

    # Which blocks lie compressed on the disks: none; lz4, all that shrink by an eighth; auto, those whose first 64KiB
    # do. A block that shrinks to less than half takes less space; reading it costs decoding instead of sendfile.
    compression: none

    # How many nodes keep each block, in as many zones as there are. The first asks the bucket, the others copy from it.
    # With fewer nodes than this each node has every block. Equal on all nodes.
    replicas: 1                 # 1 to 3

    # Whether the S3 port passes writes on to the bucket, with the volume's credentials. Not for mirrors and directories.
    # cached: as true, and such an object is brought to the disks of its owners at once. Equal on all nodes.
    writable: "false"

    # What the volume's blocks may have of the node's disks.
    store:
      # Part of the node's budget (a size, or as 20%) that other volumes' blocks do not take from this volume's. It holds
      # on each disk in proportion, so leave a twentieth above what must always fit.
      floor: 0%

      # Largest part of the node's budget that the volume may use. Beyond it, new blocks evict the volume's older ones.
      # The volume always gets at least 8 MiB of each disk.
      ceiling: 100%

      # Blocks are dropped this long after they were filled, or up to a sixteenth of it later. At least 1m; 0s: never.
      ttl: 0s

      # Whose blocks go first where floors leave a choice: low before normal before high. A block never makes room for
      # one of a lower priority, which is then not kept.
      priority: normal

# Paths that are kept resident, by names. Not of a node's settings: `cachectl apply` declares them for the whole cluster.
warmSets:
  NAME:
    # Objects, or directories with everything below them: /models/sd.
    paths: []

    # Patterns of the files to keep. Empty: all.
    include: []

    # Patterns of the files to leave out.
    exclude: []

    # How many nodes keep each block; never fewer than the volume says.
    replicas: 1                 # 1 to 3

    # Never evict its blocks while the set exists.
    pin: false

    # For how long all names at and below the paths are trusted: a time, as 24h, or immutable.
    # Empty: as the volume says.
    freshness: ""

    # Which sets come first: high, normal or low.
    priority: normal

    # Bytes a second from the bucket, at most. 0: no limit.
    bytesPerSecond: 0

    # When it runs again: minute, hour, day of the month, month, weekday, in UTC. Empty: never.
    schedule: ""

    # Fetch again what is no longer resident.
    keep: true

# API keys, by the names that logs use for them. Not of a node's settings: they stand in the file that
# security.keysFile names.
keys:
  NAME:
    # monitor (sees figures, names and residency; has only a token), reader (also gets bytes), writer (also writes to
    # writable volumes) or operator (also changes the cluster).
    role: reader

    # Access key id for the S3 port, at most 128 characters and no slash.
    accessKeyId: ""

    # Its secret, at least 16 characters.
    secretAccessKey: ""

    # Bearer token for the admin port, at least 20 characters.
    token: ""

    # Folders that this key may read, and write if it is a writer's, as /VOLUME or /VOLUME/FOLDER. Empty: everything.
    paths: []
