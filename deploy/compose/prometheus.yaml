global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: odradek
    static_configs:
      - targets: ["odradek-1:9308", "odradek-2:9308", "odradek-3:9308"]
  # The alerts treat each job that starts with "odradek" as a cluster of nodes.
  - job_name: registry
    static_configs:
      - targets: ["registry:8081"]
