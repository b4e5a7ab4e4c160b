# The keys that version 0.3 accepts and this one lacks, each with its warning. RetiredSettings says what becomes of
# their values. The next version can drop both.
cluster:
  epsilonPpm: cluster.epsilonPpm is always 20000 now; if yours was another value, some blocks move
  seed: cluster.seed is always 0 now; if yours was another value, all blocks move
s3:
  domain: s3.domain is now an entry *.DOMAIN of security.hostNames
  region: s3.region is now the origin.region of the node's first volume that has one, else us-east-1
security:
  openMetrics: security.openMetrics is gone; give Prometheus the token of a key with the role monitor
  insecure: security.insecure is now security.network=open
  trustedNetwork: security.trustedNetwork is now security.network=trusted
  declaredEndpoints: [security.declaredEndpoints are now further entries of security.declaredOrigins]
memory:
  segment: memory.segment is always 256KiB now
limits:
  uploadSpool: limits.uploadSpool is gone, because written blocks go straight to their owners
  listingIndex: limits.listingIndex is now limits.metadata
timeouts:
  control: timeouts.control is now 4/3 of timeouts.peer
  read: timeouts.read is always 60s now
  shutdown: timeouts.shutdown is now 4 times timeouts.shutdownDelay, and at least 20s
credentials:
  NAME: &credentials
    anonymous: credentials.anonymous is now credentials.entry=anonymous
    roleArn: credentials.roleArn is gone; name a credentials.profile that has role_arn
    accessKeyId: &key >-
      credentials.accessKeyId, secretAccessKey and sessionToken are gone; make them the lines of a credentials.file, or
      set the variables of AWS
    secretAccessKey: *key
    sessionToken: *key
volumes:
  NAME:
    origin: &place
      credentials: *credentials
      connectTimeout: connectTimeout is now a tenth of requestTimeout, and at least 3s
      maxConcurrentRequests: maxConcurrentRequests now follows limits.bytesInFlight, and for a directory limits.cpu
    source: *place
    mirror:
      replicate: mirror.replicate=false is now mirror.rate=0
      localTimeout: &local mirror.localTimeout (ownPatience) is now 1/30 of origin.requestTimeout
      ownPatience: *local
      sourceTimeout: &source mirror.sourceTimeout (sourcePatience) is now 1/6 of source.requestTimeout
      sourcePatience: *source
    budget:
      readerReserve: budget.readerReserve is always 25 now
    importSchedule: importSchedule is gone; let cron run cachectl import, or give a warm set a schedule
    cacheOnWrite: cacheOnWrite=true is now writable=cached
warmSets:
  NAME:
    ttl: the ttl of a declared warm set is gone; remove the set from its file, or use cachectl warmup --ttl
    maxOriginRequests: maxOriginRequests of a declared warm set is gone; set its priority to low, or its bytesPerSecond
