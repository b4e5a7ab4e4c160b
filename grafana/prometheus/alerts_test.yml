# promtool test rules alerts_test.yml: each alert fires on the fault it is about, alone, and none fires on a healthy cluster.
rule_files:
  - rules/blockring-recording.yml
  - rules/blockring-alerts.yml
evaluation_interval: 5m

tests:
  - name: a healthy cluster
    interval: 1m
    input_series:
      - series: 'up{cluster="c",instance="n1",job="blockring"}'
        values: '1x200'
      - series: 'blockring_members{cluster="c",instance="n1",state="away"}'
        values: '0x200'
      - series: 'blockring_members{cluster="c",instance="n1",state="gone"}'
        values: '0x200'
      - series: 'blockring_members{cluster="c",instance="n1",state="alive"}'
        values: '2x200'
      - series: 'blockring_members{cluster="c",instance="n2",state="alive"}'
        values: '2x200'
      - series: 'blockring_members_held{cluster="c",instance="n1"}'
        values: '0x100 1x100'
      - series: 'process_uptime_seconds{cluster="c",instance="n1",job="blockring"}'
        values: '0+60x50 0+60x150'
      - series: 'blockring_delivered_bytes_total{cluster="c",instance="n1"}'
        values: '0+6000000000x200'
      - series: 'blockring_reader_origin_bytes_total{cluster="c",instance="n1"}'
        values: '0+60000000x200'
      - series: 'blockring_reads_total{cluster="c",instance="n1",tier="ssd",class="read"}'
        values: '0+6000x200'
      - series: 'blockring_read_failures_total{cluster="c",instance="n1",kind="not-found"}'
        values: '0+300x200'
      - series: 'blockring_read_failures_total{cluster="c",instance="n1",kind="unavailable"}'
        values: '0x200'
      - series: 'blockring_origin_requests_total{cluster="c",instance="n1",volume="m",outcome="ok"}'
        values: '0+6000x200'
      - series: 'blockring_origin_requests_total{cluster="c",instance="n1",volume="m",outcome="throttled"}'
        values: '0+60x200'
      - series: 'blockring_origin_requests_total{cluster="c",instance="n1",volume="m",outcome="unavailable"}'
        values: '0+60x200'
      - series: 'blockring_origin_requests_total{cluster="c",instance="n1",volume="m",outcome="denied"}'
        values: '0x200'
      - series: 'blockring_origin_shed_total{cluster="c",instance="n1",volume="m"}'
        values: '0x200'
      - series: 'blockring_fills_total{cluster="c",instance="n1",outcome="completed"}'
        values: '0+6000x200'
      - series: 'blockring_fills_total{cluster="c",instance="n1",outcome="failed"}'
        values: '0+60x200'
      - series: 'blockring_fill_unstored_total{cluster="c",instance="n1"}'
        values: '0x200'
      - series: 'blockring_fill_detours_total{cluster="c",instance="n1",past="owner"}'
        values: '0+60x200'
      - series: 'blockring_store_corrupt_blocks_total{cluster="c",instance="n1"}'
        values: '1x200'
      - series: 'blockring_disk_healthy{cluster="c",instance="n1",disk="/d"}'
        values: '1x200'
      - series: 'blockring_disk_free_bytes{cluster="c",instance="n1",disk="/d"}'
        values: '100000000000x200'
      - series: 'blockring_disk_shed_total{cluster="c",instance="n1",disk="/d"}'
        values: '0x200'
      - series: 'blockring_peer_silences_total{cluster="c",instance="n1"}'
        values: '0x100 1x99'
      - series: 'blockring_peer_checksum_mismatches_total{cluster="c",instance="n1"}'
        values: '1x200'
      - series: 'blockring_s3_shed_total{cluster="c",instance="n1",what="request"}'
        values: '0x200'
      - series: 'blockring_block_port_shed_total{cluster="c",instance="n1"}'
        values: '0x200'
      - series: 'blockring_control_shed_total{cluster="c",instance="n1"}'
        values: '0x200'
      - series: 'blockring_in_flight_bytes{cluster="c",instance="n1"}'
        values: '50x200'
      - series: 'blockring_in_flight_budget_bytes{cluster="c",instance="n1"}'
        values: '100x200'
      - series: 'blockring_in_flight_shed_total{cluster="c",instance="n1"}'
        values: '0x200'
      - series: 'blockring_state_failed_saves_total{cluster="c",instance="n1"}'
        values: '1x200'
      - series: 'blockring_state_exchanges_total{cluster="c",instance="n1",outcome="ok"}'
        values: '0+180x200'
      - series: 'blockring_state_exchanges_total{cluster="c",instance="n1",outcome="failed"}'
        values: '0+60x200'
      - series: 'process_open_files{cluster="c",instance="n1",job="blockring"}'
        values: '100x200'
      - series: 'process_max_files{cluster="c",instance="n1",job="blockring"}'
        values: '1000x200'
      - series: 'jvm_gc_seconds_total{cluster="c",instance="n1"}'
        values: '0+1x200'
      - series: 'blockring_warmups_total{cluster="c",instance="n1",outcome="complete"}'
        values: '0+1x200'
      - series: 'blockring_warm_sets_incomplete{cluster="c",instance="n1"}'
        values: '0x100 1x2 0x97'
      - series: 'blockring_write_requests_total{cluster="c",instance="n1",outcome="failed"}'
        values: '0+1x200'
      - series: 'blockring_write_requests_total{cluster="c",instance="n1",outcome="ok"}'
        values: '0+600x200'
      - series: 'blockring_write_requests_total{cluster="c",instance="n1",outcome="refused"}'
        values: '0+600x200'
      - series: 'blockring_write_quorum{cluster="c",instance="n1"}'
        values: '1x122 0x2 1x70'
      - series: 'blockring_write_uncached_total{cluster="c",instance="n1"}'
        values: '0x100 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples: []
  - name: a reboot of eight minutes
    interval: 1m
    input_series:
      - series: 'up{cluster="c",instance="n1",job="blockring"}'
        values: '1x117 0x7 1x70'
      - series: 'blockring_members{cluster="c",instance="n2",state="away"}'
        values: '0x117 1x7 0x70'
      - series: 'up{cluster="c",instance="n2",job="blockring"}'
        values: '1x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples: []
  - name: BlockringClusterDown
    interval: 1m
    input_series:
      - series: 'up{cluster="c",instance="n1",job="blockring"}'
        values: '0x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringClusterDown"}'
            value: 1
  - name: BlockringNodeDown
    interval: 1m
    input_series:
      - series: 'up{cluster="c",instance="n1",job="blockring"}'
        values: '0x200'
      - series: 'up{cluster="c",instance="n2",job="blockring"}'
        values: '1x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringNodeDown"}'
            value: 1
  - name: BlockringMemberAway
    interval: 1m
    input_series:
      - series: 'blockring_members{cluster="c",instance="n1",state="away"}'
        values: '1x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringMemberAway"}'
            value: 1
  - name: BlockringMemberGone
    interval: 1m
    input_series:
      - series: 'blockring_members{cluster="c",instance="n1",state="gone"}'
        values: '1x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringMemberGone"}'
            value: 1
  - name: BlockringMembersHeld
    interval: 1m
    input_series:
      - series: 'blockring_members_held{cluster="c",instance="n1"}'
        values: '2x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringMembersHeld"}'
            value: 1
  - name: BlockringPeersUnreachable
    interval: 1m
    input_series:
      - series: 'blockring_peers_unreachable{cluster="c",instance="n1"}'
        values: '3x200'
      - series: 'blockring_state_exchanges_total{cluster="c",instance="n1",outcome="failed"}'
        values: '0+90x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringPeersUnreachable"}'
            value: 1
  - name: BlockringViewsDiffer
    interval: 1m
    input_series:
      - series: 'blockring_members{cluster="c",instance="n1",state="alive"}'
        values: '3x200'
      - series: 'blockring_members{cluster="c",instance="n2",state="alive"}'
        values: '2x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringViewsDiffer"}'
            value: 1
  - name: BlockringRestarting
    interval: 1m
    input_series:
      - series: 'process_uptime_seconds{cluster="c",instance="n1",job="blockring"}'
        values: '0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120 0 60 120'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringRestarting"}'
            value: 1
  - name: BlockringHitRateDrop
    interval: 1m
    input_series:
      - series: 'blockring_delivered_bytes_total{cluster="c",instance="n1"}'
        values: '0+6000000000x200'
      - series: 'blockring_reader_origin_bytes_total{cluster="c",instance="n1"}'
        values: '0x100 3000000000+3000000000x99'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringHitRateDrop"}'
            value: 1
  - name: a drop of the hit rate after one cold read of 4 KiB in an idle cluster
    interval: 1m
    input_series:
      - series: 'blockring_delivered_bytes_total{cluster="c",instance="n1"}'
        values: '0x9 4096x9 4096+6000000000x180'
      - series: 'blockring_reader_origin_bytes_total{cluster="c",instance="n1"}'
        values: '0x9 4194304x90 3004194304+3000000000x99'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringHitRateDrop"}'
            value: 1
  - name: BlockringReadsFailing
    interval: 1m
    input_series:
      - series: 'blockring_reads_total{cluster="c",instance="n1",tier="ssd",class="read"}'
        values: '0+600x200'
      - series: 'blockring_read_failures_total{cluster="c",instance="n1",kind="unavailable"}'
        values: '0+60x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringReadsFailing"}'
            value: 1
  - name: BlockringOriginThrottled
    interval: 1m
    input_series:
      - series: 'blockring_origin_requests_total{cluster="c",instance="n1",volume="m",outcome="ok"}'
        values: '0+600x200'
      - series: 'blockring_origin_requests_total{cluster="c",instance="n1",volume="m",outcome="throttled"}'
        values: '0+120x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringOriginThrottled"}'
            value: 1
  - name: BlockringOriginUnavailable
    interval: 1m
    input_series:
      - series: 'blockring_origin_requests_total{cluster="c",instance="n1",volume="m",outcome="ok"}'
        values: '0+240x200'
      - series: 'blockring_origin_requests_total{cluster="c",instance="n1",volume="m",outcome="broken"}'
        values: '0+120x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringOriginUnavailable"}'
            value: 1
  - name: BlockringOriginDenied
    interval: 1m
    input_series:
      - series: 'blockring_origin_requests_total{cluster="c",instance="n1",volume="m",outcome="denied"}'
        values: '0+60x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringOriginDenied"}'
            value: 1
  - name: the refusals of an outage that has ended raise nothing
    interval: 1m
    input_series:
      - series: 'blockring_origin_requests_total{cluster="c",instance="n1",volume="m",outcome="denied"}'
        values: '0+60x97 5820x100'
      - series: 'blockring_origin_outage{cluster="c",instance="n1",volume="m",cause="denied"}'
        values: '1x97 0x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)  # Not even a pending one.
        eval_time: 100m
        exp_samples: []
  - name: BlockringOriginQueueFull
    interval: 1m
    input_series:
      - series: 'blockring_origin_shed_total{cluster="c",instance="n1",volume="m"}'
        values: '0+60x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringOriginQueueFull"}'
            value: 1
  - name: BlockringFillsFailing
    interval: 1m
    input_series:
      - series: 'blockring_fills_total{cluster="c",instance="n1",outcome="completed"}'
        values: '0+600x200'
      - series: 'blockring_fills_total{cluster="c",instance="n1",outcome="failed"}'
        values: '0+60x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringFillsFailing"}'
            value: 1
  - name: BlockringFillsNotKept
    interval: 1m
    input_series:
      - series: 'blockring_fill_unstored_total{cluster="c",instance="n1"}'
        values: '0+60x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringFillsNotKept"}'
            value: 1
  - name: BlockringDuplicateFetches
    interval: 1m
    input_series:
      - series: 'blockring_fills_total{cluster="c",instance="n1",outcome="completed"}'
        values: '0+600x200'
      - series: 'blockring_fill_detours_total{cluster="c",instance="n1",past="owner"}'
        values: '0+60x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringDuplicateFetches"}'
            value: 1
  - name: BlockringCorruptBlocks
    interval: 1m
    input_series:
      - series: 'blockring_store_corrupt_blocks_total{cluster="c",instance="n1"}'
        values: '0x100 1x99'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringCorruptBlocks"}'
            value: 1
  - name: BlockringDiskUnhealthy
    interval: 1m
    input_series:
      - series: 'blockring_disk_healthy{cluster="c",instance="n1",disk="/d"}'
        values: '0x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringDiskUnhealthy"}'
            value: 1
  - name: BlockringDiskLow
    interval: 1m
    input_series:
      - series: 'blockring_disk_free_bytes{cluster="c",instance="n1",disk="/d"}'
        values: '1000000000x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringDiskLow"}'
            value: 1
  - name: BlockringStoreShrunk
    interval: 1m
    input_series:
      - series: 'blockring_store_capacity_bytes{cluster="c",instance="n1"}'
        values: '1000x200'
      - series: 'blockring_disk_budget_bytes{cluster="c",instance="n1",disk="/d"}'
        values: '4000x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringStoreShrunk"}'
            value: 1
  - name: BlockringDiskQueueFull
    interval: 1m
    input_series:
      - series: 'blockring_disk_shed_total{cluster="c",instance="n1",disk="/d"}'
        values: '0+60x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringDiskQueueFull"}'
            value: 1
  - name: BlockringPeerSilences
    interval: 1m
    input_series:
      - series: 'blockring_peer_silences_total{cluster="c",instance="n1"}'
        values: '0+60x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringPeerSilences"}'
            value: 1
  - name: BlockringPeerChecksums
    interval: 1m
    input_series:
      - series: 'blockring_peer_checksum_mismatches_total{cluster="c",instance="n1"}'
        values: '0x100 1x99'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringPeerChecksums"}'
            value: 1
  - name: BlockringS3Refused
    interval: 1m
    input_series:
      - series: 'blockring_s3_shed_total{cluster="c",instance="n1",what="request"}'
        values: '0+60x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringS3Refused"}'
            value: 1
  - name: BlockringPortsRefuse
    interval: 1m
    input_series:
      - series: 'blockring_block_port_shed_total{cluster="c",instance="n1"}'
        values: '0+60x200'
      - series: 'blockring_control_shed_total{cluster="c",instance="n1"}'
        values: '0x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringPortsRefuse"}'
            value: 1
  - name: BlockringInFlightExhausted
    interval: 1m
    input_series:
      - series: 'blockring_in_flight_bytes{cluster="c",instance="n1"}'
        values: '99x200'
      - series: 'blockring_in_flight_budget_bytes{cluster="c",instance="n1"}'
        values: '100x200'
      - series: 'blockring_in_flight_shed_total{cluster="c",instance="n1"}'
        values: '0x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringInFlightExhausted"}'
            value: 1
  - name: BlockringStateSavesFail
    interval: 1m
    input_series:
      - series: 'blockring_state_failed_saves_total{cluster="c",instance="n1"}'
        values: '0x115 1x84'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringStateSavesFail"}'
            value: 1
  - name: BlockringStateExchangesFail
    interval: 1m
    input_series:
      - series: 'blockring_state_exchanges_total{cluster="c",instance="n1",outcome="ok"}'
        values: '0+60x200'
      - series: 'blockring_state_exchanges_total{cluster="c",instance="n1",outcome="failed"}'
        values: '0+180x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringStateExchangesFail"}'
            value: 1
  - name: exchanges that fail with a member that is away blame no other node
    interval: 1m
    input_series:
      - series: 'blockring_state_exchanges_total{cluster="c",instance="n1",outcome="ok"}'
        values: '0+60x200'
      - series: 'blockring_state_exchanges_total{cluster="c",instance="n1",outcome="failed"}'
        values: '0+180x200'
      - series: 'blockring_members{cluster="c",instance="n1",state="alive"}'
        values: '2x200'
      - series: 'blockring_members{cluster="c",instance="n1",state="away"}'
        values: '1x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringMemberAway"}'
            value: 1
  - name: BlockringFileDescriptors
    interval: 1m
    input_series:
      - series: 'process_open_files{cluster="c",instance="n1",job="blockring"}'
        values: '900x200'
      - series: 'process_max_files{cluster="c",instance="n1",job="blockring"}'
        values: '1000x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringFileDescriptors"}'
            value: 1
  - name: BlockringGarbageCollection
    interval: 1m
    input_series:
      - series: 'jvm_gc_seconds_total{cluster="c",instance="n1"}'
        values: '0+12x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringGarbageCollection"}'
            value: 1
  - name: BlockringWarmupNotDone
    interval: 1m
    input_series:
      - series: 'blockring_warm_sets_incomplete{cluster="c",instance="n1"}'
        values: '0x100 1x99'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringWarmupNotDone"}'
            value: 1
  - name: BlockringCertificatesExpiring
    interval: 1m
    input_series:
      - series: 'blockring_certificates_due{cluster="c",instance="n1"}'
        values: '2x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringCertificatesExpiring"}'
            value: 1
  - name: BlockringMirrorBehind
    interval: 1m
    input_series:
      - series: 'blockring_mirror_lag_seconds{cluster="c",instance="n1",volume="m"}'
        values: '7200x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringMirrorBehind"}'
            value: 1
  - name: BlockringBucketOutage
    interval: 1m
    input_series:
      - series: 'blockring_origin_outage{cluster="c",instance="n1",volume="m",cause="unreachable"}'
        values: '1x200'
      - series: 'blockring_origin_requests_total{cluster="c",instance="n1",volume="m",source="origin",outcome="unavailable"}'
        values: '0+12x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringBucketOutage"}'
            value: 1
  - name: BlockringMirrorBucketLeftAlone
    interval: 1m
    input_series:
      - series: 'blockring_mirror_bucket_left_alone{cluster="c",instance="n1",volume="m",source="origin"}'
        values: '1x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringMirrorBucketLeftAlone"}'
            value: 1
  - name: BlockringWritesFailing
    interval: 1m
    input_series:
      - series: 'blockring_write_requests_total{cluster="c",instance="n1",outcome="failed"}'
        values: '0+60x200'
      - series: 'blockring_write_requests_total{cluster="c",instance="n1",outcome="ok"}'
        values: '0+600x200'
      - series: 'blockring_write_requests_total{cluster="c",instance="n1",outcome="refused"}'
        values: '0x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringWritesFailing"}'
            value: 1
  - name: BlockringFilesNotSaved
    interval: 1m
    input_series:
      - series: 'blockring_mount_failed_commits{cluster="c",instance="n1",state="set_aside"}'
        values: '1x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringFilesNotSaved"}'
            value: 1
  - name: unsaved files outlast the last node, until a node says otherwise
    interval: 1m
    input_series:
      - series: 'blockring_mount_failed_commits{cluster="c",instance="n1",state="pending"}'
        values: '1x2 stale _x60 0x10'
      - series: 'up{cluster="c",instance="n1",job="blockring"}'
        values: '1x2 0x60 1x10'
    promql_expr_test:
      - expr: count(ALERTS{alertname="BlockringFilesNotSaved",alertstate="firing"})
        eval_time: 60m
        exp_samples:
          - labels: '{}'
            value: 1
      - expr: ALERTS{alertname="BlockringFilesNotSaved"}
        eval_time: 70m
        exp_samples: []
  - name: BlockringNoQuorum
    interval: 1m
    input_series:
      - series: 'blockring_write_quorum{cluster="c",instance="n1"}'
        values: '0x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringNoQuorum"}'
            value: 1
  - name: BlockringWritesNotCached
    interval: 1m
    input_series:
      - series: 'blockring_write_uncached_total{cluster="c",instance="n1"}'
        values: '0+1x200'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - labels: '{alertname="BlockringWritesNotCached"}'
            value: 1
