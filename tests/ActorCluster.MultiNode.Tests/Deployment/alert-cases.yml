# The cases of src/docs/operations/alerts.yml, for "promtool test rules". Each series has one value a minute.
rule_files: [../../../src/docs/operations/alerts.yml]
evaluation_interval: 15s
tests:
  - name: A node is down, so it is also missing and behind
    interval: 1m
    input_series:
      - { series: 'up{job="actorcluster",instance="n3:8081"}', values: 0x9 1x5 }
      - { series: 'actorcluster_members_missing{node="n1"}', values: 1x9 0x5 }
      - { series: 'actorcluster_spaces_missing_replicas{node="n1"}', values: 2x9 0x5 }
      - { series: 'actorcluster_raft_follower_lag{node="n1",follower="n3"}', values: 20000x9 0x5 }
      - { series: 'actorcluster_warning_info{node="n1",kind="replicas",text="x"}', values: 1x9 stale }
    alert_rule_test:
      - { alertname: NodeDown, eval_time: 30s, exp_alerts: [] }
      - alertname: NodeDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: { job: actorcluster, instance: "n3:8081" }
            exp_annotations: { summary: 'n3:8081 is down or frozen' }
      - { alertname: NodeDown, eval_time: 11m, exp_alerts: [] }
      - { alertname: ReplicasMissing, eval_time: 8m, exp_alerts: [] }
      - { alertname: FollowerFallsBehind, eval_time: 8m, exp_alerts: [] }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 8m, exp_samples: [{ labels: '{}', value: 1 }] }

  - name: Two nodes have the same warning
    interval: 1m
    input_series:
      - { series: 'actorcluster_warning_info{node="n1",kind="other",text="Schedule nightly is failing"}', values: 1x3 stale }
      - { series: 'actorcluster_warning_info{node="n2",kind="other",text="Schedule nightly is failing"}', values: 1x3 stale }
    alert_rule_test:
      - alertname: NodeWarns
        eval_time: 2m
        exp_alerts:
          - exp_labels: { text: Schedule nightly is failing }
            exp_annotations: { summary: 'Schedule nightly is failing (at n1 n2)' }
      - { alertname: NodeWarns, eval_time: 5m, exp_alerts: [] }

  - name: The keys near their quota
    interval: 1m
    input_series:
      - { series: 'actorcluster_keys_size_bytes{node="n1"}', values: 79x2 90x3 10 }
      - { series: 'actorcluster_keys_size_bytes{node="n2"}', values: 79x2 90x3 10 }
      - { series: 'actorcluster_keys_quota_bytes{node="n1"}', values: 100x7 }
      - { series: 'actorcluster_keys_quota_bytes{node="n2"}', values: 100x7 }
      - { series: 'actorcluster_warning_info{node="n1",kind="quota",text="x"}', values: _x3 1x3 stale }
    alert_rule_test:
      - { alertname: QuotaNear, eval_time: 2m, exp_alerts: [] }
      - alertname: QuotaNear
        eval_time: 5m
        exp_alerts:
          - exp_annotations: { summary: 'The keys are near their quota: delete some and compact' }
      - { alertname: QuotaNear, eval_time: 7m, exp_alerts: [] }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 5m, exp_samples: [{ labels: '{}', value: 1 }] }

  - name: The keys have no quota
    interval: 1m
    input_series:
      - { series: 'actorcluster_keys_size_bytes{node="n1"}', values: 90x3 }
      - { series: 'actorcluster_keys_quota_bytes{node="n1"}', values: 0x3 }
    alert_rule_test:
      - { alertname: QuotaNear, eval_time: 3m, exp_alerts: [] }

  - name: A space nears its quota
    interval: 1m
    input_series:
      - { series: 'actorcluster_space_size_bytes{node="n1",space="shop"}', values: 79x2 90x3 }
      - { series: 'actorcluster_space_size_bytes{node="n2",space="shop"}', values: 79x2 90x3 }
      - { series: 'actorcluster_space_quota_bytes{node="n1",space="shop"}', values: 100x6 }
      - { series: 'actorcluster_space_quota_bytes{node="n2",space="shop"}', values: 100x6 }
    alert_rule_test:
      - { alertname: SpaceQuotaNear, eval_time: 2m, exp_alerts: [] }
      - alertname: SpaceQuotaNear
        eval_time: 5m
        exp_alerts:
          - exp_labels: { space: shop }
            exp_annotations: { summary: 'Space shop is near its quota: delete data, or raise the quota' }

  - name: A disk fills
    interval: 1m
    input_series:
      - { series: 'actorcluster_disk_used_bytes{node="n1"}', values: 79x6 90x7 }
      - { series: 'actorcluster_disk_free_bytes{node="n1"}', values: 21x6 10x7 }
      - { series: 'actorcluster_warning_info{node="n1",kind="disk",text="x"}', values: _x7 1x7 }
    alert_rule_test:
      - { alertname: DiskNearlyFull, eval_time: 6m, exp_alerts: [] }
      - alertname: DiskNearlyFull
        eval_time: 13m
        exp_alerts:
          - exp_labels: { node: n1 }
            exp_annotations: { summary: 'The disk of n1 is more than 80 % full' }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 13m, exp_samples: [{ labels: '{}', value: 1 }] }

  - name: A replica fails on a node that is up
    interval: 1m
    input_series:
      - { series: 'up{job="actorcluster",instance="n3:8081"}', values: 1x8 }
      - { series: 'actorcluster_members_missing{node="n1"}', values: 0x8 }
      - { series: 'actorcluster_members_missing{node="n2"}', values: 0x8 }
      - { series: 'actorcluster_spaces_missing_replicas{node="n1"}', values: 1x6 0x1 }
      - { series: 'actorcluster_spaces_missing_replicas{node="n2"}', values: 1x6 0x1 }
    alert_rule_test:
      - alertname: ReplicasMissing
        eval_time: 6m
        exp_alerts:
          - exp_annotations: { summary: 'Replicas are missing: actorcluster status names them' }
      - { alertname: ReplicasMissing, eval_time: 8m, exp_alerts: [] }

  - name: Most voters are in one zone
    interval: 1m
    input_series:
      - { series: 'actorcluster_members_majority_in_one_zone{node="n1"}', values: 1x16 0 }
      - { series: 'actorcluster_members_majority_in_one_zone{node="n2"}', values: 1x16 0 }
      - { series: 'actorcluster_spaces_majority_in_one_zone{node="n1"}', values: 0x17 }
      - { series: 'actorcluster_spaces_majority_in_one_zone{node="n2"}', values: 0x17 }
    alert_rule_test:
      - { alertname: MajorityInOneZone, eval_time: 14m, exp_alerts: [] }
      - alertname: MajorityInOneZone
        eval_time: 16m
        exp_alerts:
          - exp_annotations: { summary: 'An outage of one zone would stop the cluster or a space: actorcluster status names it' }
      - { alertname: MajorityInOneZone, eval_time: 17m, exp_alerts: [] }

  - name: A dead letter holds a key, so the lag stays
    interval: 1m
    input_series:
      - { series: 'actorcluster_consumer_group_dead_letters{node="n1",topic="orders",group="mail"}', values: 1x19 0 }
      - { series: 'actorcluster_consumer_group_dead_letters{node="n2",topic="orders",group="mail"}', values: 1x19 0 }
      - { series: 'actorcluster_consumer_group_lag{node="n1",topic="orders",group="mail"}', values: 3x19 0 }
      - { series: 'actorcluster_consumer_group_lag{node="n2",topic="orders",group="mail"}', values: 3x19 0 }
      - { series: 'actorcluster_warning_info{node="n1",kind="dead-letters",text="x"}', values: 1x19 stale }
    alert_rule_test:
      - alertname: DeadLetters
        eval_time: 18m
        exp_alerts:
          - exp_labels: { topic: orders, group: mail }
            exp_annotations: { summary: 'mail has given up on events of orders' }
      - { alertname: DeadLetters, eval_time: 20m, exp_alerts: [] }
      - { alertname: GroupFallsBehind, eval_time: 18m, exp_alerts: [] }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 18m, exp_samples: [{ labels: '{}', value: 1 }] }

  - name: Retention passes a group
    interval: 1m
    input_series:
      - { series: 'actorcluster_consumer_group_missed{node="n1",topic="orders",group="mail"}', values: 0 4 0 }
      - { series: 'actorcluster_consumer_group_missed{node="n2",topic="orders",group="mail"}', values: 0 4 0 }
    alert_rule_test:
      - alertname: MissedEvents
        eval_time: 1m
        exp_alerts:
          - exp_labels: { topic: orders, group: mail }
            exp_annotations: { summary: 'Retention has removed events of orders before mail handled them: see group dismiss' }
      - { alertname: MissedEvents, eval_time: 2m, exp_alerts: [] }

  - name: A group has no consumer
    interval: 1m
    input_series:
      - { series: 'actorcluster_consumer_group_lag{node="n1",topic="orders",group="mail"}', values: 1+5x16 2 }
      - { series: 'actorcluster_consumer_group_lag{node="n2",topic="orders",group="mail"}', values: 1+5x16 2 }
      - { series: 'actorcluster_consumer_group_dead_letters{node="n1",topic="orders",group="mail"}', values: 0x17 }
      - { series: 'actorcluster_consumer_group_dead_letters{node="n2",topic="orders",group="mail"}', values: 0x17 }
    alert_rule_test:
      - alertname: GroupFallsBehind
        eval_time: 16m
        exp_alerts:
          - exp_labels: { topic: orders, group: mail }
            exp_annotations: { summary: 'The lag of mail on orders has not fallen for 10 minutes: look at its consumers' }
      - { alertname: GroupFallsBehind, eval_time: 17m, exp_alerts: [] }

  - name: A read model has skipped events until it is rebuilt
    interval: 1m
    input_series:
      - { series: 'actorcluster_read_model_skipped{node="n1",read_model="sales"}', values: 0 2x19 0 }
      - { series: 'actorcluster_read_model_skipped{node="n2",read_model="sales"}', values: 0 2x19 0 }
    alert_rule_test:
      - alertname: ReadModelSkips
        eval_time: 20m
        exp_alerts:
          - exp_labels: { read_model: sales }
            exp_annotations: { summary: 'Events are missing: actorcluster readmodel show sales' }
      - { alertname: ReadModelSkips, eval_time: 21m, exp_alerts: [] }

  - name: A step of a saga keeps failing
    interval: 1m
    input_series:
      - { series: 'actorcluster_saga_step_failures{node="n1",definition="order",step="pay"}', values: 2x2 3x2 }
    alert_rule_test:
      - { alertname: StepFails, eval_time: 2m, exp_alerts: [] }
      - alertname: StepFails
        eval_time: 5m
        exp_alerts:
          - exp_labels: { node: n1, definition: order, step: pay }
            exp_annotations: { summary: 'Step pay of order keeps failing' }

  - name: No node has a leader
    interval: 1m
    input_series:
      - { series: 'actorcluster_raft_has_leader{node="n1"}', values: 1 0x1 1 }
      - { series: 'actorcluster_raft_has_leader{node="n2"}', values: 1 0x1 1 }
    alert_rule_test:
      - { alertname: NoLeader, eval_time: 1m15s, exp_alerts: [] }
      - alertname: NoLeader
        eval_time: 2m
        exp_alerts:
          - exp_annotations: { summary: 'No leader at n1 n2: most members are down, or cannot be reached from there' }
      - { alertname: NoLeader, eval_time: 3m, exp_alerts: [] }

  - name: A follower is slow
    interval: 1m
    input_series:
      - { series: 'actorcluster_raft_follower_lag{node="n1",follower="n3"}', values: 20000x6 9000 }
    alert_rule_test:
      - alertname: FollowerFallsBehind
        eval_time: 6m
        exp_alerts:
          - exp_labels: { follower: n3 }
            exp_annotations: { summary: 'n3 is 20000 entries behind: its disk or network is too slow' }
      - { alertname: FollowerFallsBehind, eval_time: 7m, exp_alerts: [] }

  - name: A disk is slow
    interval: 1m
    input_series:
      - { series: 'actorcluster_journal_write_duration_seconds_bucket{node="n1",le="0.05"}', values: 0+90x13 }
      - { series: 'actorcluster_journal_write_duration_seconds_bucket{node="n1",le="0.5"}', values: 0+100x13 }
      - { series: 'actorcluster_journal_write_duration_seconds_bucket{node="n1",le="+Inf"}', values: 0+100x13 }
    alert_rule_test:
      - alertname: SlowDisk
        eval_time: 13m
        exp_alerts:
          - exp_labels: { node: n1 }
            exp_annotations: { summary: 'The disk of n1 takes longer than 100 ms for one write in a hundred' }

  - name: A disk is rarely slow
    interval: 1m
    input_series:
      - { series: 'actorcluster_journal_write_duration_seconds_bucket{node="n1",le="0.05"}', values: 0+999x13 }
      - { series: 'actorcluster_journal_write_duration_seconds_bucket{node="n1",le="0.5"}', values: 0+1000x13 }
      - { series: 'actorcluster_journal_write_duration_seconds_bucket{node="n1",le="+Inf"}', values: 0+1000x13 }
    alert_rule_test:
      - { alertname: SlowDisk, eval_time: 13m, exp_alerts: [] }

  - name: Requests fail
    interval: 1m
    input_series:
      - { series: 'actorcluster_request_duration_seconds_count{node="n1",interface="http",outcome="failed"}', values: 0+120x12 }
    alert_rule_test:
      - alertname: RequestsFail
        eval_time: 12m
        exp_alerts:
          - exp_labels: { node: n1 }
            exp_annotations: { summary: 'n1 fails 2 requests per second' }

  - name: Requests are refused
    interval: 1m
    input_series:
      - { series: 'actorcluster_request_duration_seconds_count{node="n1",interface="http",outcome="failed"}', values: 0+6x12 }
      - { series: 'actorcluster_request_duration_seconds_count{node="n1",interface="http",outcome="refused"}', values: 0+600x12 }
    alert_rule_test:
      - { alertname: RequestsFail, eval_time: 12m, exp_alerts: [] }

  - name: A breaker is open
    interval: 1m
    input_series:
      - { series: 'actorcluster_breaker_state{node="n1",breaker="bank",state="closed"}', values: 0x2 1 }
      - { series: 'actorcluster_breaker_state{node="n2",breaker="bank",state="closed"}', values: 0x2 1 }
      - { series: 'actorcluster_breaker_last_error{node="n1",breaker="bank",error="HTTP 503"}', values: 1x2 stale }
      - { series: 'actorcluster_breaker_last_error{node="n2",breaker="bank",error="HTTP 503"}', values: 1x2 stale }
      - { series: 'actorcluster_warning_info{node="n1",kind="breaker",text="x"}', values: 1x2 stale }
    alert_rule_test:
      - alertname: ServiceDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: { breaker: bank }
            exp_annotations: { summary: 'The breaker of bank lets no call through. Its last error: HTTP 503' }
      - { alertname: ServiceDown, eval_time: 3m, exp_alerts: [] }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 2m, exp_samples: [{ labels: '{}', value: 1 }] }

  - name: The bank fails, so its circuit opens and workflows retry
    interval: 1m
    input_series:
      - { series: 'actorcluster_workflow_held_calls{node="n1",name="Charge",error="System.TimeoutException"}', values: 24x9 stale }
      - { series: 'actorcluster_workflow_held_calls{node="n2",name="Charge",error="System.TimeoutException"}', values: 24x9 stale }
      - { series: 'actorcluster_breaker_state{node="n1",breaker="activity:Charge@a1",state="closed"}', values: 0x9 1 }
      - { series: 'actorcluster_workflow_problems{node="n1",problem="retrying"}', values: 24x9 0 }
      - { series: 'actorcluster_workflow_queue_age_seconds{node="n1",kind="activity",name="Charge"}', values: 0+60x9 stale }
      - { series: 'actorcluster_warning_info{node="n1",kind="circuit",text="x"}', values: 1x9 stale }
    alert_rule_test:
      - alertname: CallsHeld
        eval_time: 8m
        exp_alerts:
          - exp_labels: { name: Charge }
            exp_annotations: { summary: '24 calls of Charge wait behind open circuits. The last error: System.TimeoutException' }
      - { alertname: CallsHeld, eval_time: 10m, exp_alerts: [] }
      - { alertname: ServiceDown, eval_time: 8m, exp_alerts: [] }
      - { alertname: WorkflowsStuck, eval_time: 8m, exp_alerts: [] }
      - { alertname: WorkflowQueueOld, eval_time: 8m, exp_alerts: [] }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 8m, exp_samples: [{ labels: '{}', value: 1 }] }

  - name: Sagas are stuck
    interval: 1m
    input_series:
      - { series: 'actorcluster_sagas{node="n1",status="stuck"}', values: 2 0 }
      - { series: 'actorcluster_sagas{node="n2",status="stuck"}', values: 2 0 }
      - { series: 'actorcluster_sagas{node="n1",status="running"}', values: 5x1 }
    alert_rule_test:
      - alertname: SagaStuck
        eval_time: 0m
        exp_alerts:
          - exp_annotations: { summary: '2 sagas need an operator: actorcluster saga list --status stuck' }
      - { alertname: SagaStuck, eval_time: 1m, exp_alerts: [] }

  - name: No worker offers an activity
    interval: 1m
    input_series:
      - { series: 'actorcluster_workflow_problems{node="n1",problem="unserved"}', values: 1x7 0 }
      - { series: 'actorcluster_workflow_problems{node="n2",problem="unserved"}', values: 1x7 0 }
      - { series: 'actorcluster_workflow_queue_age_seconds{node="n1",kind="activity",name="Chrage"}', values: 0+60x7 stale }
      - { series: 'actorcluster_warning_info{node="n1",kind="unserved",text="x"}', values: 1x7 stale }
    alert_rule_test:
      - alertname: WorkflowsStuck
        eval_time: 7m
        exp_alerts:
          - exp_labels: { problem: unserved }
            exp_annotations: { summary: 'Workflows need an operator: actorcluster workflow list --problem unserved' }
      - { alertname: WorkflowsStuck, eval_time: 8m, exp_alerts: [] }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 7m, exp_samples: [{ labels: '{}', value: 1 }] }

  - name: The workers have no room
    interval: 1m
    input_series:
      - { series: 'actorcluster_workflow_queue_age_seconds{node="n1",kind="activity",name="Charge"}', values: 0+60x6 }
      - { series: 'actorcluster_workflow_queue_age_seconds{node="n2",kind="activity",name="Charge"}', values: 0+60x6 }
      - { series: 'actorcluster_warning_info{node="n1",kind="queue",text="x"}', values: _x5 1x1 }
    alert_rule_test:
      - { alertname: WorkflowQueueOld, eval_time: 4m, exp_alerts: [] }
      - alertname: WorkflowQueueOld
        eval_time: 6m
        exp_alerts:
          - exp_labels: { kind: activity, name: Charge }
            exp_annotations: { summary: 'Charge has waited for a worker for 360 seconds: actorcluster workflow workers' }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 6m, exp_samples: [{ labels: '{}', value: 1 }] }

  - name: A service is down, so its table is silent and its work is unserved
    interval: 1m
    input_series:
      - { series: 'actorcluster_service_state{node="n1",service="orders",state="down"}', values: 1x7 stale }
      - { series: 'actorcluster_service_state{node="n2",service="orders",state="down"}', values: 1x7 stale }
      - { series: 'actorcluster_table_state{node="n1",table="Orders",state="silent"}', values: 1x7 stale }
      - { series: 'actorcluster_workflow_problems{node="n1",problem="unserved"}', values: 1x7 0 }
      - { series: 'actorcluster_warning_info{node="n1",kind="service",text="x"}', values: 1x7 stale }
    alert_rule_test:
      - alertname: NoWorkingInstance
        eval_time: 7m
        exp_alerts:
          - exp_labels: { service: orders }
            exp_annotations: { summary: 'Service orders has no working instance: actorcluster service list' }
      - { alertname: NoWorkingInstance, eval_time: 8m, exp_alerts: [] }
      - { alertname: TableStands, eval_time: 7m, exp_alerts: [] }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 7m, exp_samples: [{ labels: '{}', value: 1 }] }

  - name: A service lacks an instance
    interval: 1m
    input_series:
      - { series: 'actorcluster_service_missing_instances{node="n1",service="orders"}', values: 1x1 0 }
      - { series: 'actorcluster_service_missing_instances{node="n2",service="orders"}', values: 1x1 0 }
    alert_rule_test:
      - alertname: TooFewInstances
        eval_time: 1m
        exp_alerts:
          - exp_labels: { service: orders }
            exp_annotations: { summary: 'Service orders lacks 1 of the instances that it needs: actorcluster service list' }
      - { alertname: TooFewInstances, eval_time: 2m, exp_alerts: [] }

  - name: Two parts of an instance lack their database
    interval: 1m
    input_series:
      - series: 'actorcluster_service_problem{node="n1",service="orders",instance_id="a1",part="table Orders",cause="database"}'
        values: 1x1 stale
      - series: 'actorcluster_service_problem{node="n1",service="orders",instance_id="a1",part="outbox OrderDb",cause="database"}'
        values: 1x1 stale
    alert_rule_test:
      - alertname: InstanceHasProblem
        eval_time: 1m
        exp_alerts:
          - exp_labels: { service: orders, instance_id: a1, cause: database }
            exp_annotations: { summary: 'Instance a1 has a problem (database): actorcluster service show orders' }
      - { alertname: InstanceHasProblem, eval_time: 2m, exp_alerts: [] }

  - name: An instance crashes between two scrapes, and the alert outlasts Alertmanager's wait of 5 minutes
    interval: 1m
    input_series:
      - { series: 'actorcluster_service_instance_state{node="n1",service="orders",instance_id="a1",state="working"}', values: 1x1 stale }
      - { series: 'actorcluster_service_instance_state{node="n1",service="orders",instance_id="a1",state="gone"}', values: _x2 1x9 }
    alert_rule_test:
      - { alertname: InstanceSilent, eval_time: 1m, exp_alerts: [] }
      - alertname: InstanceSilent
        eval_time: 2m
        exp_alerts:
          - exp_labels: { service: orders, instance_id: a1 }
            exp_annotations: { summary: 'Instance a1 of orders is silent: it has crashed, is frozen or is cut off' }
      - alertname: InstanceSilent
        eval_time: 6m45s
        exp_alerts:
          - exp_labels: { service: orders, instance_id: a1 }
            exp_annotations: { summary: 'Instance a1 of orders is silent: it has crashed, is frozen or is cut off' }
      - { alertname: InstanceSilent, eval_time: 8m, exp_alerts: [] }

  - name: A frozen instance continues
    interval: 1m
    input_series:
      - { series: 'actorcluster_service_instance_state{node="n1",service="orders",instance_id="a1",state="working"}', values: 1 stale 1x1 }
      - { series: 'actorcluster_service_instance_state{node="n1",service="orders",instance_id="a1",state="silent"}', values: _ 1 stale }
    alert_rule_test:
      - alertname: InstanceSilent
        eval_time: 1m
        exp_alerts:
          - exp_labels: { service: orders, instance_id: a1 }
            exp_annotations: { summary: 'Instance a1 of orders is silent: it has crashed, is frozen or is cut off' }
      - { alertname: InstanceSilent, eval_time: 2m, exp_alerts: [] }

  - name: A table fails
    interval: 1m
    input_series:
      - { series: 'actorcluster_table_state{node="n1",table="Orders",state="failing"}', values: 1x6 stale }
      - { series: 'actorcluster_table_state{node="n2",table="Orders",state="failing"}', values: 1x6 stale }
      - { series: 'actorcluster_warning_info{node="n1",kind="table",text="x"}', values: 1x6 stale }
    alert_rule_test:
      - alertname: TableStands
        eval_time: 6m
        exp_alerts:
          - exp_labels: { table: Orders, state: failing }
            exp_annotations: { summary: 'Table Orders is failing: actorcluster table list' }
      - { alertname: TableStands, eval_time: 7m, exp_alerts: [] }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 6m, exp_samples: [{ labels: '{}', value: 1 }] }

  - name: A table has parked streams
    interval: 1m
    input_series:
      - { series: 'actorcluster_table_parked_streams{node="n1",table="Orders"}', values: 3x6 0 }
      - { series: 'actorcluster_table_parked_streams{node="n2",table="Orders"}', values: 3x6 0 }
      - { series: 'actorcluster_warning_info{node="n1",kind="rows",text="x"}', values: 1x6 stale }
    alert_rule_test:
      - alertname: TableHasParkedStreams
        eval_time: 6m
        exp_alerts:
          - exp_labels: { table: Orders }
            exp_annotations: { summary: '3 rows are missing or outdated: actorcluster table show Orders' }
      - { alertname: TableHasParkedStreams, eval_time: 7m, exp_alerts: [] }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 6m, exp_samples: [{ labels: '{}', value: 1 }] }

  - name: The archive lags
    interval: 1m
    input_series:
      - { series: 'actorcluster_archive_lag_seconds{node="n1"}', values: 59x3 120x3 }
      - { series: 'actorcluster_archive_lag_seconds{node="n2"}', values: 59x3 120x3 }
    alert_rule_test:
      - { alertname: ArchiveLags, eval_time: 3m, exp_alerts: [] }
      - alertname: ArchiveLags
        eval_time: 7m
        exp_alerts:
          - exp_annotations: { summary: 'A restore would lack the writes of the last 120 seconds: actorcluster status says why' }

  - name: The archive has had a gap for a day
    interval: 1m
    input_series:
      - { series: 'actorcluster_archive_gap_age_seconds{node="n1"}', values: 86340+60x1 }
    alert_rule_test:
      - alertname: ArchiveHasGap
        eval_time: 0m
        exp_alerts:
          - exp_annotations: { summary: 'Some recent times cannot be restored: actorcluster archive list' }
      - { alertname: ArchiveHasGap, eval_time: 1m, exp_alerts: [] }

  - name: No backup succeeds, until one node makes one
    interval: 1m
    input_series:
      - { series: 'actorcluster_backup_age_seconds{node="n1"}', values: 11000+60x17 }
      - { series: 'actorcluster_backup_age_seconds{node="n2"}', values: 11000+60x16 5 }
    alert_rule_test:
      - alertname: BackupOld
        eval_time: 16m
        exp_alerts:
          - exp_annotations: { summary: 'No scheduled backup has succeeded for three hours: actorcluster status says why' }
      - { alertname: BackupOld, eval_time: 17m, exp_alerts: [] }
