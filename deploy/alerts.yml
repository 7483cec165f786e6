# Prometheus alerts for the scrape job "akkaraft". The thresholds suit hocon/cluster.conf. See docs/guide/reference/metrics.md.
# After a change, run: promtool test rules alerts.test.yml
groups:
  - name: akkaraft
    rules:
      - alert: AkkaRaftNodeUnreachable
        expr: up{job="akkaraft"} == 0
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} has not answered a scrape for a minute." }
      - alert: AkkaRaftServerDown
        # A region's node has no term. The second part finds a server that is down while its host runs another one, or a region.
        expr: |
          (up{job="akkaraft"} == 1 unless on (instance) (raft_server_term or raft_region_replicas))
          or on (instance)
          (raft_server_starts_total unless on (instance, raft_cluster_id) (raft_server_term or raft_region_replicas))
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "The node {{ $labels.instance }} responds, but its server is down. Check its log." }
      - alert: AkkaRaftNoLeader
        expr: raft_leader_known == 0
        for: 30s
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.raft_server_id }} has had no leader for 30 s and cannot serve writes." }
      - alert: AkkaRaftServerUnhealthy
        expr: raft_server_problem{raft_problem_kind=~"journal_stalled|disk_full|apply_lagging|state_machine_.*|diverged|removed|second_cluster"} == 1
        for: 30s
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.raft_server_id }} is unhealthy: {{ $labels.raft_problem_kind }}. Run akkaraft status." }
      - alert: AkkaRaftServerWarns
        expr: raft_server_problem{raft_problem_kind!~"journal_stalled|disk_full|apply_lagging|state_machine_.*|diverged|removed|second_cluster"} == 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.raft_server_id }} has a problem: {{ $labels.raft_problem_kind }}. Run akkaraft status." }
      - alert: AkkaRaftLeaderChanges
        # A region adds up the counters of all its groups, so it has its own form of this rule and of the next.
        expr: increase(raft_leader_changes_total[15m]) > 4 unless on (instance, raft_cluster_id) max_over_time(raft_region_replicas[15m])
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.raft_server_id }} has seen more than four leaders in 15 minutes. Check CPU and network." }
      - alert: AkkaRaftRestarts
        expr: increase(raft_server_starts_total[15m]) > 2 unless on (instance, raft_cluster_id) max_over_time(raft_region_replicas[15m])
        labels: { severity: warning }
        annotations: { summary: "The server {{ $labels.raft_server_id }} keeps restarting. Check its log." }
      - alert: AkkaRaftWriteStalled
        expr: increase(raft_journal_write_stalls_total[10m]) > 0
        labels: { severity: critical }
        annotations: { summary: "The journal of {{ $labels.raft_server_id }} confirmed nothing for 3 seconds." }
      - alert: AkkaRaftSlowWrites
        expr: histogram_quantile(0.99, sum by (le, raft_server_id) (rate(raft_journal_write_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "The p99 write latency of {{ $labels.raft_server_id }} exceeds 100 ms. Check its disk." }
      - alert: AkkaRaftSlowCommits
        expr: histogram_quantile(0.99, sum by (le, raft_server_id) (rate(raft_proposal_commit_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "The p99 commit latency of {{ $labels.raft_server_id }} exceeds 500 ms." }
      - alert: AkkaRaftFollowerBehind
        expr: raft_peer_backlog > 10000
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.raft_peer_id }} has lagged by more than 10000 entries for five minutes." }
      - alert: AkkaRaftStateMachineHalted
        expr: raft_state_failed_index > 0
        labels: { severity: critical }
        annotations: { summary: "The state machine of {{ $labels.raft_server_id }} cannot apply entry {{ $value }}." }
      - alert: AkkaRaftCommandsFail
        expr: increase(raft_commands_failed_total[10m]) > 0
        labels: { severity: warning }
        annotations: { summary: "Commands throw exceptions on {{ $labels.raft_server_id }}, and are skipped. Check its log." }
      - alert: AkkaRaftStatesDiverged
        expr: raft_state_diverged_index > 0
        labels: { severity: critical }
        annotations: { summary: "A member has halted: its state differs from the leader's at entry {{ $value }}." }
      - alert: AkkaRaftApplyBehind
        expr: raft_apply_backlog > 10000
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The state machine of {{ $labels.raft_server_id }} lags by more than 10000 entries." }
      - alert: AkkaRaftProposalsRejected
        expr: sum by (raft_server_id, raft_rejection_reason) (rate(raft_proposals_rejected_total{raft_rejection_reason=~"overloaded|disk_full|event_backlog"}[5m])) > 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.raft_server_id }} rejects proposals: {{ $labels.raft_rejection_reason }}." }
  - name: akkaraft-regions
    rules:
      - alert: AkkaRaftRegionNoLeader
        # A minute lets a node start thousands of replicas.
        expr: raft_region_leaderless > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.raft_cluster_id }} on {{ $labels.instance }} has {{ $value }} replicas without a leader." }
      - alert: AkkaRaftRegionDegraded
        # Five minutes outlast a restart. Do not restart another node while this fires.
        expr: raft_region_degraded > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.raft_cluster_id }} on {{ $labels.instance }} leads {{ $value }} groups with fewer than three caught-up voters." }
      - alert: AkkaRaftRegionUnhealthy
        expr: raft_region_problems_by_kind{raft_problem_kind=~"journal_stalled|journal_fails|disk_full|apply_lagging|state_machine_.*|diverged|server_down"} > 0
        for: 30s
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.raft_cluster_id }} on {{ $labels.instance }} has replicas that cannot serve: {{ $labels.raft_problem_kind }}." }
      - alert: AkkaRaftRegionWarns
        expr: raft_region_problems_by_kind{raft_problem_kind!~"journal_stalled|journal_fails|disk_full|apply_lagging|state_machine_.*|diverged|server_down"} > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.raft_cluster_id }} on {{ $labels.instance }} has a problem: {{ $labels.raft_problem_kind }}." }
      - alert: AkkaRaftRegionKeepsMoving
        expr: raft_region_moving > 0
        for: 1h
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.raft_cluster_id }} on {{ $labels.instance }} has been moving replicas for an hour." }
      - alert: AkkaRaftRegionLeaderChanges
        # A rolling restart of three nodes gives a group up to four new leaders.
        expr: increase(raft_leader_changes_total[15m]) > on (instance, raft_cluster_id) 6 * (raft_region_replicas > 0)
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.raft_cluster_id }} on {{ $labels.instance }} has seen over six leaders per group in 15 minutes." }
      - alert: AkkaRaftRegionRestarts
        expr: increase(raft_server_starts_total[15m]) > on (instance, raft_cluster_id) 2 * (raft_region_replicas > 0)
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.raft_cluster_id }} on {{ $labels.instance }} keeps restarting its replicas." }
