using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Kv;
using ActorCluster.Grpc;
using ActorCluster.Grpc.Wire;
using ActorCluster.Keys;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Routing;
using Grpc.Core;
using static ActorCluster.Kv.Wire.AlarmRequest.Types;
using static ActorCluster.Routing.AccessRule;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Upkeep;

/// <summary>etcd's Maintenance service.</summary>
internal sealed class MaintenanceService(
    IReplica log, ResponseHeaders headers, MemberAlarms alarms, EtcdStatus status, BackupStream backups, LeaderMove leader)
    : Maintenance.MaintenanceBase
{
    public static void Declare(GrpcRoutes<MaintenanceService> ofNode)
    {
        var alarms = Call<AlarmRequest>((caller, alarm) => caller.RequireRoot(unless: alarm.Action == AlarmAction.Get)) with
        {
            Level = (_, alarm) => alarm is AlarmRequest { Action: AlarmAction.Get } ? Consistency.Local : Consistency.Linearizable,
        };
        ofNode.Method(nameof(Alarm), alarms, Audited.ByOperations, "maintenance/alarm");
        ofNode.Method(nameof(Status), Anyone, Audited.No, "maintenance/status");
        ofNode.Method(nameof(Defragment), Root, Audited.No, "maintenance/defragment");
        ofNode.Method(nameof(Snapshot), Local(Administrator),
            Audited.BesideLog("backup.save"), "maintenance/snapshot"); // Checked again once the node has caught up.
        ofNode.Method(nameof(MoveLeader), Local(Root), Audited.BesideLog("leader.move"), "maintenance/transfer-leadership");
        var ofSpace = ofNode with { Scope = RouteScope.Space };
        ofSpace.Method(nameof(Hash), Root, Audited.No, "maintenance/hash");
        ofSpace.Method(nameof(HashKV), Root, Audited.No, "maintenance/hashkv");
    }

    public override async Task<AlarmResponse> Alarm(AlarmRequest request, ServerCallContext context)
    {
        if (request.Action == AlarmAction.Get)
        {
            var read = await log.CatchUpAsync(Consistency.Local, context.CancellationToken);
            var wanted = alarms.All().Where(alarm => request.Alarm == AlarmType.None || alarm.Alarm == request.Alarm);
            return new AlarmResponse { Header = headers.Of(read), Alarms = { wanted } };
        }

        if (request.Alarm is not (AlarmType.Nospace or AlarmType.Corrupt))
        {
            return new AlarmResponse { Header = headers.Current() };
        }

        var answer = await log.ExecuteAsync(CommandBytes.Of(new Operation { Alarm = request }), context.CancellationToken);
        var response = new AlarmResponse { Header = headers.Of(answer.EnsureSuccess()) };
        if (request.Action == AlarmAction.Activate || answer.Results[0].AlarmWasRaised)
        {
            response.Alarms.Add(new AlarmMember { MemberID = request.MemberID, Alarm = request.Alarm });
        }

        // The client's next put is to meet the change.
        await log.CatchUpAsync(context.CancellationToken);
        return response;
    }

    public override async Task<StatusResponse> Status(StatusRequest request, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        var target = RequestTarget.Of(http);
        return status.Read(await target.Served.Gate.IdentifyViewerAsync(http, target.CertificateOf(http)));
    }

    public override Task Snapshot(
        SnapshotRequest request, IServerStreamWriter<SnapshotResponse> responseStream, ServerCallContext context) =>
        backups.SendAsync(responseStream, context);

    public override Task<MoveLeaderResponse> MoveLeader(MoveLeaderRequest request, ServerCallContext context) =>
        leader.MoveAsync(request, context);

    /// <summary>The store frees disk space by itself. This returns unused heap to the operating system.</summary>
    public override Task<DefragmentResponse> Defragment(DefragmentRequest request, ServerCallContext context)
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        return Task.FromResult(new DefragmentResponse { Header = headers.Current() });
    }

    public override async Task<HashResponse> Hash(HashRequest request, ServerCallContext context)
    {
        var ofKeys = await HashKV(new HashKVRequest(), context);
        return new HashResponse { Header = ofKeys.Header, Hash = ofKeys.Hash };
    }

    public override async Task<HashKVResponse> HashKV(HashKVRequest request, ServerCallContext context)
    {
        await log.CatchUpAsync(context.CancellationToken);
        var cancellation = context.CancellationToken;
        return await log.ReadKeysAsync(keys => HashOf(keys.Reader, new Revision(request.Revision), cancellation), cancellation);
    }

    private HashKVResponse HashOf(KeyReader keys, Revision through, CancellationToken cancellation)
    {
        if (keys.Check(through) is { } rejection)
        {
            throw GrpcErrors.Of(Failures.Of(rejection));
        }

        var hash = KeyHash.Of(keys, through, cancellation);
        return new HashKVResponse
        {
            Header = headers.Of(keys.Revision.Value),
            Hash = hash,
            HashRevision = keys.Resolve(through).Value,
            CompactRevision = keys.Compacted.Value > 0 ? keys.Compacted.Value : -1,
        };
    }
}
