# Alert rules for Prometheus, for the faults that the torture run injects. A scrape needs the
# monitoring token, which changes when the secret is rotated:
#
#   (umask 077; grapevine token --monitor --data /var/lib/grapevine > /etc/prometheus/grapevine-token)
#   chown prometheus /etc/prometheus/grapevine-token
#
# On nodes with --admin, scrape that address instead. It needs no token.
#
#   scrape_configs:
#     - job_name: grapevine
#       authorization: {credentials_file: /etc/prometheus/grapevine-token}
#       static_configs: [{targets: ["10.0.0.1:7400", "10.0.0.2:7400", "10.0.0.3:7400"]}]
#   rule_files: [alerts.yaml]
groups:
  - name: grapevine
    rules:
      - alert: GrapevineProblem
        # Every problem that `grapevine status` reports of a node, except those that have a rule of their own below.
        expr: |
          grapevine_findings{
            severity=~"degraded|failing",
            code!~"node_down|not_ready|catching_up|owners_unreachable|disk_full|blocks_missing|blocks_lost|certificate_not_renewed"
          } > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the problem {{ $labels.code }}"
          do: "`grapevine status --secret-file FILE` says what is wrong, and what to do."
      - alert: GrapevineNodeDown
        # A node that has left is not missed: the others have a ring without it.
        expr: |
          up{job="grapevine"} == 0
            unless on (job) count by (job) (up{job="grapevine"} == 1) >= max by (job) (sum without (alive) (grapevine_ring_members))
          or max by (instance) (grapevine_ring_members{alive="false"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A node is down, as seen by {{ $labels.instance }}"
          do: "`grapevine status` names it. Start it or fix the network to it. If it will never return, run `grapevine forget NODE --secret-file FILE`. If all nodes run, the secret may have been rotated: give Prometheus the token from `grapevine token --monitor --secret-file FILE`."
      - alert: GrapevineNodeNotReady
        expr: grapevine_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          do: "`grapevine status` says what it is waiting for, as GET /readyz does."
      - alert: GrapevineCopiesMissing
        expr: grapevine_partitions{state="under_replicated"} > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.instance }} have an owner that is down"
          do: "`grapevine status` names the owner. Bring it back, or `grapevine forget NODE --secret-file FILE`, so that the others copy its share."
      - alert: GrapevineFilesMissing
        expr: grapevine_blocks_missing > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is missing {{ $value }} file blocks"
          do: "`grapevine status` names the nodes. Start those that are down, and free space where disks are full. If all nodes are up, restore the files from a backup."
      - alert: GrapevineHints
        expr: grapevine_partitions{state="hinted"} > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} holds hints for unreachable owners of {{ $value }} partitions"
          do: "`grapevine rtt --secret-file FILE` shows the links that are cut. Fix them, and the hints are delivered automatically. Beyond 256 MiB of hints, writes are rejected."
      - alert: GrapevineStabilityStuck
        expr: grapevine_partitions{state="held_back"} > 0 and ignoring (state) delta(grapevine_replica_log_entries[15m]) > 10000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The log of {{ $labels.instance }} is growing because a member has not confirmed its writes"
          do: "`grapevine status` names the member. Start it, or `grapevine forget NODE --secret-file FILE` if it will never return."
      - alert: GrapevineCatchingUp
        expr: grapevine_partitions{state="owned"} - ignoring (state) grapevine_partitions{state="caught_up"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been behind the other owners of {{ $value }} partitions for 15 minutes"
          do: "`grapevine rtt --secret-file FILE` shows its links to the owners, and `grapevine doctor` checks its disk. Check its log for errors."
      - alert: GrapevineReplicationLag
        expr: grapevine_replica_unacknowledged_bytes > 33554432
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Owners are behind the writes of {{ $labels.instance }} by {{ $value | humanize1024 }}B"
          do: "`grapevine rtt --secret-file FILE` and `grapevine doctor --secret-file FILE` show a slow link or disk."
      - alert: GrapevineFanoutLag
        expr: grapevine_fanout_pending_changes > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Timelines and counters lag by {{ $value }} changes on {{ $labels.instance }}"
          do: "If `grapevine top` shows high CPU use, add a node; otherwise check the log for errors."
      - alert: GrapevineSearchLag
        expr: grapevine_search_lag_changes > 100000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The search index of {{ $labels.instance }} lags by {{ $value }} changes"
          do: "It catches up automatically unless the disk is too slow (see `grapevine doctor`) or the index cannot be written (see its log)."
      - alert: GrapevineDiskNearlyFull
        expr: grapevine_engine_free_bytes < 2147483648
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left; below 256 MiB it rejects writes"
          do: "Enlarge the disk, or start the node with a smaller --weight; `grapevine ring plan --secret-file FILE` shows what would move."
      - alert: GrapevineReadOnly
        expr: grapevine_engine_read_only == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is rejecting writes: its disk is full"
          do: "Enlarge the disk; the node recovers automatically, as `grapevine status` shows."
      - alert: GrapevineDiskSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(grapevine_engine_sync_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "One in a hundred syncs of {{ $labels.instance }} takes over {{ $value | humanizeDuration }}"
          do: "`grapevine doctor` compares it with the others. See what else uses the disk."
      - alert: GrapevineClockSkew
        expr: increase(grapevine_replica_clock_ahead_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives writes with timestamps over a minute in the future"
          do: "`grapevine doctor --secret-file FILE` names the clock that is wrong. Fix its time synchronization."
      - alert: GrapevineErrors
        expr: |
          sum by (instance) (rate(grapevine_http_request_duration_seconds_count{class="5xx"}[5m]))
            > 0.01 * sum by (instance) (rate(grapevine_http_request_duration_seconds_count[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Over 1 % of the requests to {{ $labels.instance }} fail"
          do: "`grapevine status` and `grapevine doctor` say what is wrong; search the log by request ID for details."
      - alert: GrapevineSlow
        expr: |
          histogram_quantile(0.99, sum by (instance, le) (rate(grapevine_http_request_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One in a hundred requests to {{ $labels.instance }} takes over a second"
          do: "`grapevine top` and `grapevine doctor` show what is slow."
      - alert: GrapevineOverloaded
        expr: sum by (instance) (rate(grapevine_http_requests_shed_total[5m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is shedding {{ $value | humanize }} requests per second"
          do: "If `grapevine top` shows all nodes busy, add one; if only this one, see why clients prefer it."
      - alert: GrapevineLittleHeadRoom
        expr: avg_over_time(grapevine_head_room_ratio[10m]) < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its {{ $labels.resource }} left"
          do: "`grapevine status` shows the load of all nodes. If all are nearly full, add one: `grapevine ring plan --add 100 --secret-file FILE` shows what it would take over; if only this one, start it with a smaller --weight."
      - alert: GrapevineWebhooksUnreachable
        expr: |
          sum by (instance) (rate(grapevine_webhooks_attempts_total{outcome="unreachable"}[15m]))
            > 0.9 * sum by (instance) (rate(grapevine_webhooks_attempts_total[15m])) > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach most webhook receivers"
          do: "Check its outbound network: DNS, firewall, proxy. `grapevine doctor --secret-file FILE` shows whether it reaches its peers. Deliveries are retried for 23 hours."
      - alert: GrapevineJobsWait
        expr: max by (job) (grapevine_jobs_oldest_due_seconds) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A job has been due for {{ $value | humanizeDuration }}, and no worker has taken it"
          do: "`grapevine jobs`, with the token of the account, shows which queue it is in. Start more workers for it, or see why they fail."
      - alert: GrapevineDeliveriesPileUp
        # The backlog of servers that fail is expected to grow.
        expr: |
          sum by (job) (grapevine_federation_backlog{state="up"}) > 1000
            and sum by (job) (grapevine_federation_backlog{state="up"}) > sum by (job) (grapevine_federation_backlog{state="up"} offset 15m)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} activities wait for servers that are up, and the backlog grows"
          do: "`grapevine federation --secret-file FILE` lists the servers by backlog. If it is spread over all, `grapevine top` shows whether the nodes lack CPU."
      - alert: GrapevineInboxPilesUp
        expr: |
          grapevine_federation_jobs_pending_deliveries > 1000
            and grapevine_federation_jobs_pending_deliveries > grapevine_federation_jobs_pending_deliveries offset 15m
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} activities of other servers wait on {{ $labels.instance }}, and the backlog grows"
          do: "`grapevine top` shows whether the nodes lack CPU; add one if so. `grapevine community domains suspend DOMAIN --secret-file FILE` stops a server that floods."
      - alert: GrapevineGossipLost
        expr: rate(grapevine_gossip_dropped_total[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is dropping gossip messages ({{ $labels.where }}); they are resent later"
          do: "`grapevine top` shows its CPU use, and `grapevine rtt --secret-file FILE` its links."
      - alert: GrapevineCertificateEnds
        # Certificates of --acme may last less than a week, and have the next rule.
        expr: |
          grapevine_tls_certificate_expiry_timestamp_seconds - time() < 7 * 86400
            unless grapevine_acme_renewal_timestamp_seconds
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          do: "`grapevine config print` shows the file names. Replace the files; the node reloads them without a restart."
      - alert: GrapevineCertificateOverdue
        expr: grapevine_acme_renewal_timestamp_seconds < time()
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no certificate, or its renewal is overdue"
          do: "`grapevine doctor --secret-file FILE` shows the expiry, the authority's last error and the fix."
      - alert: GrapevineCertificateRefused
        expr: increase(grapevine_tls_reload_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not load a new certificate and is serving the old one"
          do: "Its log says what is wrong with the files; `grapevine config print` shows their names."
      - alert: GrapevineBackupOverdue
        expr: |
          time() - max by (job) (grapevine_backup_last_success_timestamp_seconds)
            > 2 * max by (job) (grapevine_backup_interval_seconds)
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "The cluster has no backup from the last two intervals"
          do: "`grapevine status` names the nodes that cannot write it; their logs say why. `grapevine backup FILE --secret-file FILE` makes one by hand."
