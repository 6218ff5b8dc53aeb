namespace ActorCluster.Benchmarks.Orders;

/// <summary>The connections that every measured application has to PostgreSQL.</summary>
internal static class Pool
{
    public static string For(string database) => $"{database};Pooling=true;Maximum Pool Size=32;Max Auto Prepare=64;No Reset On Close=true";
}
