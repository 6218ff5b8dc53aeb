namespace ActorCluster.Breakers;

/// <summary>Circuit breakers. They belong to the node, so all its replicas share them.</summary>
internal sealed class BreakersFeature(CircuitBreakers breakers) : Feature
{
    public override void Start(Replica replica)
    {
        if (replica.IsDefault)
        {
            replica.Node.Services.Add(breakers).Start(replica.System, replica.Settings.Breakers);
        }
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => breakers.Warnings(withCauses);
}

internal static class BreakerServices
{
    extension(Replica replica)
    {
        public CircuitBreakers Breakers => replica.Node.Services.Get<CircuitBreakers>();
    }
}
