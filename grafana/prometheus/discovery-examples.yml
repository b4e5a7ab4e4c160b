# Two ways for Prometheus to find the nodes; take one of them into your own configuration under the job name
# `blockring`. Whichever it is, every target must get the label `cluster`.
global:
  scrape_interval: 15s

scrape_configs:
  # A file that your inventory writes; it is read again when it changes. Its entries bring the label themselves.
  - job_name: blockring
    file_sd_configs:
      - files:
          - targets/*.yml

  # A name whose addresses are the nodes, like the one that the nodes' own cluster.join uses (dns:NAME).
  - job_name: blockring-by-name
    dns_sd_configs:
      - names:
          - nodes.blockring.example.com
        type: A
        port: 7073
    relabel_configs:
      - target_label: job
        replacement: blockring
      - target_label: cluster
        replacement: blockring
