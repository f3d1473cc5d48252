# Unit tests of alerts.yaml: of every alert, series at which it fires, and series at which
# it does not: those of a node that is well, and such as are nearly at fault.
#
#   promtool test rules alerts_test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 30s
tests:
  - name: all is well
    interval: 1m
    input_series:
      - {series: 'up{job="grapevine", instance="n1"}', values: '1x60'}
      - {series: 'grapevine_ring_members{alive="false", instance="n1"}', values: '0x60'}
      - {series: 'grapevine_ready{instance="n1"}', values: '1x60'}
      - {series: 'grapevine_partitions{state="under_replicated", instance="n1"}', values: '0x60'}
      - {series: 'grapevine_blocks_missing{instance="n1"}', values: '0x60'}
      - {series: 'grapevine_partitions{state="hinted", instance="n1"}', values: '0x60'}
      - {series: 'grapevine_partitions{state="held_back", instance="n1"}', values: '0x60'}
      - {series: 'grapevine_partitions{state="owned", instance="n1"}', values: '256x60'}
      - {series: 'grapevine_partitions{state="caught_up", instance="n1"}', values: '256x60'}
      - {series: 'grapevine_replica_log_entries{instance="n1"}', values: '0+2000x60'}
      - {series: 'grapevine_replica_unacknowledged_bytes{instance="n1"}', values: '1048576x60'}
      - {series: 'grapevine_fanout_pending_changes{instance="n1"}', values: '900x60'}
      - {series: 'grapevine_search_lag_changes{instance="n1"}', values: '9000x60'}
      - {series: 'grapevine_engine_free_bytes{instance="n1"}', values: '53687091200x60'}
      - {series: 'grapevine_engine_read_only{instance="n1"}', values: '0x60'}
      - {series: 'grapevine_engine_sync_seconds_bucket{le="0.1", instance="n1"}', values: '0+1000x60'}
      - {series: 'grapevine_engine_sync_seconds_bucket{le="+Inf", instance="n1"}', values: '0+1001x60'}
      - {series: 'grapevine_replica_clock_ahead_total{instance="n1"}', values: '3x60'}
      - {series: 'grapevine_http_request_duration_seconds_count{class="2xx", instance="n1"}', values: '0+6000x60'}
      - {series: 'grapevine_http_request_duration_seconds_count{class="5xx", instance="n1"}', values: '0+6x60'}
      - {series: 'grapevine_http_request_duration_seconds_bucket{le="1", instance="n1"}', values: '0+5990x60'}
      - {series: 'grapevine_http_request_duration_seconds_bucket{le="+Inf", instance="n1"}', values: '0+6006x60'}
      - {series: 'grapevine_gossip_dropped_total{where="outbound", instance="n1"}', values: '0+10x60'}
      - {series: 'grapevine_tls_certificate_expiry_timestamp_seconds{instance="n1"}', values: '5184000x60'}
      - {series: 'grapevine_tls_reload_failures_total{instance="n1"}', values: '2x60'}
      - {series: 'grapevine_http_requests_shed_total{reason="overloaded", instance="n1"}', values: '0+6x60'}
      - {series: 'grapevine_head_room_ratio{resource="cpu", instance="n1"}', values: '0.4x60'}
      - {series: 'grapevine_head_room_ratio{resource="requests", instance="n1"}', values: '0.9x60'}
      - {series: 'grapevine_head_room_ratio{resource="disk", instance="n1"}', values: '0.7x60'}
      - {series: 'grapevine_webhooks_attempts_total{outcome="accepted", instance="n1"}', values: '0+600x60'}
      - {series: 'grapevine_webhooks_attempts_total{outcome="unreachable", instance="n1"}', values: '0+60x60'}
      - {series: 'grapevine_jobs_oldest_due_seconds{job="grapevine", instance="n1"}', values: '0+10x60'}
      - {series: 'grapevine_backup_last_success_timestamp_seconds{instance="n1"}', values: '0x60'}
      - {series: 'grapevine_backup_interval_seconds{instance="n1"}', values: '3600x60'}
    alert_rule_test:
      - {eval_time: 50m, alertname: GrapevineBackupOverdue}
      - {eval_time: 50m, alertname: GrapevineNodeDown}
      - {eval_time: 50m, alertname: GrapevineNodeNotReady}
      - {eval_time: 50m, alertname: GrapevineCopiesMissing}
      - {eval_time: 50m, alertname: GrapevineFilesMissing}
      - {eval_time: 50m, alertname: GrapevineHints}
      - {eval_time: 50m, alertname: GrapevineStabilityStuck}
      - {eval_time: 50m, alertname: GrapevineCatchingUp}
      - {eval_time: 50m, alertname: GrapevineReplicationLag}
      - {eval_time: 50m, alertname: GrapevineFanoutLag}
      - {eval_time: 50m, alertname: GrapevineSearchLag}
      - {eval_time: 50m, alertname: GrapevineDiskNearlyFull}
      - {eval_time: 50m, alertname: GrapevineReadOnly}
      - {eval_time: 50m, alertname: GrapevineDiskSlow}
      - {eval_time: 50m, alertname: GrapevineClockSkew}
      - {eval_time: 50m, alertname: GrapevineErrors}
      - {eval_time: 50m, alertname: GrapevineSlow}
      - {eval_time: 50m, alertname: GrapevineOverloaded}
      - {eval_time: 50m, alertname: GrapevineLittleHeadRoom}
      - {eval_time: 50m, alertname: GrapevineWebhooksUnreachable}
      - {eval_time: 50m, alertname: GrapevineJobsWait}
      - {eval_time: 50m, alertname: GrapevineGossipLost}
      - {eval_time: 50m, alertname: GrapevineCertificateEnds}
      - {eval_time: 50m, alertname: GrapevineCertificateRefused}
  - name: a scrape that fails for a minute is a node down, a single one is not
    interval: 30s
    input_series:
      - series: 'up{job="grapevine",instance="a:7400"}'
        values: '1 0x9'
      - series: 'up{job="grapevine",instance="b:7400"}'
        values: '1 0 1x8'
    alert_rule_test:
      - alertname: GrapevineNodeDown
        eval_time: 1m
      - alertname: GrapevineNodeDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: "warning", job: "grapevine", instance: "a:7400"}
            exp_annotations:
              summary: "A node is down, as seen by a:7400"
              do: "`grapevine status` names it. Start it or fix the network to it. If it will never return, run `grapevine forget NODE --secret-file FILE`. If all nodes run, the secret may have been rotated: give Prometheus the token from `grapevine token --monitor --secret-file FILE`."
  - name: a member that another holds for dead is a node down
    interval: 30s
    input_series:
      - series: 'up{job="grapevine",instance="a:7400"}'
        values: '1x10'
      - series: 'grapevine_ring_members{instance="a:7400",alive="true"}'
        values: '2x10'
      - series: 'grapevine_ring_members{instance="a:7400",alive="false"}'
        values: '0x1 1x8'
    alert_rule_test:
      - alertname: GrapevineNodeDown
        eval_time: 1m30s
      - alertname: GrapevineNodeDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "A node is down, as seen by a:7400"
              do: "`grapevine status` names it. Start it or fix the network to it. If it will never return, run `grapevine forget NODE --secret-file FILE`. If all nodes run, the secret may have been rotated: give Prometheus the token from `grapevine token --monitor --secret-file FILE`."
  - name: a node that has left is not down, though it is still scraped, and one that cannot be scraped is
    interval: 30s
    input_series:
      - {series: 'up{job="grapevine",instance="a:7400"}', values: '1x40'}
      - {series: 'up{job="grapevine",instance="b:7400"}', values: '1x19 0x20'}
      - {series: 'up{job="grapevine",instance="c:7400"}', values: '0x40'}
      - {series: 'grapevine_ring_members{job="grapevine",instance="a:7400",alive="true"}', values: '2x40'}
      - {series: 'grapevine_ring_members{job="grapevine",instance="a:7400",alive="false"}', values: '0x40'}
    alert_rule_test:
      - alertname: GrapevineNodeDown
        eval_time: 5m
      - alertname: GrapevineNodeDown
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: "warning", job: "grapevine", instance: "b:7400"}
            exp_annotations:
              summary: "A node is down, as seen by b:7400"
              do: "`grapevine status` names it. Start it or fix the network to it. If it will never return, run `grapevine forget NODE --secret-file FILE`. If all nodes run, the secret may have been rotated: give Prometheus the token from `grapevine token --monitor --secret-file FILE`."
          - exp_labels: {severity: "warning", job: "grapevine", instance: "c:7400"}
            exp_annotations:
              summary: "A node is down, as seen by c:7400"
              do: "`grapevine status` names it. Start it or fix the network to it. If it will never return, run `grapevine forget NODE --secret-file FILE`. If all nodes run, the secret may have been rotated: give Prometheus the token from `grapevine token --monitor --secret-file FILE`."
  - name: a node that starts for a minute is not one that does not serve
    interval: 30s
    input_series:
      - series: 'grapevine_ready{instance="a:7400"}'
        values: '0x10'
      - series: 'grapevine_ready{instance="b:7400"}'
        values: '0x1 1x8'
    alert_rule_test:
      - alertname: GrapevineNodeNotReady
        eval_time: 1m30s
      - alertname: GrapevineNodeNotReady
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: "critical", instance: "a:7400"}
            exp_annotations:
              summary: "a:7400 is running but not ready"
              do: "`grapevine status` says what it is waiting for, as GET /readyz does."
  - name: partitions that lack an owner may do so for the time of a restart
    interval: 30s
    input_series:
      - series: 'grapevine_partitions{instance="a:7400",state="under_replicated"}'
        values: '12x30'
      - series: 'grapevine_partitions{instance="b:7400",state="under_replicated"}'
        values: '12x5 0x24'
    alert_rule_test:
      - alertname: GrapevineCopiesMissing
        eval_time: 9m
      - alertname: GrapevineCopiesMissing
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: "critical", instance: "a:7400", state: "under_replicated"}
            exp_annotations:
              summary: "12 partitions of a:7400 have an owner that is down"
              do: "`grapevine status` names the owner. Bring it back, or `grapevine forget NODE --secret-file FILE`, so that the others copy its share."
  - name: writes kept for owners out of reach are told soon, when they are not handed over
    interval: 30s
    input_series:
      - series: 'grapevine_partitions{instance="a:7400",state="hinted"}'
        values: '3x10'
      - series: 'grapevine_partitions{instance="b:7400",state="hinted"}'
        values: '3 0x9'
    alert_rule_test:
      - alertname: GrapevineHints
        eval_time: 1m30s
      - alertname: GrapevineHints
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: "critical", instance: "a:7400", state: "hinted"}
            exp_annotations:
              summary: "a:7400 holds hints for unreachable owners of 3 partitions"
              do: "`grapevine rtt --secret-file FILE` shows the links that are cut. Fix them, and the hints are delivered automatically. Beyond 256 MiB of hints, writes are rejected."
  - name: blocks that are missing while a node catches up are not lost
    interval: 1m
    input_series:
      - {series: 'grapevine_blocks_missing{instance="a:7400"}', values: '7x10 0x10'}
      - {series: 'grapevine_blocks_missing{instance="b:7400"}', values: '3x20'}
    alert_rule_test:
      - alertname: GrapevineFilesMissing
        eval_time: 10m
      - alertname: GrapevineFilesMissing
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: "critical", instance: "b:7400"}
            exp_annotations:
              summary: "b:7400 is missing 3 file blocks"
              do: "`grapevine status` names the nodes. Start those that are down, and free space where disks are full. If all nodes are up, restore the files from a backup."
  - name: a log that grows for want of a word is stuck, one that is held back and stays or grows for its load is not
    interval: 30s
    input_series:
      - series: 'grapevine_partitions{instance="a:7400",state="held_back"}'
        values: '256x80'
      - series: 'grapevine_replica_log_entries{instance="a:7400"}'
        values: '0+1000x80'
      - series: 'grapevine_partitions{instance="b:7400",state="held_back"}'
        values: '256x80'
      - series: 'grapevine_replica_log_entries{instance="b:7400"}'
        values: '9000x80'
      - series: 'grapevine_partitions{instance="c:7400",state="held_back"}'
        values: '0x80'
      - series: 'grapevine_replica_log_entries{instance="c:7400"}'
        values: '0+1000x80'
    alert_rule_test:
      - alertname: GrapevineStabilityStuck
        eval_time: 10m
      - alertname: GrapevineStabilityStuck
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400", state: "held_back"}
            exp_annotations:
              summary: "The log of a:7400 is growing because a member has not confirmed its writes"
              do: "`grapevine status` names the member. Start it, or `grapevine forget NODE --secret-file FILE` if it will never return."
  - name: catching up is told when it does not end
    interval: 30s
    input_series:
      - series: 'grapevine_partitions{instance="a:7400",state="owned"}'
        values: '256x40'
      - series: 'grapevine_partitions{instance="a:7400",state="caught_up"}'
        values: '250x40'
      - series: 'grapevine_partitions{instance="b:7400",state="owned"}'
        values: '256x40'
      - series: 'grapevine_partitions{instance="b:7400",state="caught_up"}'
        values: '256x40'
    alert_rule_test:
      - alertname: GrapevineCatchingUp
        eval_time: 14m
      - alertname: GrapevineCatchingUp
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "a:7400 has been behind the other owners of 6 partitions for 15 minutes"
              do: "`grapevine rtt --secret-file FILE` shows its links to the owners, and `grapevine doctor` checks its disk. Check its log for errors."
  - name: owners that lag by over 32 MiB are told
    interval: 30s
    input_series:
      - series: 'grapevine_replica_unacknowledged_bytes{instance="a:7400"}'
        values: '67108864x10'
      - series: 'grapevine_replica_unacknowledged_bytes{instance="b:7400"}'
        values: '33554432x10'
    alert_rule_test:
      - alertname: GrapevineReplicationLag
        eval_time: 1m30s
      - alertname: GrapevineReplicationLag
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "Owners are behind the writes of a:7400 by 64MiB"
              do: "`grapevine rtt --secret-file FILE` and `grapevine doctor --secret-file FILE` show a slow link or disk."
  - name: consequences that wait in thousands are told, when they stay
    interval: 30s
    input_series:
      - series: 'grapevine_fanout_pending_changes{instance="a:7400"}'
        values: '20000x20'
      - series: 'grapevine_fanout_pending_changes{instance="b:7400"}'
        values: '20000x4 0x16'
    alert_rule_test:
      - alertname: GrapevineFanoutLag
        eval_time: 4m
      - alertname: GrapevineFanoutLag
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "Timelines and counters lag by 20000 changes on a:7400"
              do: "If `grapevine top` shows high CPU use, add a node; otherwise check the log for errors."
  - name: an index that stays behind is told
    interval: 30s
    input_series:
      - series: 'grapevine_search_lag_changes{instance="a:7400"}'
        values: '200000x40'
      - series: 'grapevine_search_lag_changes{instance="b:7400"}'
        values: '200000-10000x40'
    alert_rule_test:
      - alertname: GrapevineSearchLag
        eval_time: 14m
      - alertname: GrapevineSearchLag
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "The search index of a:7400 lags by 200000 changes"
              do: "It catches up automatically unless the disk is too slow (see `grapevine doctor`) or the index cannot be written (see its log)."
  - name: a disk is nearly full below 2 GiB
    interval: 30s
    input_series:
      - series: 'grapevine_engine_free_bytes{instance="a:7400"}'
        values: '1073741824x20'
      - series: 'grapevine_engine_free_bytes{instance="b:7400"}'
        values: '4294967296x20'
    alert_rule_test:
      - alertname: GrapevineDiskNearlyFull
        eval_time: 4m
      - alertname: GrapevineDiskNearlyFull
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "The disk of a:7400 has 1GiB left; below 256 MiB it rejects writes"
              do: "Enlarge the disk, or start the node with a smaller --weight; `grapevine ring plan --secret-file FILE` shows what would move."
  - name: a node that takes no writes is told at once
    interval: 30s
    input_series:
      - series: 'grapevine_engine_read_only{instance="a:7400"}'
        values: '0 1x4'
      - series: 'grapevine_engine_read_only{instance="b:7400"}'
        values: '0x5'
    alert_rule_test:
      - alertname: GrapevineReadOnly
        eval_time: 0m
      - alertname: GrapevineReadOnly
        eval_time: 30s
        exp_alerts:
          - exp_labels: {severity: "critical", instance: "a:7400"}
            exp_annotations:
              summary: "a:7400 is rejecting writes: its disk is full"
              do: "Enlarge the disk; the node recovers automatically, as `grapevine status` shows."
  - name: a disk is slow when one in a hundred syncs is, and a few are not that
    interval: 30s
    input_series:
      - series: 'grapevine_engine_sync_seconds_bucket{instance="a:7400",le="0.4096"}'
        values: '0+50x30'
      - series: 'grapevine_engine_sync_seconds_bucket{instance="a:7400",le="0.8192"}'
        values: '0+60x30'
      - series: 'grapevine_engine_sync_seconds_bucket{instance="a:7400",le="+Inf"}'
        values: '0+60x30'
      - series: 'grapevine_engine_sync_seconds_bucket{instance="b:7400",le="0.4096"}'
        values: '0+1000x30'
      - series: 'grapevine_engine_sync_seconds_bucket{instance="b:7400",le="0.8192"}'
        values: '0+1001x30'
      - series: 'grapevine_engine_sync_seconds_bucket{instance="b:7400",le="+Inf"}'
        values: '0+1001x30'
    alert_rule_test:
      - alertname: GrapevineDiskSlow
        eval_time: 4m
      - alertname: GrapevineDiskSlow
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "One in a hundred syncs of a:7400 takes over 794.6ms"
              do: "`grapevine doctor` compares it with the others. See what else uses the disk."
  - name: one write of the future is enough to tell of a clock
    interval: 30s
    input_series:
      - series: 'grapevine_replica_clock_ahead_total{instance="a:7400"}'
        values: '0x3 1x40'
      - series: 'grapevine_replica_clock_ahead_total{instance="b:7400"}'
        values: '7x40'
    alert_rule_test:
      - alertname: GrapevineClockSkew
        eval_time: 1m
      - alertname: GrapevineClockSkew
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "a:7400 receives writes with timestamps over a minute in the future"
              do: "`grapevine doctor --secret-file FILE` names the clock that is wrong. Fix its time synchronization."
      - alertname: GrapevineClockSkew
        eval_time: 15m
  - name: one in fifty that fails is told, what clients do wrong is not
    interval: 30s
    input_series:
      - series: 'grapevine_http_request_duration_seconds_count{instance="a:7400",route="/v1/posts",class="2xx"}'
        values: '0+980x30'
      - series: 'grapevine_http_request_duration_seconds_count{instance="a:7400",route="/v1/posts",class="5xx"}'
        values: '0+20x30'
      - series: 'grapevine_http_request_duration_seconds_count{instance="b:7400",route="/v1/posts",class="2xx"}'
        values: '0+500x30'
      - series: 'grapevine_http_request_duration_seconds_count{instance="b:7400",route="/v1/posts",class="4xx"}'
        values: '0+500x30'
      - series: 'grapevine_http_request_duration_seconds_count{instance="b:7400",route="/v1/posts",class="5xx"}'
        values: '0+2x30'
    alert_rule_test:
      - alertname: GrapevineErrors
        eval_time: 4m
      - alertname: GrapevineErrors
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: "critical", instance: "a:7400"}
            exp_annotations:
              summary: "Over 1 % of the requests to a:7400 fail"
              do: "`grapevine status` and `grapevine doctor` say what is wrong; search the log by request ID for details."
  - name: requests are slow when one in a hundred takes over a second
    interval: 30s
    input_series:
      - series: 'grapevine_http_request_duration_seconds_bucket{instance="a:7400",route="/v1/posts",class="2xx",le="1"}'
        values: '0+90x50'
      - series: 'grapevine_http_request_duration_seconds_bucket{instance="a:7400",route="/v1/posts",class="2xx",le="2.5"}'
        values: '0+100x50'
      - series: 'grapevine_http_request_duration_seconds_bucket{instance="a:7400",route="/v1/posts",class="2xx",le="+Inf"}'
        values: '0+100x50'
      - series: 'grapevine_http_request_duration_seconds_bucket{instance="b:7400",route="/v1/posts",class="2xx",le="1"}'
        values: '0+999x50'
      - series: 'grapevine_http_request_duration_seconds_bucket{instance="b:7400",route="/v1/posts",class="2xx",le="2.5"}'
        values: '0+1000x50'
      - series: 'grapevine_http_request_duration_seconds_bucket{instance="b:7400",route="/v1/posts",class="2xx",le="+Inf"}'
        values: '0+1000x50'
    alert_rule_test:
      - alertname: GrapevineSlow
        eval_time: 9m
      - alertname: GrapevineSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "One in a hundred requests to a:7400 takes over a second"
              do: "`grapevine top` and `grapevine doctor` show what is slow."
  - name: requests turned away by the second are overload, one in a while is not
    interval: 30s
    input_series:
      - series: 'grapevine_http_requests_shed_total{instance="a:7400",reason="overloaded"}'
        values: '0+60x30'
      - series: 'grapevine_http_requests_shed_total{instance="a:7400",reason="share"}'
        values: '0+30x30'
      - series: 'grapevine_http_requests_shed_total{instance="b:7400",reason="overloaded"}'
        values: '0+1x30'
    alert_rule_test:
      - alertname: GrapevineOverloaded
        eval_time: 4m
      - alertname: GrapevineOverloaded
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "a:7400 is shedding 3 requests per second"
              do: "If `grapevine top` shows all nodes busy, add one; if only this one, see why clients prefer it."
  - name: a node that has next to nothing left for long is told of, a peak is not
    interval: 30s
    input_series:
      - series: 'grapevine_head_room_ratio{instance="a:7400",resource="cpu"}'
        values: '0.05x60'
      - series: 'grapevine_head_room_ratio{instance="a:7400",resource="disk"}'
        values: '0.8x60'
      - series: 'grapevine_head_room_ratio{instance="b:7400",resource="cpu"}'
        values: '0.6x19 0x6 0.6x34'
    alert_rule_test:
      - alertname: GrapevineLittleHeadRoom
        eval_time: 4m
      - alertname: GrapevineLittleHeadRoom
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400", resource: "cpu"}
            exp_annotations:
              summary: "a:7400 has 5% of its cpu left"
              do: "`grapevine status` shows the load of all nodes. If all are nearly full, add one: `grapevine ring plan --add 100 --secret-file FILE` shows what it would take over; if only this one, start it with a smaller --weight."
  - name: a node that reaches no receiver has no way out, one among receivers of which some are gone does
    interval: 30s
    input_series:
      - series: 'grapevine_webhooks_attempts_total{instance="a:7400",outcome="accepted"}'
        values: '0x80'
      - series: 'grapevine_webhooks_attempts_total{instance="a:7400",outcome="unreachable"}'
        values: '0+30x80'
      - series: 'grapevine_webhooks_attempts_total{instance="b:7400",outcome="accepted"}'
        values: '0+30x80'
      - series: 'grapevine_webhooks_attempts_total{instance="b:7400",outcome="unreachable"}'
        values: '0+30x80'
      - series: 'grapevine_webhooks_attempts_total{instance="c:7400",outcome="accepted"}'
        values: '0x80'
      - series: 'grapevine_webhooks_attempts_total{instance="c:7400",outcome="unreachable"}'
        values: '0+1x80'
    alert_rule_test:
      - alertname: GrapevineWebhooksUnreachable
        eval_time: 14m
      - alertname: GrapevineWebhooksUnreachable
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "a:7400 cannot reach most webhook receivers"
              do: "Check its outbound network: DNS, firewall, proxy. `grapevine doctor --secret-file FILE` shows whether it reaches its peers. Deliveries are retried for 23 hours."
  - name: a job that nobody takes is told
    interval: 1m
    input_series:
      - series: 'grapevine_jobs_oldest_due_seconds{job="grapevine",instance="a:7400"}'
        values: '0+60x60'
      - series: 'grapevine_jobs_oldest_due_seconds{job="grapevine",instance="b:7400"}'
        values: '0x60'
    alert_rule_test:
      - alertname: GrapevineJobsWait
        eval_time: 20m
      - alertname: GrapevineJobsWait
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: "warning", job: "grapevine"}
            exp_annotations:
              summary: "A job has been due for 30m 0s, and no worker has taken it"
              do: "`grapevine jobs`, with the token of the account, shows which queue it is in. Start more workers for it, or see why they fail."
  - name: gossip that is lost all the time is told
    interval: 30s
    input_series:
      - series: 'grapevine_gossip_dropped_total{instance="a:7400",where="outbound"}'
        values: '0+90x60'
      - series: 'grapevine_gossip_dropped_total{instance="b:7400",where="outbound"}'
        values: '0x9 900x50'
    alert_rule_test:
      - alertname: GrapevineGossipLost
        eval_time: 9m
      - alertname: GrapevineGossipLost
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400", where: "outbound"}
            exp_annotations:
              summary: "a:7400 is dropping gossip messages (outbound); they are resent later"
              do: "`grapevine top` shows its CPU use, and `grapevine rtt --secret-file FILE` its links."
  - name: a certificate is told of a week before its end
    interval: 30s
    input_series:
      - series: 'grapevine_tls_certificate_expiry_timestamp_seconds{instance="a:7400"}'
        values: '518400x10'
      - series: 'grapevine_tls_certificate_expiry_timestamp_seconds{instance="b:7400"}'
        values: '8640000x10'
    alert_rule_test:
      - alertname: GrapevineCertificateEnds
        eval_time: 0m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "The certificate of a:7400 expires in 6d 0h 0m 0s"
              do: "`grapevine config print` shows the file names. Replace the files; the node reloads them without a restart."
  - name: an automatic certificate is reported an hour after it is due, however short its life
    interval: 1m
    input_series:
      - {series: 'grapevine_tls_certificate_expiry_timestamp_seconds{instance="late:7400"}', values: '173400x90'}
      - {series: 'grapevine_acme_renewal_timestamp_seconds{instance="late:7400"}', values: '600x90'}
      - {series: 'grapevine_tls_certificate_expiry_timestamp_seconds{instance="well:7400"}', values: '518400x90'}
      - {series: 'grapevine_acme_renewal_timestamp_seconds{instance="well:7400"}', values: '0x5 345600x85'}
    alert_rule_test:
      - {eval_time: 65m, alertname: GrapevineCertificateEnds}
      - {eval_time: 65m, alertname: GrapevineCertificateOverdue}
      - alertname: GrapevineCertificateOverdue
        eval_time: 75m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "late:7400"}
            exp_annotations:
              summary: "late:7400 has no certificate, or its renewal is overdue"
              do: "`grapevine doctor --secret-file FILE` shows the expiry, the authority's last error and the fix."
  - name: a certificate that cannot be taken up is told
    interval: 30s
    input_series:
      - series: 'grapevine_tls_reload_failures_total{instance="a:7400"}'
        values: '0x3 1x200'
      - series: 'grapevine_tls_reload_failures_total{instance="b:7400"}'
        values: '2x200'
    alert_rule_test:
      - alertname: GrapevineCertificateRefused
        eval_time: 1m
      - alertname: GrapevineCertificateRefused
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "a:7400 could not load a new certificate and is serving the old one"
              do: "Its log says what is wrong with the files; `grapevine config print` shows their names."
      - alertname: GrapevineCertificateRefused
        eval_time: 70m
  - name: a backup is overdue an hour after two intervals, if no node knows of one
    interval: 1m
    input_series:
      - {series: 'grapevine_backup_last_success_timestamp_seconds{job="late",instance="a:7400"}', values: '600x400'}
      - {series: 'grapevine_backup_last_success_timestamp_seconds{job="late",instance="b:7400"}', values: '0x400'}
      - {series: 'grapevine_backup_interval_seconds{job="late",instance="a:7400"}', values: '3600x400'}
      - {series: 'grapevine_backup_last_success_timestamp_seconds{job="well",instance="c:7400"}', values: '0x400'}
      - {series: 'grapevine_backup_last_success_timestamp_seconds{job="well",instance="d:7400"}', values: '0+60x400'}
      - {series: 'grapevine_backup_interval_seconds{job="well",instance="c:7400"}', values: '3600x400'}
    alert_rule_test:
      - alertname: GrapevineBackupOverdue
        eval_time: 185m
      - alertname: GrapevineBackupOverdue
        eval_time: 195m
        exp_alerts:
          - exp_labels: {severity: "critical", job: "late"}
            exp_annotations:
              summary: "The cluster has no backup from the last two intervals"
              do: "`grapevine status` names the nodes that cannot write it; their logs say why. `grapevine backup FILE --secret-file FILE` makes one by hand."
  - name: a growing backlog is told, but not a shrinking one, nor that of servers that are down
    interval: 1m
    input_series:
      - {series: 'grapevine_federation_backlog{job="slow",instance="a:7400",state="up"}', values: '2000+10x100'}
      - {series: 'grapevine_federation_backlog{job="well",instance="b:7400",state="up"}', values: '9000-10x100'}
      - {series: 'grapevine_federation_backlog{job="well",instance="b:7400",state="down"}', values: '9000+100x100'}
      - {series: 'grapevine_federation_jobs_pending_deliveries{instance="a:7400"}', values: '2000+10x100'}
      - {series: 'grapevine_federation_jobs_pending_deliveries{instance="b:7400"}', values: '9000-10x100'}
    alert_rule_test:
      - {eval_time: 40m, alertname: GrapevineDeliveriesPileUp}
      - {eval_time: 40m, alertname: GrapevineInboxPilesUp}
      - alertname: GrapevineDeliveriesPileUp
        eval_time: 50m
        exp_alerts:
          - exp_labels: {severity: "warning", job: "slow"}
            exp_annotations:
              summary: "2500 activities wait for servers that are up, and the backlog grows"
              do: "`grapevine federation --secret-file FILE` lists the servers by backlog. If it is spread over all, `grapevine top` shows whether the nodes lack CPU."
      - alertname: GrapevineInboxPilesUp
        eval_time: 50m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "a:7400"}
            exp_annotations:
              summary: "2500 activities of other servers wait on a:7400, and the backlog grows"
              do: "`grapevine top` shows whether the nodes lack CPU; add one if so. `grapevine community domains suspend DOMAIN --secret-file FILE` stops a server that floods."
  - name: a problem that lasts is told once, and advice is not
    interval: 1m
    input_series:
      - {series: 'grapevine_findings{instance="n1",code="mail_failing",severity="degraded"}', values: '1x60'}
      - {series: 'grapevine_findings{instance="n1",code="node_down",severity="degraded"}', values: '1x60'}
      - {series: 'grapevine_findings{instance="n1",code="no_backups",severity="advice"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 4m, alertname: GrapevineProblem}
      - alertname: GrapevineProblem
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "n1", code: "mail_failing"}
            exp_annotations:
              summary: "n1 has the problem mail_failing"
              do: "`grapevine status --secret-file FILE` says what is wrong, and what to do."
