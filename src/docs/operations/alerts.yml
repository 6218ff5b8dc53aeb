# One cause gives one alert. So most rules merge what all nodes report, and some give way to the alert of their cause.
groups:
  - name: actorcluster
    interval: 5s   # Prometheus's default of a minute would delay each alert by up to two
    rules:
      - alert: NodeDown
        expr: up{job="actorcluster"} == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} is down or frozen"
      - alert: NodeWarns
        # Warnings of the other kinds have their own alerts.
        expr: max by (text, space) (actorcluster_warning_info{kind="other"})
        for: 1m
        annotations:
          summary: >-
            {{ $labels.text }} (at
            {{- range printf "actorcluster_warning_info{text=%q,space=%q}" $labels.text $labels.space | query | sortByLabel "node" }}
            {{ .Labels.node }}{{ end }})
      - alert: QuotaNear
        expr: max(actorcluster_keys_size_bytes / (actorcluster_keys_quota_bytes > 0)) > 0.8
        for: 1m
        annotations:
          summary: "The keys are near their quota: delete some and compact"
      - alert: SpaceQuotaNear
        expr: max by (space) (actorcluster_space_size_bytes / actorcluster_space_quota_bytes) > 0.8
        for: 1m
        annotations:
          summary: "Space {{ $labels.space }} is near its quota: delete data, or raise the quota"
      - alert: DiskNearlyFull
        expr: actorcluster_disk_used_bytes / (actorcluster_disk_used_bytes + actorcluster_disk_free_bytes) > 0.8
        for: 5m
        annotations:
          summary: "The disk of {{ $labels.node }} is more than 80 % full"
      - alert: ReplicasMissing
        expr: max(actorcluster_members_missing + actorcluster_spaces_missing_replicas) > 0 unless on () up{job="actorcluster"} == 0
        for: 5m
        annotations:
          summary: "Replicas are missing: actorcluster status names them"
      - alert: MajorityInOneZone
        expr: max(actorcluster_members_majority_in_one_zone + actorcluster_spaces_majority_in_one_zone) > 0
        for: 15m
        annotations:
          summary: "An outage of one zone would stop the cluster or a space: actorcluster status names it"
      - alert: DeadLetters
        expr: max by (topic, group) (actorcluster_consumer_group_dead_letters) > 0
        for: 1m
        annotations:
          summary: "{{ $labels.group }} has given up on events of {{ $labels.topic }}"
      - alert: MissedEvents
        expr: max by (topic, group) (actorcluster_consumer_group_missed) > 0
        annotations:
          summary: "Retention has removed events of {{ $labels.topic }} before {{ $labels.group }} handled them: see group dismiss"
      - alert: GroupFallsBehind
        expr: >-
          max by (topic, group) (min_over_time(actorcluster_consumer_group_lag[10m]) > 0
          and resets(actorcluster_consumer_group_lag[10m]) == 0)
          unless on (topic, group) actorcluster_consumer_group_dead_letters > 0
        for: 5m
        annotations:
          summary: "The lag of {{ $labels.group }} on {{ $labels.topic }} has not fallen for 10 minutes: look at its consumers"
      - alert: ReadModelSkips
        expr: max by (read_model) (actorcluster_read_model_skipped) > 0
        for: 1m
        annotations:
          summary: "Events are missing: actorcluster readmodel show {{ $labels.read_model }}"
      - alert: StepFails
        expr: actorcluster_saga_step_failures >= 3
        for: 1m
        annotations:
          summary: "Step {{ $labels.step }} of {{ $labels.definition }} keeps failing"
      - alert: NoLeader
        expr: count(actorcluster_raft_has_leader == 0)
        for: 30s
        annotations:
          summary: >-
            No leader at
            {{- range query "actorcluster_raft_has_leader == 0" | sortByLabel "node" }} {{ .Labels.node }}{{ end }}:
            most members are down, or cannot be reached from there
      - alert: FollowerFallsBehind
        expr: max by (follower) (actorcluster_raft_follower_lag) > 10000 unless on () up{job="actorcluster"} == 0
        for: 5m
        annotations:
          summary: "{{ $labels.follower }} is {{ $value }} entries behind: its disk or network is too slow"
      - alert: SlowDisk
        expr: histogram_quantile(0.99, rate(actorcluster_journal_write_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        annotations:
          summary: "The disk of {{ $labels.node }} takes longer than 100 ms for one write in a hundred"
      - alert: RequestsFail
        expr: sum by (node) (rate(actorcluster_request_duration_seconds_count{outcome="failed"}[5m])) > 1
        for: 5m
        annotations:
          summary: "{{ $labels.node }} fails {{ $value }} requests per second"
      - alert: ServiceDown
        expr: min by (breaker) (actorcluster_breaker_state{state="closed", breaker!~"activity:.*@.*"}) == 0
        for: 1m
        annotations:
          summary: >-
            The breaker of {{ $labels.breaker }} lets no call through.
            {{- range printf "topk(1, actorcluster_breaker_last_error{breaker=%q})" $labels.breaker | query }}
            Its last error: {{ .Labels.error }}{{ end }}
      - alert: CallsHeld
        expr: max by (name, space) (actorcluster_workflow_held_calls) > 0
        for: 15s
        annotations:
          summary: >-
            {{ $value }} calls of {{ $labels.name }} wait behind open circuits.
            {{- range printf "topk(1, actorcluster_workflow_held_calls{name=%q,space=%q})" $labels.name $labels.space | query }}
            The last error: {{ .Labels.error }}{{ end }}
      - alert: SagaStuck
        expr: max(actorcluster_sagas{status="stuck"}) > 0
        annotations:
          summary: "{{ $value }} sagas need an operator: actorcluster saga list --status stuck"
      - alert: WorkflowsStuck
        # A problem has no warning if it follows from another one, such as an open circuit.
        expr: >-
          max by (problem) (actorcluster_workflow_problems) > 0
          and on (problem) label_replace(actorcluster_warning_info, "problem", "$1", "kind", "(.*)")
        for: 5m
        annotations:
          summary: "Workflows need an operator: actorcluster workflow list --problem {{ $labels.problem }}"
      - alert: WorkflowQueueOld
        expr: max by (kind, name) (actorcluster_workflow_queue_age_seconds) > 300 and on () actorcluster_warning_info{kind="queue"}
        annotations:
          summary: "{{ $labels.name }} has waited for a worker for {{ $value }} seconds: actorcluster workflow workers"
      - alert: NoWorkingInstance
        expr: max by (service, space) (actorcluster_service_state{state="down"}) > 0
        for: 15s
        annotations:
          summary: "Service {{ $labels.service }} has no working instance: actorcluster service list"
      - alert: TooFewInstances
        expr: max by (service, space) (actorcluster_service_missing_instances) > 0
        for: 15s
        annotations:
          summary: "Service {{ $labels.service }} lacks {{ $value }} of the instances that it needs: actorcluster service list"
      - alert: InstanceHasProblem
        expr: max by (service, space, instance_id, cause) (actorcluster_service_problem) > 0
        for: 15s
        annotations:
          summary: "Instance {{ $labels.instance_id }} has a problem ({{ $labels.cause }}): actorcluster service show {{ $labels.service }}"
      - alert: InstanceSilent
        # An instance is silent for only 15 s, and Alertmanager can hold an alert back for 5 minutes. So 6 minutes as gone count too.
        expr: >-
          max by (service, space, instance_id) (actorcluster_service_instance_state{state=~"silent|gone"})
          and max by (service, space, instance_id) (max_over_time(actorcluster_service_instance_state{state!="gone"}[6m]))
        annotations:
          summary: "Instance {{ $labels.instance_id }} of {{ $labels.service }} is silent: it has crashed, is frozen or is cut off"
      - alert: TableStands
        # A table has no warning of its own while its service has one for the same cause.
        expr: >-
          max by (table, space, state) (actorcluster_table_state{state=~"failing|silent"}) > 0
          and on () actorcluster_warning_info{kind="table"}
        for: 5m
        annotations:
          summary: "Table {{ $labels.table }} is {{ $labels.state }}: actorcluster table list"
      - alert: TableHasParkedStreams
        expr: max by (table, space) (actorcluster_table_parked_streams) > 0
        for: 5m
        annotations:
          summary: "{{ $value }} rows are missing or outdated: actorcluster table show {{ $labels.table }}"
      - alert: ArchiveLags
        expr: max(actorcluster_archive_lag_seconds) > 60
        for: 2m
        annotations:
          summary: "A restore would lack the writes of the last {{ $value }} seconds: actorcluster status says why"
      - alert: ArchiveHasGap
        expr: min(actorcluster_archive_gap_age_seconds) < 24 * 3600
        annotations:
          summary: "Some recent times cannot be restored: actorcluster archive list"
      - alert: BackupOld
        expr: min(actorcluster_backup_age_seconds) > 3 * 3600
        for: 15m
        annotations:
          summary: "No scheduled backup has succeeded for three hours: actorcluster status says why"
