using ActorCluster.Client;

namespace ActorCluster.Benchmarks.Commands;

// Marten generates code that calls its types, so they are public.
[Topic("stock")]
public sealed record Moved(int Amount);

public interface IStock
{
    int Amount { get; }
}

public sealed record StockRecord(string Id, int Amount) : IStock
{
    public static StockRecord Create(Moved moved) => new("", moved.Amount);

    public StockRecord Apply(Moved moved) => this with { Amount = Amount + moved.Amount };
}

public sealed partial class StockClass : IStock
{
    public string Id { get; set; } = "";

    public int Amount { get; set; }

    public void Apply(Moved moved) => Amount += moved.Amount;
}
