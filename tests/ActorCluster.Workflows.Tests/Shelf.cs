using ActorCluster.Client;

namespace ActorCluster.Tests.Workflows.Package;

[Topic("shelves")]
public sealed record Filled(int Units);

public sealed record Shelf(int Left)
{
    public static Shelf Create(Filled filled) => new(filled.Units);

    public Shelf Apply(Filled filled) => filled.Units == 0 ? throw new ArgumentException("no units") : new(Left + filled.Units);
}
