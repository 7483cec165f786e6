# Run with: promtool test rules alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: A region whose node restarts once raises no alert
    interval: 1m
    input_series:
      - { series: 'up{job="akkaraft", instance="a"}', values: 1+0x70 }
      - { series: 'raft_region_replicas{instance="a", raft_cluster_id="bank"}', values: 64+0x5 stale 64+0x60 }
      - { series: 'raft_server_starts_total{instance="a", raft_cluster_id="bank"}', values: 64+0x5 stale 10 64+0x60 }
      - { series: 'raft_leader_changes_total{instance="a", raft_cluster_id="bank"}', values: 64+0x4 100 stale 10 64 85+0x60 }
      - { series: 'raft_region_degraded{instance="a", raft_cluster_id="bank"}', values: 0+0x5 20 20 0+0x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
  - name: A node without a server or a region is down
    interval: 1m
    input_series:
      - { series: 'up{job="akkaraft", instance="a"}', values: 1+0x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="AkkaRaftServerDown"}', value: 1 }
  - name: A region does not hide a single server that is down
    interval: 1m
    input_series:
      - { series: 'up{job="akkaraft", instance="a"}', values: 1+0x70 }
      - { series: 'raft_region_replicas{instance="a", raft_cluster_id="bank"}', values: 64+0x70 }
      - { series: 'raft_server_starts_total{instance="a", raft_cluster_id="locks"}', values: 1+0x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="AkkaRaftServerDown"}', value: 1 }
  - name: A single server keeps its own limits
    interval: 1m
    input_series:
      - { series: 'up{job="akkaraft", instance="a"}', values: 1+0x70 }
      - { series: 'raft_server_term{instance="a", raft_cluster_id="bank"}', values: 1+0x70 }
      - { series: 'raft_server_starts_total{instance="a", raft_cluster_id="bank"}', values: 1+1x70 }
      - { series: 'raft_leader_changes_total{instance="a", raft_cluster_id="bank"}', values: 1+1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="AkkaRaftLeaderChanges"}', value: 1 }
          - { labels: '{alertname="AkkaRaftRestarts"}', value: 1 }
  - name: A region in trouble
    interval: 1m
    input_series:
      - { series: 'up{job="akkaraft", instance="a"}', values: 1+0x70 }
      - { series: 'raft_region_replicas{instance="a", raft_cluster_id="bank"}', values: 64+0x70 }
      - { series: 'raft_region_leaderless{instance="a", raft_cluster_id="bank"}', values: 1+0x70 }
      - { series: 'raft_region_degraded{instance="a", raft_cluster_id="bank"}', values: 1+0x70 }
      - { series: 'raft_region_moving{instance="a", raft_cluster_id="bank"}', values: 1+0x70 }
      - { series: 'raft_region_problems_by_kind{instance="a", raft_cluster_id="bank", raft_problem_kind="disk_full"}', values: 1+0x70 }
      - { series: 'raft_region_problems_by_kind{instance="a", raft_cluster_id="bank", raft_problem_kind="event_handler_lags"}', values: 1+0x70 }
      - { series: 'raft_server_starts_total{instance="a", raft_cluster_id="bank"}', values: 64+20x70 }
      - { series: 'raft_leader_changes_total{instance="a", raft_cluster_id="bank"}', values: 64+40x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="AkkaRaftRegionNoLeader"}', value: 1 }
          - { labels: '{alertname="AkkaRaftRegionUnhealthy"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="AkkaRaftRegionNoLeader"}', value: 1 }
          - { labels: '{alertname="AkkaRaftRegionUnhealthy"}', value: 1 }
          - { labels: '{alertname="AkkaRaftRegionDegraded"}', value: 1 }
          - { labels: '{alertname="AkkaRaftRegionWarns"}', value: 1 }
          - { labels: '{alertname="AkkaRaftRegionKeepsMoving"}', value: 1 }
          - { labels: '{alertname="AkkaRaftRegionLeaderChanges"}', value: 1 }
          - { labels: '{alertname="AkkaRaftRegionRestarts"}', value: 1 }
  - name: A busy server whose problems pass quickly raises no alert
    interval: 1m
    input_series:
      - { series: 'up{job="akkaraft", instance="a"}', values: 1+0x4 0 1+0x20 }
      - { series: 'raft_server_term{instance="a"}', values: 1+0x25 }
      - { series: 'raft_leader_known{instance="a"}', values: 1+0x4 0 1+0x20 }
      - { series: 'raft_server_problem{instance="a", raft_problem_kind="apply_lagging"}', values: 0+0x4 1 0+0x20 }
      - { series: 'raft_server_problem{instance="a", raft_problem_kind="event_handler_lags"}', values: 0+0x2 1+0x3 0+0x20 }
      - { series: 'raft_journal_write_stalls_total{instance="a"}', values: 1+0x25 }
      - { series: 'raft_journal_write_duration_seconds_bucket{instance="a", le="0.1"}', values: 0+100x25 }
      - { series: 'raft_journal_write_duration_seconds_bucket{instance="a", le="+Inf"}', values: 0+100x25 }
      - { series: 'raft_proposal_commit_duration_seconds_bucket{instance="a", le="0.5"}', values: 0+100x25 }
      - { series: 'raft_proposal_commit_duration_seconds_bucket{instance="a", le="+Inf"}', values: 0+100x25 }
      - { series: 'raft_peer_backlog{instance="a"}', values: 10000+0x25 }
      - { series: 'raft_apply_backlog{instance="a"}', values: 10000+0x25 }
      - { series: 'raft_state_failed_index{instance="a"}', values: 0+0x25 }
      - { series: 'raft_state_diverged_index{instance="a"}', values: 0+0x25 }
      - { series: 'raft_commands_failed_total{instance="a"}', values: 1+0x25 }
      - { series: 'raft_proposals_rejected_total{instance="a", raft_rejection_reason="invalid_command"}', values: 0+600x25 }
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: []
  - name: A server in trouble, and a node that does not answer
    interval: 1m
    input_series:
      - { series: 'up{job="akkaraft", instance="a"}', values: 1+0x25 }
      - { series: 'up{job="akkaraft", instance="b"}', values: 0+0x25 }
      - { series: 'raft_server_term{instance="a"}', values: 1+0x25 }
      - { series: 'raft_leader_known{instance="a"}', values: 0+0x25 }
      - { series: 'raft_server_problem{instance="a", raft_problem_kind="apply_lagging"}', values: 1+0x25 }
      - { series: 'raft_server_problem{instance="a", raft_problem_kind="event_handler_lags"}', values: 1+0x25 }
      - { series: 'raft_journal_write_stalls_total{instance="a"}', values: 0+1x25 }
      - { series: 'raft_journal_write_duration_seconds_bucket{instance="a", le="0.1"}', values: 0+50x25 }
      - { series: 'raft_journal_write_duration_seconds_bucket{instance="a", le="1"}', values: 0+100x25 }
      - { series: 'raft_journal_write_duration_seconds_bucket{instance="a", le="+Inf"}', values: 0+100x25 }
      - { series: 'raft_proposal_commit_duration_seconds_bucket{instance="a", le="0.5"}', values: 0+50x25 }
      - { series: 'raft_proposal_commit_duration_seconds_bucket{instance="a", le="1"}', values: 0+100x25 }
      - { series: 'raft_proposal_commit_duration_seconds_bucket{instance="a", le="+Inf"}', values: 0+100x25 }
      - { series: 'raft_peer_backlog{instance="a"}', values: 10001+0x25 }
      - { series: 'raft_apply_backlog{instance="a"}', values: 10001+0x25 }
      - { series: 'raft_state_failed_index{instance="a"}', values: 42+0x25 }
      - { series: 'raft_state_diverged_index{instance="a"}', values: 42+0x25 }
      - { series: 'raft_commands_failed_total{instance="a"}', values: 0+1x25 }
      - { series: 'raft_proposals_rejected_total{instance="a", raft_rejection_reason="overloaded"}', values: 0+600x25 }
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="AkkaRaftNodeUnreachable"}', value: 1 }
          - { labels: '{alertname="AkkaRaftNoLeader"}', value: 1 }
          - { labels: '{alertname="AkkaRaftServerUnhealthy"}', value: 1 }
          - { labels: '{alertname="AkkaRaftServerWarns"}', value: 1 }
          - { labels: '{alertname="AkkaRaftWriteStalled"}', value: 1 }
          - { labels: '{alertname="AkkaRaftSlowWrites"}', value: 1 }
          - { labels: '{alertname="AkkaRaftSlowCommits"}', value: 1 }
          - { labels: '{alertname="AkkaRaftFollowerBehind"}', value: 1 }
          - { labels: '{alertname="AkkaRaftStateMachineHalted"}', value: 1 }
          - { labels: '{alertname="AkkaRaftCommandsFail"}', value: 1 }
          - { labels: '{alertname="AkkaRaftStatesDiverged"}', value: 1 }
          - { labels: '{alertname="AkkaRaftApplyBehind"}', value: 1 }
          - { labels: '{alertname="AkkaRaftProposalsRejected"}', value: 1 }
