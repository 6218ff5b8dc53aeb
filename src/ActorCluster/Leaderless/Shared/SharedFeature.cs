using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Storage;
using ActorCluster.Http;
using ActorCluster.Routing;
using ActorCluster.Settings;
using Akka.Actor;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Shared;

/// <summary>Counters, flags, sets and maps (CRDTs). They are not part of a log, and need remoting and gossip.</summary>
internal sealed class SharedFeature : ServedFeature, IDataBesideLog
{
    public override void Start(Replica replica)
    {
        if (replica.IsDefault)
        {
            var parts = replica.Services.Add(new SharedParts(replica.Settings, () => replica.Members, () => replica.View.MemberId));
            parts.AdmitLoss = replica.Log.Losses.Admit;
            var gate = replica.Scope.ActorOf(Props.Create<SharedGate>(parts, replica.View.Heap), SharedGate.Name);
            replica.Node.Services.Add(new SharedData(
                replica.Settings.Shared, replica.Settings.Requests.Timeout, replica.System, gate,
                () => replica.Capacity.GrowthProblemOf(HeapKind.SharedData))
            {
                Fence = replica.Node.Fence,
            });
        }
    }

    public override void Declare(RouteTable routes) =>
        SharedApi.Declare(routes.Http(RouteScope.BesideSpaces, replica => new SharedApi(replica.Shared)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => replica.SharedParts switch
    {
        { HasFailed: true } => ["shared data cannot be used at this node: its log says why"],
        { IsDiskFailing: true } => ["shared data cannot be written at this node: check its disk; its log says more"],
        { IsStalled: true, Counts: false } => ["this node's copy of shared data is new, and too few members answer to fill it"],
        _ => [],
    };

    public async Task<RemovalObstacle?> PrepareRemovalAsync(Replica replica, NodeId leaving) =>
        replica.SharedParts is { } parts && await new SharedTransfer(parts, replica.System).SpreadFromAsync(leaving) is { } problem
            ? new(problem)
            : null;

    public async Task<BackupPart> BackUpAsync(Replica replica, bool allowsStale, CancellationToken token)
    {
        var isWhole = replica.SharedParts is not { } parts || await new SharedTransfer(parts, replica.System).GatherAsync(token);
        string[] gaps = isWhole ? [] : ["any writes of shared data that did not reach this node"];
        try
        {
            return new(replica.IsDefault ? SharedBackup.Read(DataDirectory.SharedFile(replica.Settings)) : [], gaps);
        }
        catch (Exception cause) when (cause is SqliteException or FormatException)
        {
            return new([], [.. gaps, $"the shared data ({cause.Message})"]);
        }
    }

    public void Restore(Replica replica, IEnumerable<SideRecord> records, Configuration founders) =>
        SharedBackup.Restore(DataDirectory.SharedFile(replica.Settings), replica.System, records);
}

internal static class SharedServices
{
    extension(Replica replica)
    {
        public SharedData Shared => replica.Node.Services.Get<SharedData>();

        /// <summary>Null in a named space.</summary>
        public SharedParts? SharedParts => replica.Services.Find<SharedParts>();
    }
}
