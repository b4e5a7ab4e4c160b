# Figures that are asked for often or over long ranges, worked out once. Names say level:metric:operation.
groups:
  - name: blockring-recording
    rules:
      # The definition: 1 - bytes that buckets sent for readers / bytes delivered to readers. No value while nobody reads.
      - record: cluster:blockring_delivered_bytes:rate5m
        expr: sum by (cluster) (rate(blockring_delivered_bytes_total[5m]))
      - record: cluster:blockring_reader_origin_bytes:rate5m
        expr: sum by (cluster) (rate(blockring_reader_origin_bytes_total[5m]))
      - record: cluster:blockring_hit_ratio:rate5m
        expr: >-
          1 - cluster:blockring_reader_origin_bytes:rate5m
          / (cluster:blockring_delivered_bytes:rate5m > 0)
      - record: cluster:blockring_hit_ratio:rate1h
        expr: >-
          1 - sum by (cluster) (rate(blockring_reader_origin_bytes_total[1h]))
          / (sum by (cluster) (rate(blockring_delivered_bytes_total[1h])) > 0)
      # It weighs by bytes. In a mean of ratios, one cold read of 4 KiB would count as -1,023.
      - record: cluster:blockring_hit_ratio:rate1d
        expr: >-
          1 - sum_over_time(cluster:blockring_reader_origin_bytes:rate5m[1d])
          / (sum_over_time(cluster:blockring_delivered_bytes:rate5m[1d]) > 0)
      - record: cluster_tier:blockring_read_bytes:rate5m
        expr: sum by (cluster, tier) (rate(blockring_read_bytes_total{class=~"read|read-ahead"}[5m]))
      - record: cluster_volume:blockring_origin_bytes:rate5m
        expr: sum by (cluster, volume) (rate(blockring_origin_bytes_total[5m]))
      - record: cluster:blockring_store_fill:ratio
        expr: sum by (cluster) (blockring_store_used_bytes) / sum by (cluster) (blockring_store_capacity_bytes)
      # Every node shows the cluster's count. While all of them are down, the last one stands.
      - record: cluster:blockring_unsaved_files:max
        expr: >-
          max by (cluster) (sum without (state) (blockring_mount_failed_commits))
          or (cluster:blockring_unsaved_files:max and on (cluster) up{job="blockring"})
