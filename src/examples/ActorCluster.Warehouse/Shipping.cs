using ActorCluster.Client;

namespace ActorCluster.Warehouse;

/// <summary>The reader's builds. Each has its own class of the event, and enters its value into the books.</summary>
internal static class Shipping
{
    public const string Group = "shipping";
    public const string Key = "all";

    [Topic("books")]
    public sealed record Shipped(int Value);

    public sealed record Books(long Value)
    {
        public static Books Create(Shipped first) => new(first.Value);

        public Books Apply(Shipped next) => new(Value + next.Value);
    }

    public sealed class First : ITopicHandler<First.OrderPlaced>
    {
        public Task HandleAsync(TopicEvent<OrderPlaced> received, CancellationToken cancellationToken) =>
            received.Commit.UpdateAsync<Books>(Key, _ => [new Shipped(received.Data.Total)]);

        [Topic("orders")]
        public sealed record OrderPlaced(int Total);
    }

    public sealed class Renamed : ITopicHandler<Renamed.OrderPlaced>
    {
        public Task HandleAsync(TopicEvent<OrderPlaced> received, CancellationToken cancellationToken) =>
            received.Commit.UpdateAsync<Books>(Key, _ => [new Shipped(received.Data.Amount!.Value)]);

        [Topic("orders")]
        public sealed record OrderPlaced(int? Amount);
    }
}
