# Alert rules for RingKV. After a change, run: promtool test rules alerts.test.yml
# A runbook is a path in the source repository.
groups:
  - name: ringkv-availability
    rules:
      - alert: RingKVNodeNotScraped
        expr: up{job="ringkv"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Prometheus cannot scrape {{ $labels.instance }}.'
          runbook: docs/operations/monitoring.md#ringkvnodenotscraped

      - alert: RingKVClusterNotScraped
        expr: max by (cluster) (up{job="ringkv"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'No node of {{ $labels.cluster }} responds to Prometheus.'
          runbook: docs/operations/monitoring.md#ringkvclusternotscraped

      # "up" exists only for discovered targets, so the rules above cannot see missing ones.
      - alert: RingKVNoTargets
        expr: absent(up{job="ringkv"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'Prometheus has no RingKV targets.'
          runbook: docs/operations/monitoring.md#ringkvnotargets

      - alert: RingKVClusterTargetsMissing
        expr: |
          group by (cluster) (last_over_time(up{job="ringkv"}[1d]))
          unless on (cluster) up{job="ringkv"}
          and on () up{job="ringkv"}
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'Prometheus has lost all targets of {{ $labels.cluster }}.'
          runbook: docs/operations/monitoring.md#ringkvclustertargetsmissing

      # The cluster has already waited for nodeDownAfter.
      - alert: RingKVNodeDown
        expr: max by (cluster) (ringkv_cluster_nodes{state="down"}) > 0
        labels: { severity: critical }
        annotations:
          summary: 'Nodes of {{ $labels.cluster }} that are down: {{ $value }}.'
          runbook: docs/operations/monitoring.md#ringkvnodedown

      - alert: RingKVNodeNotReady
        expr: ringkv_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} runs but is not ready.'
          runbook: docs/operations/monitoring.md#ringkvnodenotready

      - alert: RingKVNodeRestarting
        expr: changes(process_start_time_seconds{job="ringkv"}[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has restarted {{ $value }} times in 30 minutes.'
          runbook: docs/operations/monitoring.md#ringkvnoderestarting

      # The median ignores a single node that is starting or cut off.
      - alert: RingKVShardsWithoutLeader
        expr: quantile by (cluster) (0.5, ringkv_map_shards_without_leader) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Shards of {{ $labels.cluster }} have no leader.'
          runbook: docs/operations/monitoring.md#ringkvshardswithoutleader

      # During a long rolling restart, some node is always away.
      - alert: RingKVShardsUnderReplicated
        expr: |
          max by (cluster) (ringkv_map_shards_under_replicated) > 0
          unless max by (cluster) (changes(process_start_time_seconds{job="ringkv"}[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Under-replicated shards in {{ $labels.cluster }}: {{ $value }}.'
          runbook: docs/operations/monitoring.md#ringkvshardsunderreplicated

      - alert: RingKVTaskBlocked
        expr: max by (cluster) (ringkv_tasks{state="blocked"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A task of {{ $labels.cluster }} cannot proceed.'
          runbook: docs/operations/monitoring.md#ringkvtaskblocked

  - name: ringkv-requests
    rules:
      # Under light load, even a single failure would exceed 1%. Idle clients send "begin" as a probe.
      - alert: RingKVRequestsFailing
        expr: |
          sum by (cluster) (rate(ringkv_request_failures_total[2m]))
          / sum by (cluster) (rate(ringkv_requests_total{kind!="begin"}[2m])) > 0.01
          and sum by (cluster) (increase(ringkv_request_failures_total[2m])) > 10
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.cluster }} fails {{ $value | humanizePercentage }} of requests.'
          runbook: docs/operations/monitoring.md#ringkvrequestsfailing

      - alert: RingKVRequestsSlow
        expr: |
          histogram_quantile(0.99, sum by (cluster, le) (rate(ringkv_request_duration_seconds_bucket{kind=~"get|put"}[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The p99 latency of gets and puts in {{ $labels.cluster }} is {{ $value | humanizeDuration }}.'
          runbook: docs/operations/monitoring.md#ringkvrequestsslow

      - alert: RingKVOverloaded
        expr: rate(ringkv_overload_rejections_total[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} rejects requests with OVERLOADED.'
          runbook: docs/operations/monitoring.md#ringkvoverloaded

      # One failure causes one burst of elections, which leaves the window before the alert fires.
      - alert: RingKVFrequentElections
        expr: sum by (cluster) (increase(ringkv_elections_total{cause="timeout"}[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Shards of {{ $labels.cluster }} keep losing their leaders.'
          runbook: docs/operations/monitoring.md#ringkvfrequentelections

      - alert: RingKVWatchStalled
        expr: ringkv_watch_lag_seconds > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A client of {{ $labels.instance }} does not read its watch.'
          runbook: docs/operations/monitoring.md#ringkvwatchstalled

  - name: ringkv-resources
    rules:
      - alert: RingKVDiskAlmostFull
        expr: |
          ringkv_disk_free_bytes / ringkv_disk_size_bytes < 0.1
          or (
            ringkv_disk_free_bytes / ringkv_disk_size_bytes
            and ringkv_disk_free_bytes < 1.5 * ringkv_disk_reserve_bytes
          )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} free.'
          runbook: docs/operations/monitoring.md#ringkvdiskalmostfull

      - alert: RingKVDiskFillingUp
        expr: |
          predict_linear(ringkv_disk_free_bytes[30m], 2 * 3600) < 0
          and ringkv_disk_free_bytes / ringkv_disk_size_bytes < 0.4
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.instance }} will be full within two hours.'
          runbook: docs/operations/monitoring.md#ringkvdiskfillingup

      - alert: RingKVGarbageCollectionBehind
        expr: ringkv_gc_lag_seconds > 300
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Garbage collection on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind.'
          runbook: docs/operations/monitoring.md#ringkvgarbagecollectionbehind

      - alert: RingKVDiskSlow
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, le) (rate(ringkv_log_sync_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The p99 latency of log writes on {{ $labels.instance }} is {{ $value | humanizeDuration }}.'
          runbook: docs/operations/monitoring.md#ringkvdiskslow

      - alert: RingKVMemoryOverLimit
        expr: ringkv_memory_bytes > ringkv_memory_limit_bytes
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses more memory than its limit.'
          runbook: docs/operations/monitoring.md#ringkvmemoryoverlimit

      - alert: RingKVEventLoopSlow
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, le) (rate(ringkv_event_loop_late_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The p99 event-loop delay of {{ $labels.instance }} is {{ $value | humanizeDuration }}.'
          runbook: docs/operations/monitoring.md#ringkveventloopslow

      # Half of the default clockMaxAheadMs.
      - alert: RingKVClockOffset
        expr: abs(ringkv_clock_offset_seconds) > 0.25
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}.'
          runbook: docs/operations/monitoring.md#ringkvclockoffset

  - name: ringkv-backups
    rules:
      # The age is 0 in a cluster without backups.
      - record: cluster:ringkv_backup_age_seconds:max
        expr: max by (cluster) (ringkv_backup_age_seconds) > 0

      # A backup that was under two minutes old for a tenth of the time counts as continuous.
      - alert: RingKVBackupStale
        expr: |
          cluster:ringkv_backup_age_seconds:max > 26 * 3600
          or (
            cluster:ringkv_backup_age_seconds:max > 15 * 60
            and quantile_over_time(0.1, cluster:ringkv_backup_age_seconds:max[2d]) < 120
          )
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The latest backup of {{ $labels.cluster }} is {{ $value | humanizeDuration }} old.'
          runbook: docs/operations/monitoring.md#ringkvbackupstale

      # No waiting period: a new snapshot may soon end the condition, but not its cause.
      - alert: RingKVBackupBroken
        expr: max by (cluster) (max_over_time(ringkv_backups_broken[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: 'A backup of {{ $labels.cluster }} could not restore current data in the last 10 min.'
          runbook: docs/operations/monitoring.md#ringkvbackupbroken

      - alert: RingKVProtectedTimestampAging
        expr: max by (cluster) (ringkv_backup_protection_age_ratio) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A protected timestamp of {{ $labels.cluster }} is at {{ $value | humanizePercentage }} of its maximum age.'
          runbook: docs/operations/monitoring.md#ringkvprotectedtimestampaging

  - name: ringkv-security
    rules:
      # Lower the threshold if your certificates are short-lived.
      - alert: RingKVCertificateExpiring
        expr: ringkv_certificate_left_seconds < 14 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A certificate of {{ $labels.instance }} ({{ $labels.certificate }}) expires in {{ $value | humanizeDuration }}.'
          runbook: docs/operations/monitoring.md#ringkvcertificateexpiring

      - alert: RingKVLoginsFailing
        expr: sum by (cluster) (rate(ringkv_login_failures_total[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Password logins to {{ $labels.cluster }} keep failing.'
          runbook: docs/operations/monitoring.md#ringkvloginsfailing

      - alert: RingKVAuditEntriesDropped
        expr: increase(ringkv_audit_dropped_lines_total[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot write its audit log.'
          runbook: docs/operations/monitoring.md#ringkvauditentriesdropped
