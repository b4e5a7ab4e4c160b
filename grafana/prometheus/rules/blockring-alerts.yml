# What a person needs to know. Every alert has a chapter of its name in docs/operate/runbook.md;
# alerts_test.yml beside this folder shows each of them fire and stay silent (promtool test rules).
groups:
  - name: blockring-alerts
    rules:
      - alert: BlockringClusterDown
        expr: >-
          max by (cluster) (up{job="blockring"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'No node of {{ $labels.cluster }} answers'
          description: 'Prometheus cannot scrape any node.'
          runbook_url: docs/operate/runbook.md#blockringclusterdown
      - alert: BlockringNodeDown
        expr: >-
          up{job="blockring"} == 0 and on (cluster) up{job="blockring"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.instance }} does not answer'
          description: 'Prometheus cannot scrape the node, or the process is gone.'
          runbook_url: docs/operate/runbook.md#blockringnodedown
      - alert: BlockringMemberAway
        expr: >-
          max by (cluster) (blockring_members{state="away"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} members of {{ $labels.cluster }} are away'
          description: 'Members are not seen by at least one other node.'
          runbook_url: docs/operate/runbook.md#blockringmemberaway
      - alert: BlockringMemberGone
        expr: >-
          max by (cluster) (blockring_members{state="gone"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} members of {{ $labels.cluster }} are gone'
          description: 'Members were away for longer than cluster.grace.'
          runbook_url: docs/operate/runbook.md#blockringmembergone
      - alert: BlockringMembersHeld
        expr: >-
          max by (cluster) (blockring_members_held) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} members of {{ $labels.cluster }} vanished together'
          description: 'Several nodes with more than a tenth of the weight vanished within a minute; nothing is moved until a person decides.'
          runbook_url: docs/operate/runbook.md#blockringmembersheld
      - alert: BlockringPeersUnreachable
        expr: >-
          max by (cluster, instance) (blockring_peers_unreachable) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.instance }} has never reached {{ $value }} of its peers'
          description: 'Addresses of cluster.join do not answer, so the servers may run as separate clusters.'
          runbook_url: docs/operate/runbook.md#blockringpeersunreachable
      - alert: BlockringViewsDiffer
        expr: >-
          max by (cluster) (blockring_members{state="alive"}) - min by (cluster) (blockring_members{state="alive"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Nodes of {{ $labels.cluster }} disagree about who is alive'
          description: 'Some node sees fewer members alive than another.'
          runbook_url: docs/operate/runbook.md#blockringviewsdiffer
      - alert: BlockringRestarting
        expr: >-
          max by (cluster, instance) (resets(process_uptime_seconds{job="blockring"}[30m])) > 2
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.instance }} keeps restarting'
          description: 'More than two restarts in half an hour.'
          runbook_url: docs/operate/runbook.md#blockringrestarting
      - alert: BlockringHitRateDrop
        expr: >-
          (cluster:blockring_hit_ratio:rate1d - cluster:blockring_hit_ratio:rate5m > 0.2) and on (cluster) (cluster:blockring_delivered_bytes:rate5m > 10000000)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Hit rate of {{ $labels.cluster }} is {{ $value | humanizePercentage }} below its daily mean'
          description: 'The bucket sends much more of what readers get than it did over the last day.'
          runbook_url: docs/operate/runbook.md#blockringhitratedrop
      - alert: BlockringReadsFailing
        expr: >-
          sum by (cluster) (rate(blockring_read_failures_total{kind!~"not-found|changed"}[5m])) / (sum by (cluster) (rate(blockring_reads_total[5m])) + sum by (cluster) (rate(blockring_read_failures_total{kind!~"not-found|changed"}[5m])) > 0) > 0.01
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value | humanizePercentage }} of the reads of {{ $labels.cluster }} fail'
          description: 'Readers get errors that are not the object''s own.'
          runbook_url: docs/operate/runbook.md#blockringreadsfailing
      - alert: BlockringBucketOutage
        expr: >-
          max by (cluster, volume, cause) (blockring_origin_outage) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The bucket of {{ $labels.volume }} has an outage: {{ $labels.cause }}'
          description: 'Cached files stay readable for staleIfError. Other files fail.'
          runbook_url: docs/operate/runbook.md#blockringbucketoutage
      - alert: BlockringOriginThrottled
        expr: >-
          sum by (cluster, volume) (rate(blockring_origin_requests_total{outcome="throttled"}[5m])) / (sum by (cluster, volume) (rate(blockring_origin_requests_total[5m])) > 0) > 0.05
          unless on (cluster, volume) min_over_time(blockring_origin_outage[1m]) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The bucket of {{ $labels.volume }} throttles'
          description: 'More than 5 % of the requests are answered with 429 or 503 SlowDown.'
          runbook_url: docs/operate/runbook.md#blockringoriginthrottled
      - alert: BlockringOriginUnavailable
        expr: >-
          sum by (cluster, volume) (rate(blockring_origin_requests_total{outcome=~"unavailable|broken"}[5m])) / (sum by (cluster, volume) (rate(blockring_origin_requests_total[5m])) > 0) > 0.1
          unless on (cluster, volume) min_over_time(blockring_origin_outage[1m]) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'The bucket of {{ $labels.volume }} does not answer'
          description: 'More than 10 % of the requests get no answer, a 5xx, or a body that breaks off.'
          runbook_url: docs/operate/runbook.md#blockringoriginunavailable
      - alert: BlockringOriginDenied
        expr: >-
          sum by (cluster, volume) (increase(blockring_origin_requests_total{outcome=~"denied|no-bucket"}[5m])) > 0
          unless on (cluster, volume) max_over_time(min_over_time(blockring_origin_outage[1m])[6m:30s]) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'The bucket of {{ $labels.volume }} refuses the nodes'
          description: '403 or NoSuchBucket: credentials, policy or the volume''s settings.'
          runbook_url: docs/operate/runbook.md#blockringorigindenied
      - alert: BlockringOriginQueueFull
        expr: >-
          sum by (cluster, volume) (rate(blockring_origin_shed_total[5m])) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Reads of {{ $labels.volume }} are sent away before the bucket is asked'
          description: 'The queue for the bucket is full, or deadlines pass in it.'
          runbook_url: docs/operate/runbook.md#blockringoriginqueuefull
      - alert: BlockringFillsFailing
        expr: >-
          sum by (cluster) (rate(blockring_fills_total{outcome=~"failed|shed"}[5m])) / (sum by (cluster) (rate(blockring_fills_total[5m])) > 0) > 0.05
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value | humanizePercentage }} of the fills of {{ $labels.cluster }} fail'
          description: 'Owners cannot bring blocks in.'
          runbook_url: docs/operate/runbook.md#blockringfillsfailing
      - alert: BlockringFillsNotKept
        expr: >-
          sum by (cluster, instance) (rate(blockring_fill_unstored_total[5m])) > 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.instance }} does not keep what it fetches'
          description: 'Complete fills are refused by the store.'
          runbook_url: docs/operate/runbook.md#blockringfillsnotkept
      - alert: BlockringDuplicateFetches
        expr: >-
          sum by (cluster) (rate(blockring_fill_detours_total{past="owner"}[5m])) / (sum by (cluster) (rate(blockring_fills_total{outcome="completed"}[5m])) > 0) > 0.05
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Blocks of {{ $labels.cluster }} are fetched past their owners'
          description: 'Owners do not answer, so other members fill their blocks.'
          runbook_url: docs/operate/runbook.md#blockringduplicatefetches
      - alert: BlockringCorruptBlocks
        expr: >-
          sum by (cluster, instance) (increase(blockring_store_corrupt_blocks_total[1h])) > 0
        labels:
          severity: critical
        annotations:
          summary: 'Node {{ $labels.instance }} found corrupt blocks on its disk'
          description: 'Blocks failed their checksums and were dropped. Readers got right bytes from elsewhere.'
          runbook_url: docs/operate/runbook.md#blockringcorruptblocks
      - alert: BlockringDiskUnhealthy
        expr: >-
          min by (cluster, instance, disk) (blockring_disk_healthy) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Disk {{ $labels.disk }} of {{ $labels.instance }} is left alone'
          description: 'Errors or silence of the device; its blocks are fetched elsewhere.'
          runbook_url: docs/operate/runbook.md#blockringdiskunhealthy
      - alert: BlockringDiskLow
        expr: >-
          min by (cluster, instance, disk) (blockring_disk_free_bytes) < 2147483648
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Disk {{ $labels.disk }} of {{ $labels.instance }} has {{ $value | humanize1024 }}B free'
          description: 'Others fill the file system; the store gives blocks up when its floor is reached.'
          runbook_url: docs/operate/runbook.md#blockringdisklow
      - alert: BlockringStoreShrunk
        expr: >-
          max by (cluster, instance) (blockring_store_capacity_bytes) / sum by (cluster, instance) (blockring_disk_budget_bytes) < 0.5
          unless on (cluster, instance) blockring_disk_healthy == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.instance }} can use only {{ $value | humanizePercentage }} of its disks'' budget'
          description: 'The store has given room up to keep freeSpaceFloor free, and still owns its whole share.'
          runbook_url: docs/operate/runbook.md#blockringstoreshrunk
      - alert: BlockringDiskQueueFull
        expr: >-
          sum by (cluster, instance, disk) (rate(blockring_disk_shed_total[5m])) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Disk {{ $labels.disk }} of {{ $labels.instance }} does not keep up'
          description: 'Reads and writes are refused because its queue is full.'
          runbook_url: docs/operate/runbook.md#blockringdiskqueuefull
      - alert: BlockringPeerSilences
        expr: >-
          sum by (cluster, instance) (increase(blockring_peer_silences_total[5m])) > 3
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'A peer of {{ $labels.instance }} does not answer: cachectl status names it'
          description: 'Peers accept requests and then show no keep-alive.'
          runbook_url: docs/operate/runbook.md#blockringpeersilences
      - alert: BlockringPeerChecksums
        expr: >-
          sum by (cluster, instance) (increase(blockring_peer_checksum_mismatches_total[1h])) > 0
        labels:
          severity: critical
        annotations:
          summary: 'Node {{ $labels.instance }} got bytes from peers that failed their checksum'
          description: 'Bytes were damaged on the way, or on a peer''s disk or in its memory. They were not used.'
          runbook_url: docs/operate/runbook.md#blockringpeerchecksums
      - alert: BlockringS3Refused
        expr: >-
          sum by (cluster, instance) (rate(blockring_s3_shed_total[5m])) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.instance }} refuses S3 requests'
          description: 'Requests waited too long in the queue, or too many connections came.'
          runbook_url: docs/operate/runbook.md#blockrings3refused
      - alert: BlockringPortsRefuse
        expr: >-
          sum by (cluster, instance) (rate(blockring_block_port_shed_total[5m])) + sum by (cluster, instance) (rate(blockring_control_shed_total[5m])) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.instance }} refuses other nodes'
          description: 'Its block or control port is at a limit.'
          runbook_url: docs/operate/runbook.md#blockringportsrefuse
      - alert: BlockringInFlightExhausted
        expr: >-
          (max by (cluster, instance) (blockring_in_flight_bytes / blockring_in_flight_budget_bytes) > 0.95) or (sum by (cluster, instance) (rate(blockring_in_flight_shed_total[5m])) > 0.1)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.instance }} has no room for more bytes in flight'
          description: 'Replies and fills fill the byte budget, so that requests wait or get 503.'
          runbook_url: docs/operate/runbook.md#blockringinflightexhausted
      - alert: BlockringStateSavesFail
        expr: >-
          sum by (cluster, instance) (increase(blockring_state_failed_saves_total[15m])) > 0
        labels:
          severity: critical
        annotations:
          summary: 'Node {{ $labels.instance }} cannot write its cluster state'
          description: 'The state directory cannot be written; after a restart the node knows what it knew before.'
          runbook_url: docs/operate/runbook.md#blockringstatesavesfail
      - alert: BlockringStateExchangesFail
        expr: >-
          sum by (cluster, instance) (rate(blockring_state_exchanges_total{outcome="failed"}[5m])) / (sum by (cluster, instance) (rate(blockring_state_exchanges_total[5m])) > 0) > 0.5 unless on (cluster, instance) blockring_peers_unreachable > 0
          unless on (cluster, instance) blockring_members{state!="alive"} / ignoring (state) group_left () blockring_members{state="alive"} >= 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.instance }} cannot exchange its cluster state'
          description: 'More than half of its talks with other nodes fail.'
          runbook_url: docs/operate/runbook.md#blockringstateexchangesfail
      - alert: BlockringFileDescriptors
        expr: >-
          process_open_files{job="blockring"} / process_max_files{job="blockring"} > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors'
          description: 'Beyond the limit connections and disks fail.'
          runbook_url: docs/operate/runbook.md#blockringfiledescriptors
      - alert: BlockringGarbageCollection
        expr: >-
          rate(jvm_gc_seconds_total[5m]) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.instance }} spends {{ $value | humanizePercentage }} of its time collecting garbage'
          description: 'The heap is too small for the load.'
          runbook_url: docs/operate/runbook.md#blockringgarbagecollection
      - alert: BlockringWarmupNotDone
        expr: >-
          max by (cluster) (blockring_warm_sets_incomplete) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} kept or pinned warm sets of {{ $labels.cluster }} are not complete'
          description: 'Something could not be brought in, or does not fit.'
          runbook_url: docs/operate/runbook.md#blockringwarmupnotdone
      - alert: BlockringCertificatesExpiring
        expr: >-
          count by (cluster) (blockring_certificates_due > 0)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The certificates of {{ $value }} nodes expire soon'
          description: 'Nobody can open a connection to a node whose certificate has expired.'
          runbook_url: docs/operate/runbook.md#blockringcertificatesexpiring
      - alert: BlockringMirrorBehind
        expr: >-
          max by (cluster, volume) (blockring_mirror_lag_seconds) > 3600
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Mirror {{ $labels.volume }} is {{ $value | humanizeDuration }} behind its source region'
          description: 'A volume''s own bucket has no copy yet of something that has been in the source region for more than an hour.'
          runbook_url: docs/operate/runbook.md#blockringmirrorbehind
      - alert: BlockringMirrorBucketLeftAlone
        expr: >-
          max by (cluster, volume, source) (blockring_mirror_bucket_left_alone) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Mirror {{ $labels.volume }} leaves its bucket ({{ $labels.source }}) alone'
          description: 'It failed, and so do the probes since then.'
          runbook_url: docs/operate/runbook.md#blockringmirrorbucketleftalone
      - alert: BlockringWritesFailing
        expr: >-
          sum by (cluster) (rate(blockring_write_requests_total{outcome="failed"}[5m])) / clamp_min(sum by (cluster) (rate(blockring_write_requests_total[5m])), 0.001) > 0.05
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value | humanizePercentage }} of the writes of {{ $labels.cluster }} fail'
          description: 'Writers get server errors, so jobs may fail to save their checkpoints.'
          runbook_url: docs/operate/runbook.md#blockringwritesfailing
      - alert: BlockringFilesNotSaved
        expr: >-
          cluster:blockring_unsaved_files:max > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} files that jobs saved in {{ $labels.cluster }} are not in the bucket'
          description: 'They lie in the journals of mounts, and their users cannot delete older checkpoints.'
          runbook_url: docs/operate/runbook.md#blockringfilesnotsaved
      - alert: BlockringNoQuorum
        expr: >-
          min by (cluster, instance) (blockring_write_quorum) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} of {{ $labels.cluster }} has no majority of votes'
          description: 'It asks the bucket for each name of a writable volume, and may refuse writes.'
          runbook_url: docs/operate/runbook.md#blockringnoquorum
      - alert: BlockringWritesNotCached
        expr: >-
          sum by (cluster, instance) (increase(blockring_write_uncached_total[1h])) > 3
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Objects written through {{ $labels.instance }} do not become resident'
          description: 'The writes succeed, but their caching fails.'
          runbook_url: docs/operate/runbook.md#blockringwritesnotcached
