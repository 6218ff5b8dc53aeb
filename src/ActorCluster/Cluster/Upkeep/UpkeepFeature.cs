namespace ActorCluster.Upkeep;

/// <summary>The care of a replica's files: scrub, repair, erasure and disk space.</summary>
internal sealed class UpkeepFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [];

    public override void Start(Replica replica) => replica.Scope.ActorOf(UpkeepActor.Props(() => replica), UpkeepActor.Name);

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => replica.View.ErasureProblem is { } obstacle
        ? [$"erased events are still in this node's files{(withCauses ? $": {obstacle}" : "")}"]
        : [];
}
