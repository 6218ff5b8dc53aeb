using ActorCluster.Client;

namespace ActorCluster.TemplateShop.Stock;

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
