using ActorCluster.Client;

namespace ActorCluster.Warehouse;

/// <summary>The publisher's event in each of its builds.</summary>
internal static class Orders
{
    public static class First
    {
        [Topic("orders")]
        public sealed record OrderPlaced(int Total);
    }

    public static class WithBoth
    {
        [Topic("orders")]
        public sealed record OrderPlaced(int Total, int? Amount);
    }

    public static class Renamed
    {
        [Topic("orders")]
        public sealed record OrderPlaced(int? Amount);
    }
}
