using ActorCluster.Client;
using ActorCluster.TemplateShop.Stock;

namespace ActorCluster.Benchmarks.Commands;

// The first 200 events of a cart each add a line, and each later one replaces a line.
public sealed record CartLine(string Item, string Title, decimal Price, int Count)
{
    public const int PerCart = 200;

    public static CartLine After(int events) => new($"item-{events % PerCart}", "Green tea, loose, 250 g", 4.95m, 1 + (events / PerCart));
}

[Aggregate(IsImmutable = true)]
public sealed record CartRecord(string Id, int Amount, List<CartLine> Lines) : IStock
{
    public static CartRecord Create(Moved moved) => new CartRecord("", 0, []).Apply(moved);

    public CartRecord Apply(Moved moved)
    {
        var place = Amount % CartLine.PerCart;
        return new(Id, Amount + moved.Amount, [.. Lines.Take(place), CartLine.After(Amount), .. Lines.Skip(place + 1)]);
    }
}

public sealed partial class CartClass : IStock
{
    public string Id { get; set; } = "";

    public int Amount { get; set; }

    public List<CartLine> Lines { get; set; } = [];

    public void Apply(Moved moved)
    {
        if (Amount < CartLine.PerCart)
        {
            Lines.Add(CartLine.After(Amount));
        }
        else
        {
            Lines[Amount % CartLine.PerCart] = CartLine.After(Amount);
        }

        Amount += moved.Amount;
    }
}
