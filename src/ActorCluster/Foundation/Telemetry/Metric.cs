namespace ActorCluster.Telemetry;

/// <summary>What kind of numbers a metric has.</summary>
internal enum MetricKind
{
    /// <summary>A number that goes up and down.</summary>
    Gauge,

    /// <summary>A number that only goes up while the node runs.</summary>
    Counter,

    /// <summary>Durations by their length.</summary>
    Histogram,
}

/// <summary>A tag of a number, such as the follower that it speaks of.</summary>
internal readonly record struct Tag(string Key, string Value);

/// <summary>One number, as it is now.</summary>
internal readonly record struct Sample(double Value, params Tag[] Tags);

/// <summary>The durations that have the same tags.</summary>
internal readonly record struct Durations(DurationHistogram Histogram, params Tag[] Tags);

/// <summary>A metric of a node.</summary>
/// <param name="Name">Its name in OpenTelemetry, such as <c>actorcluster.raft.term</c>.</param>
/// <param name="Kind">What kind of numbers it has.</param>
/// <param name="Unit">A unit of UCUM: <c>s</c>, <c>By</c>, or in braces what is counted; null for a number without one.</param>
/// <param name="Description">What it says.</param>
internal sealed record Metric(string Name, MetricKind Kind, string? Unit, string Description)
{
    /// <summary>The keys of its tags, apart from <c>node</c>.</summary>
    public IReadOnlyList<string> Labels { get; init; } = [];

    /// <summary>Reads the numbers of a gauge or counter where their owners keep them; called by any thread.</summary>
    public Func<IEnumerable<Sample>> Read { get; init; } = () => [];

    /// <summary>The parts of a histogram.</summary>
    public IReadOnlyList<Durations> Histograms { get; init; } = [];
}
