using ActorCluster.Core;

namespace ActorCluster.Shared;

/// <summary>Counters, flags, sets and maps (CRDTs). They are not part of a log, and need remoting and gossip.</summary>
internal sealed class SharedFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [];

    public override void Start(Replica replica)
    {
        if (replica is { IsDefault: true, IsSimulated: false })
        {
            var parts = replica.Services.Add(new SharedParts(replica.Settings, () => replica.Members, () => replica.View.MemberId));
            var gate = replica.Scope.ActorOf(SharedGate.Props(parts), SharedGate.Name);
            var data = replica.Node.Services.Add(new SharedData(replica.Settings, replica.System, gate));
            data.GrowthProblem = () => replica.Log.Admission.Capacity.GrowthProblem;
        }
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => replica.SharedParts switch
    {
        { HasFailed: true } => ["shared data cannot be used at this node: its log says why"],
        { IsDiskFailing: true } => ["shared data cannot be written at this node: check its disk; its log says more"],
        { IsStalled: true, Counts: false } => ["this node's copy of shared data is new, and too few members answer to fill it"],
        _ => [],
    };

    public override async Task<string?> PrepareRemovalAsync(Replica replica, NodeId leaving) =>
        replica.SharedParts is { } parts ? await new SharedTransfer(parts, replica.System).HandOverAsync(leaving) : null;
}

internal static class SharedServices
{
    extension(Replica replica)
    {
        public SharedData Shared => replica.Node.Services.Get<SharedData>();

        /// <summary>Null in a named space, and in a simulation.</summary>
        public SharedParts? SharedParts => replica.Services.Find<SharedParts>();
    }
}
