# A Prometheus for the three servers of `ensemble up`. docs/operate/monitoring.md explains it.
#
#   prometheus --config.file=manifests/monitoring/prometheus.yml
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # The alerts and the dashboard rely on these job names.
  - job_name: ensemble
    static_configs:
      # One entry for each ensemble, with the metrics ports of all its servers.
      - targets: ["127.0.0.1:7000", "127.0.0.1:7001", "127.0.0.1:7002"]
        labels:
          # Identifies this ensemble.
          ensemble: quickstart
          # Optional: the connection string, for the commands in notifications.
          servers: 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183

  # For `ensemble backup archive --health-port 8090`:
  # - job_name: ensemble-archiver
  #   static_configs:
  #     - targets: ["127.0.0.1:8090"]
  #       labels: { ensemble: quickstart }
