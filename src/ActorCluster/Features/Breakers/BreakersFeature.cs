namespace ActorCluster.Breakers;

/// <summary>Circuit breakers. They belong to the node, so all its replicas share them.</summary>
internal sealed class BreakersFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [];

    public override void Start(Replica replica)
    {
        if (replica.IsDefault)
        {
            replica.Breakers.Start(replica.System, replica.Settings.Breakers);
        }
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => replica.Breakers.Warnings(withCauses);
}

internal static class BreakerServices
{
    extension(Replica replica)
    {
        public CircuitBreakers Breakers => replica.Node.Services.Get<CircuitBreakers>();
    }
}
