# A complete Prometheus configuration for RingKV. To use your own, copy the rule file and the job.
# Paths are relative to this file. See docs/operations/monitoring.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # The rules and the dashboard expect this job name, and a "cluster" label on every target.
  - job_name: ringkv
    file_sd_configs:
      # One file for each cluster: ringkv-deploy targets targets/NAME.json
      - files: [targets/*.json]
