namespace ActorCluster.Tests.Duties;

/// <summary>The audit records that the samples leave, each as "action target". A sample that is not listed must leave none.</summary>
internal static class AuditCases
{
    /// <summary>By the route's name. A * stands for any text.</summary>
    public static ILookup<string, string> OfRoutes { get; } = Parse("""
        /etcdserverpb.KV/DeleteRange | keys.delete the prefix 'k'
        /etcdserverpb.KV/Compact | keys.compact revision 2
        /actorcluster.topics.Topics/Import | topic.import t
        PUT /v1/topics/{topic} | topic.configure other
        PATCH /v1/topics/{topic} | topic.configure other
        DELETE /v1/topics/{topic} | topic.delete other
        POST /v1/topics/{topic}/transactions/abort | topic.abort-transaction topic/x
        DELETE /v1/topics/{topic}/stream | stream.erase topic
        POST /v1/topics/{topic}/tables/{table}/rebuild | table.rebuild topic/table
        POST /v1/topics/{topic}/tables/{table}/retry | table.retry topic/table
        DELETE /v1/topics/{topic}/tables/{table} | table.forget topic/table
        DELETE /v1/services/{service} | service.retire service
        PUT /v1/topics/{topic}/groups/{group} | group.configure topic/other
        PATCH /v1/topics/{topic}/groups/{group} | group.configure topic/other
        DELETE /v1/topics/{topic}/groups/{group} | group.delete topic/group
        POST /v1/topics/{topic}/groups/{group}/redrive | group.redrive topic/dead
        POST /v1/topics/{topic}/groups/{group}/pause | group.pause topic/group
        POST /v1/topics/{topic}/groups/{group}/dismiss | group.dismiss topic/group
        POST /v1/topics/{topic}/groups/{group}/resume | group.resume topic/group
        POST /v1/topics/{topic}/groups/{group}/seek | group.seek topic/group
        POST /v1/read-models/{name}/pause | read-model.pause name
        POST /v1/read-models/{name}/resume | read-model.resume name
        POST /v1/read-models/{name}/skip | read-model.skip name
        POST /v1/read-models/{name}/rebuild | read-model.rebuild name
        POST /v1/sagas/{id}/mend | saga.mend id
        POST /v1/sagas/{id}/skip | saga.skip id
        POST /v1/sagas/{id}/retry | saga.retry retried
        POST /v1/sagas/{id}/cancel | saga.cancel id
        DELETE /v1/sagas/{id} | saga.delete id
        POST /v1/workflows/{id}/suspend | workflow.suspend web
        POST /v1/workflows/{id}/resume | workflow.resume web
        POST /v1/workflows/{id}/rewind | workflow.rewind web
        POST /v1/workflows/{id}/dismiss | workflow.dismiss web
        POST /v1/workflows/{id}/cancel | workflow.cancel canceled
        POST /v1/workflows/{id}/terminate | workflow.terminate web
        POST /v1/workflows/{id}/restart | workflow.restart ended
        DELETE /v1/workflows/{id} | workflow.purge web
        POST /v1/workflow-changes/cancel | workflow.cancel *
        POST /v1/workflow-changes/terminate | workflow.terminate *
        POST /v1/workflow-limits/{kind}/{name} | workflow-limit.set activity/name
        POST /v1/workflow-limits/{kind}/{name}/pause | workflow-limit.pause activity/name
        POST /v1/workflow-limits/{kind}/{name}/resume | workflow-limit.resume activity/name
        POST /v1/workflow-limits/{kind}/{name}/reset | workflow-limit.reset activity/name
        DELETE /v1/workflow-limits/{kind}/{name} | workflow-limit.delete activity/name
        /TaskHubSidecarService/SuspendInstance | workflow.suspend id
        /TaskHubSidecarService/ResumeInstance | workflow.resume id
        /TaskHubSidecarService/RewindInstance | workflow.rewind id
        /TaskHubSidecarService/TerminateInstance | workflow.terminate id
        /TaskHubSidecarService/RestartInstance | workflow.restart id
        /TaskHubSidecarService/PurgeInstances | workflow.purge id
        PUT /v1/topics/{topic}/groups/{group}/workflow | subscription.put carts/group
        DELETE /v1/topics/{topic}/groups/{group}/workflow | subscription.delete idle/group
        PUT /v1/schedules/{name} | schedule.put new
        POST /v1/schedules/{name}/trigger | schedule.trigger name
        POST /v1/schedules/{name}/pause | schedule.pause name
        POST /v1/schedules/{name}/resume | schedule.resume name
        DELETE /v1/schedules/{name} | schedule.delete name
        PUT /v1/topics/{topic}/forwards/{space}/{source} | forward.put new/other/source
        DELETE /v1/topics/{topic}/forwards/{space}/{source} | forward.delete copy/other/source
        PUT /v1/topics/{topic}/spread | topic.spread wide
        /etcdserverpb.Maintenance/Snapshot | backup.save
        /etcdserverpb.Maintenance/MoveLeader | leader.move n1
        POST /v1/time/reset | time.reset
        POST /v1/breakers/{name}/isolate | breaker.isolate name
        POST /v1/breakers/{name}/reset | breaker.reset name
        POST /ui/api/breakers/isolate | breaker.isolate name at n1
        POST /ui/api/breakers/reset | breaker.reset name at n1
        PUT /v1/cluster/pause | cluster.pause
        DELETE /v1/cluster/pause | cluster.resume
        PUT /v1/spaces/{space} | space.create space
        PUT /v1/spaces/{space}/quota | space.set-quota other to 1000000 bytes
        PUT /v1/spaces/{space}/rate-limit | space.set-rate-limit other to 1000000 writes/s, unchanged bytes/s
        PUT /v1/spaces/{space}/pause | space.pause other
        DELETE /v1/spaces/{space}/pause | space.resume other
        DELETE /v1/spaces/{space} | role.revoke-permission the prefix '+spaces/other/' from eve; space.delete other
        POST /v1/spaces/{space}/restore | space.restore shop
        POST /v1/spaces/{space}/rebuild | space.rebuild shop
        PUT /v1/members/{member}/drain | member.drain n1
        DELETE /v1/members/{member}/drain | member.cancel-drain n1
        /etcdserverpb.Cluster/MemberAdd | member.add *9 at 127.0.0.1:*
        /etcdserverpb.Cluster/MemberPromote | member.promote *9
        /etcdserverpb.Cluster/MemberUpdate | member.update *9
        /etcdserverpb.Cluster/MemberRemove | member.remove *9
        /etcdserverpb.Auth/Authenticate | login
        POST /ui/api/login | login
        /etcdserverpb.Auth/UserAdd | user.add new
        /etcdserverpb.Auth/UserDelete | user.delete u
        /etcdserverpb.Auth/UserChangePassword | user.change-password u
        /etcdserverpb.Auth/UserGrantRole | user.grant-role eve to u
        /etcdserverpb.Auth/UserRevokeRole | user.revoke-role r from u
        /etcdserverpb.Auth/RoleAdd | role.add new
        /etcdserverpb.Auth/RoleDelete | role.delete r
        /etcdserverpb.Auth/RoleGrantPermission | role.grant-permission read for 'l' to r
        /etcdserverpb.Auth/RoleRevokePermission | role.revoke-permission 'k' from r
        /etcdserverpb.Auth/AuthDisable | auth.disable
        /etcdserverpb.Auth/AuthEnable | auth.enable
        """);

    /// <summary>The actions of the routes whose samples find nothing to change. Only their denials leave a record.</summary>
    public static ILookup<string, string> OfIdleRoutes { get; } = Parse("""
        POST /v1/workflows/{id}/retry | workflow.retry
        POST /v1/workflows/{id}/skip | workflow.skip
        POST /v1/workflows/{id}/fail | workflow.fail
        POST /v1/workflow-changes/retry | workflow.retry
        POST /v1/workflow-changes/rewind | workflow.rewind
        POST /v1/workflow-changes/dismiss | workflow.dismiss
        POST /v1/losses/accept | loss.accept
        """);

    /// <summary>By the API's key.</summary>
    public static ILookup<string, string> OfKafka { get; } = Parse("""
        19 | topic.create new
        20 | topic.delete t
        21 | topic.delete-records t/0 before 1
        33 | topic.configure t
        37 | topic.add-partitions t
        42 | group.delete g
        44 | topic.configure t
        47 | group.delete-offsets g
        """);

    /// <summary>The descriptions of the operations' samples, by their types.</summary>
    public static ILookup<string, string> OfOperations { get; } = Parse("""
        Compact | keys.compact revision 1
        SetAlarm | alarm.disarm Nospace
        ConfigureTopic | topic.configure t
        ImportEvents | topic.import imported
        DeleteTopic | topic.delete none
        ConfigureGroup | group.configure t/g
        RedriveGroup | group.redrive t/g*
        SeekGroup | group.seek t/g
        DeleteGroup | group.delete t/none
        AcceptLoss | loss.accept none from 1 to 1
        EraseStream | stream.erase none
        ForgetStream | stream.forget none
        ShapeTopic | topic.c*
        DeleteRecords | topic.delete-records none/0 before -1
        AbortTransaction | topic.abort-transaction none/none
        DeleteOffsets | group.delete-offsets g
        DeleteKafkaGroup | group.delete g
        AdvanceSaga | saga.advance none
        DeleteSaga | saga.delete none
        TerminateWorkflow | workflow.terminate none
        CancelWorkflow | workflow.cancel none
        SuspendWorkflow | workflow.suspend none
        ResumeWorkflow | workflow.resume none
        RewindWorkflow | workflow.rewind none
        DismissFailure | workflow.dismiss none
        PurgeWorkflow | workflow.purge none
        RetryParkedWork | workflow.retry none
        ResolveWork | workflow.retry none
        GuardedChange | workflow.* none
        Enable | auth.enable
        Disable | auth.disable
        AddUser | user.add u
        DeleteUser | user.delete u
        ChangePassword | user.change-password u
        GrantRole | user.grant-role r to u
        RevokeRole | user.revoke-role r from u
        AddRole | role.add r
        DeleteRole | role.delete r
        GrantPermission | role.grant-permission read for 'k' to r
        RevokePermission | role.revoke-permission 'k' from r
        SetSpaceQuota | space.set-quota none to 1 bytes
        SetRateLimit | space.set-rate-limit none to 1 writes/s, 2 bytes/s
        """);

    private static ILookup<string, string> Parse(string lines) =>
        lines.Split('\n').Select(line => line.Split('|', StringSplitOptions.TrimEntries)).ToLookup(parts => parts[0], parts => parts[1]);
}
