# Unit tests of alerts.yml: promtool test rules alerts.test.yml
# Each check lists all alerts that fire at its time, so it also shows that no other rule does.
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: a node that is away for a minute raises nothing, and one that stays away does
    interval: 1m
    input_series:
      - series: up{job="ringkv", cluster="c", instance="a"}
        values: 1 0 1 1 0x10
      - series: up{job="ringkv", cluster="c", instance="b"}
        values: 1x14
    promql_expr_test:
      - expr: &firing count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="RingKVNodeNotScraped", cluster="c"}', value: 1 }]

  - name: no node responds
    interval: 1m
    input_series:
      - series: up{job="ringkv", cluster="c", instance="a"}
        values: 1 0x5
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="RingKVClusterNotScraped", cluster="c"}', value: 1 }]

  - name: there are no targets at first, and later they vanish
    interval: 1m
    input_series:
      - series: up{job="ringkv", cluster="c", instance="a"}
        values: _x5 1x4 stale
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: [{ labels: '{alertname="RingKVNoTargets"}', value: 1 }]
      - expr: *firing
        eval_time: 11m
        exp_samples: []
      - expr: *firing
        eval_time: 13m
        exp_samples: [{ labels: '{alertname="RingKVNoTargets"}', value: 1 }]

  - name: a removed node raises nothing, and a cluster that loses all targets does
    interval: 1m
    input_series:
      - &scraped
        series: up{job="ringkv", cluster="c", instance="a"}
        values: 1x90
      - series: up{job="ringkv", cluster="c", instance="b"}
        values: 1 stale
      - series: up{job="ringkv", cluster="d", instance="e"}
        values: 1x5 stale
    promql_expr_test:
      - expr: *firing
        eval_time: 7m
        exp_samples: []
      - expr: *firing
        eval_time: 60m
        exp_samples:
          [{ labels: '{alertname="RingKVClusterTargetsMissing", cluster="d"}', value: 1 }]

  - name: a suspect node raises nothing, and one that is down does at once
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_cluster_nodes{cluster="c", instance="a", state="suspect"}
        values: 1x4 0
      - series: ringkv_cluster_nodes{cluster="c", instance="a", state="down"}
        values: 0x4 1
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="RingKVNodeDown", cluster="c"}', value: 1 }]

  - name: a node stays unready
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_ready{cluster="c", instance="a"}
        values: 0x10
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="RingKVNodeNotReady", cluster="c"}', value: 1 }]

  - name: three restarts raise nothing, and a fourth does
    interval: 1m
    input_series:
      - *scraped
      - series: process_start_time_seconds{job="ringkv", cluster="c", instance="a"}
        values: 1 2 3 4 4 4 5
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="RingKVNodeRestarting", cluster="c"}', value: 1 }]

  - name: shards without a leader count only if most nodes see them
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_map_shards_without_leader{cluster="c", instance="a"}
        values: 8x10
      - series: ringkv_map_shards_without_leader{cluster="c", instance="b"}
        values: 0x4 2x5
      - series: ringkv_map_shards_without_leader{cluster="c", instance="c"}
        values: 0x10
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="RingKVShardsWithoutLeader", cluster="c"}', value: 1 }]

  - name: under-replication counts only once a rolling restart has ended
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_map_shards_under_replicated{cluster="c", instance="a"}
        values: 4x50
      - series: process_start_time_seconds{job="ringkv", cluster="c", instance="a"}
        values: 1x3 2x47
      - series: process_start_time_seconds{job="ringkv", cluster="c", instance="b"}
        values: 1x6 2x44
      - series: process_start_time_seconds{job="ringkv", cluster="c", instance="c"}
        values: 1x9 2x41
      - series: process_start_time_seconds{job="ringkv", cluster="c", instance="d"}
        values: 1x12 2x38
      - series: process_start_time_seconds{job="ringkv", cluster="c", instance="e"}
        values: 1x15 2x35
      - series: process_start_time_seconds{job="ringkv", cluster="c", instance="f"}
        values: 1x18 2x32
      - series: process_start_time_seconds{job="ringkv", cluster="c", instance="g"}
        values: 1x21 2x29
    promql_expr_test:
      - expr: *firing
        eval_time: 25m
        exp_samples: []
      - expr: *firing
        eval_time: 45m
        exp_samples:
          [{ labels: '{alertname="RingKVShardsUnderReplicated", cluster="c"}', value: 1 }]

  - name: a running task raises nothing, and a blocked one does
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_tasks{cluster="c", instance="a", state="running"}
        values: 1x40
      - series: ringkv_tasks{cluster="c", instance="a", state="blocked"}
        values: 0x19 1x20
    promql_expr_test:
      - expr: *firing
        eval_time: 30m
        exp_samples: []
      - expr: *firing
        eval_time: 36m
        exp_samples: [{ labels: '{alertname="RingKVTaskBlocked", cluster="c"}', value: 1 }]

  - name: conflicts raise nothing, and failures do
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_requests_total{cluster="c", instance="a", code="CONFLICT"}
        values: 0+100x30
      - series: ringkv_requests_total{cluster="c", instance="a", code="OK"}
        values: 0+100x30
      - series: ringkv_request_failures_total{cluster="c", instance="a"}
        values: 0x15 10+10x14
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples: []
      - expr: *firing
        eval_time: 25m
        exp_samples: [{ labels: '{alertname="RingKVRequestsFailing", cluster="c"}', value: 1 }]

  - name: a few failures under light load raise nothing
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_requests_total{cluster="c", instance="a", code="OK"}
        values: 0+20x10
      - series: ringkv_request_failures_total{cluster="c", instance="a"}
        values: 0+2x10
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []

  - name: slow scans raise nothing, and slow puts do
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_request_duration_seconds_bucket{cluster="c", instance="a", le="0.01", kind="scan"}
        values: 0x40
      - series: ringkv_request_duration_seconds_bucket{cluster="c", instance="a", le="1", kind="scan"}
        values: 0+60x40
      - series: ringkv_request_duration_seconds_bucket{cluster="c", instance="a", le="+Inf", kind="scan"}
        values: 0+60x40
      - series: ringkv_request_duration_seconds_bucket{cluster="c", instance="a", le="0.01", kind="put"}
        values: 0+60x20 1200x19
      - series: ringkv_request_duration_seconds_bucket{cluster="c", instance="a", le="1", kind="put"}
        values: 0+60x40
      - series: ringkv_request_duration_seconds_bucket{cluster="c", instance="a", le="+Inf", kind="put"}
        values: 0+60x40
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: []
      - expr: *firing
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="RingKVRequestsSlow", cluster="c"}', value: 1 }]

  - name: a burst of rejections raises nothing, and lasting overload does
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_overload_rejections_total{cluster="c", instance="a"}
        values: 0 500x9 510+10x10
    promql_expr_test:
      - expr: *firing
        eval_time: 7m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples: [{ labels: '{alertname="RingKVOverloaded", cluster="c"}', value: 1 }]

  - name: transfers and one failover raise nothing, and repeated timeouts do
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_elections_total{cluster="c", instance="a", cause="transfer"}
        values: 0+50x50
      - series: ringkv_elections_total{cluster="c", instance="a", cause="timeout"}
        values: 0 1000x24 1001+1x24
    promql_expr_test:
      - expr: *firing
        eval_time: 17m
        exp_samples: []
      - expr: *firing
        eval_time: 45m
        exp_samples: [{ labels: '{alertname="RingKVFrequentElections", cluster="c"}', value: 1 }]

  - name: a watcher that pauses raises nothing, and one that stops reading does
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_watch_lag_seconds{cluster="c", instance="a"}
        values: 30 90 150 0x6 30+60x10
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 17m
        exp_samples: [{ labels: '{alertname="RingKVWatchStalled", cluster="c"}', value: 1 }]

  - name: a backlog of garbage that is worked off raises nothing, and one that stays does
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_gc_lag_seconds{cluster="c", instance="a"}
        values: 6000-600x10 2x4 60+60x25
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 30m
        exp_samples: []
      - expr: *firing
        eval_time: 37m
        exp_samples:
          [{ labels: '{alertname="RingKVGarbageCollectionBehind", cluster="c"}', value: 1 }]

  - name: free space falls below a tenth
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_disk_free_bytes{cluster="c", instance="a"}
        values: 101x40 99x10
      - series: ringkv_disk_size_bytes{cluster="c", instance="a"}
        values: 1000x51
    promql_expr_test:
      - expr: *firing
        eval_time: 40m
        exp_samples: []
      - expr: *firing
        eval_time: 47m
        exp_samples: [{ labels: '{alertname="RingKVDiskAlmostFull", cluster="c"}', value: 1 }]

  - name: free space nears a reserve that is more than a tenth
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_disk_free_bytes{cluster="c", instance="a"}
        values: 270x51
      - series: ringkv_disk_size_bytes{cluster="c", instance="a"}
        values: 1000x51
      - series: ringkv_disk_reserve_bytes{cluster="c", instance="a"}
        values: 179x40 181x10
    promql_expr_test:
      - expr: *firing
        eval_time: 40m
        exp_samples: []
      - expr: *firing
        eval_time: 47m
        exp_samples: [{ labels: '{alertname="RingKVDiskAlmostFull", cluster="c"}', value: 1 }]

  - name: a disk that fills quickly counts once it is more than 60% full
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_disk_free_bytes{cluster="c", instance="a"}
        values: 900-10x70
      - series: ringkv_disk_size_bytes{cluster="c", instance="a"}
        values: 1000x70
    promql_expr_test:
      - expr: *firing
        eval_time: 45m
        exp_samples: []
      - expr: *firing
        eval_time: 65m
        exp_samples: [{ labels: '{alertname="RingKVDiskFillingUp", cluster="c"}', value: 1 }]

  - name: log writes become slow
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_log_sync_seconds_bucket{cluster="c", instance="a", le="0.01"}
        values: 0+60x20 1200x19
      - series: ringkv_log_sync_seconds_bucket{cluster="c", instance="a", le="1"}
        values: 0+60x40
      - series: ringkv_log_sync_seconds_bucket{cluster="c", instance="a", le="+Inf"}
        values: 0+60x40
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: []
      - expr: *firing
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="RingKVDiskSlow", cluster="c"}', value: 1 }]

  - name: memory stays above the limit
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_memory_bytes{cluster="c", instance="a"}
        values: 99x19 101x20
      - series: ringkv_memory_limit_bytes{cluster="c", instance="a"}
        values: 100x40
    promql_expr_test:
      - expr: *firing
        eval_time: 30m
        exp_samples: []
      - expr: *firing
        eval_time: 36m
        exp_samples: [{ labels: '{alertname="RingKVMemoryOverLimit", cluster="c"}', value: 1 }]

  - name: the event loop becomes slow
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_event_loop_late_seconds_bucket{cluster="c", instance="a", le="0.01"}
        values: 0+60x20 1200x19
      - series: ringkv_event_loop_late_seconds_bucket{cluster="c", instance="a", le="1"}
        values: 0+60x40
      - series: ringkv_event_loop_late_seconds_bucket{cluster="c", instance="a", le="+Inf"}
        values: 0+60x40
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: []
      - expr: *firing
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="RingKVEventLoopSlow", cluster="c"}', value: 1 }]

  - name: a clock falls behind
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_clock_offset_seconds{cluster="c", instance="a"}
        values: 0.1x4 -2x5
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 8m
        exp_samples: [{ labels: '{alertname="RingKVClockOffset", cluster="c"}', value: 1 }]

  - name: a cluster without backups raises nothing, nor does its first snapshot
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_backup_age_seconds{cluster="c", instance="a"}
        values: 0x20 60+60x40
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: []
      - expr: *firing
        eval_time: 60m
        exp_samples: []

  - name: a continuous backup stops
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_backup_age_seconds{cluster="c", instance="a"}
        values: 10x60 70+60x30
    promql_expr_test:
      - expr: *firing
        eval_time: 70m
        exp_samples: []
      - expr: *firing
        eval_time: 85m
        exp_samples: [{ labels: '{alertname="RingKVBackupStale", cluster="c"}', value: 1 }]

  - name: a nightly backup is missed
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_backup_age_seconds{cluster="c", instance="a"}
        values: 90000+60x70
    promql_expr_test:
      - expr: *firing
        eval_time: 55m
        exp_samples: []
      - expr: *firing
        eval_time: 70m
        exp_samples: [{ labels: '{alertname="RingKVBackupStale", cluster="c"}', value: 1 }]

  - name: a backup is broken for two minutes
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_backups_broken{cluster="c", instance="a"}
        values: 0x4 1 1 0x15
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="RingKVBackupBroken", cluster="c"}', value: 1 }]
      - expr: *firing
        eval_time: 18m
        exp_samples: []

  - name: a protected timestamp passes half of its maximum age
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_backup_protection_age_ratio{cluster="c", instance="a"}
        values: 0.4x9 0.6x10
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 16m
        exp_samples:
          [{ labels: '{alertname="RingKVProtectedTimestampAging", cluster="c"}', value: 1 }]

  - name: a certificate has less than two weeks left
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_certificate_left_seconds{cluster="c", instance="a", certificate="node"}
        values: 1210200-60x20
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 18m
        exp_samples: [{ labels: '{alertname="RingKVCertificateExpiring", cluster="c"}', value: 1 }]

  - name: a mistyped password raises nothing, and guessing does
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_login_failures_total{cluster="c", instance="a"}
        values: 0 3x14 30+30x20
    promql_expr_test:
      - expr: *firing
        eval_time: 12m
        exp_samples: []
      - expr: *firing
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="RingKVLoginsFailing", cluster="c"}', value: 1 }]

  - name: an audit entry is dropped
    interval: 1m
    input_series:
      - *scraped
      - series: ringkv_audit_dropped_lines_total{cluster="c", instance="a"}
        values: 0x4 1
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="RingKVAuditEntriesDropped", cluster="c"}', value: 1 }]
