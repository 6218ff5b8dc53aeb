using ActorCluster.Client;

namespace ActorCluster.Tests.Client.Streams.Decisions;

[Topic("products")]
public sealed record Stocked(int Units);

[Topic("wishes")]
public sealed record Wished(string Product);

public sealed class SoldOutException() : Exception("sold out");

public sealed record Product(int Left)
{
    public static Product Create(Stocked stocked) => new Product(0).Apply(stocked);

    public static Func<Product?, Stocked[]> Add(int units) => _ => [new(units)];

    public static Func<Product?, Stocked[]> Take(int units) =>
        product => product?.Left >= units ? [new(-units)] : throw new SoldOutException();

    public Product Apply(Stocked stocked) => stocked.Units == 0 ? throw new ArgumentException("no units") : new(Left + stocked.Units);
}
