using ActorCluster.Client;

namespace ActorCluster.Benchmarks.Waits;

[Topic("tallies")]
internal sealed record Counted;

/// <summary>The aggregate that waiting workflows watch.</summary>
internal sealed record Tally(int Count)
{
    public static Tally Create(Counted first) => new(1);

    public Tally Apply(Counted next) => new(Count + 1);

    /// <summary>Is safe to repeat.</summary>
    public static Counted[] RaiseTo(Tally? tally, int count) => (tally?.Count ?? 0) < count ? [new()] : [];
}
