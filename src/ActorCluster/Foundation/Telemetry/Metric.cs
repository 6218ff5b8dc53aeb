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

    public static Metric Gauge(string name, string? unit, string description, Func<double> read) =>
        Gauges(name, unit, description, () => [new Sample(read())]);

    /// <summary>A gauge with any number of samples.</summary>
    public static Metric Gauges(string name, string? unit, string description, Func<IEnumerable<Sample>> read, params string[] labels) =>
        new($"actorcluster.{name}", MetricKind.Gauge, unit, description) { Read = read, Labels = labels };

    public static Metric Counters(string name, string unit, string description, Func<IEnumerable<Sample>> read, params string[] labels) =>
        Gauges(name, unit, description, read, labels) with { Kind = MetricKind.Counter };

    public static Metric Histogram(string name, string description, params IReadOnlyList<Durations> histograms) =>
        new($"actorcluster.{name}", MetricKind.Histogram, "s", description)
        {
            Histograms = histograms,
            Labels = [.. histograms[0].Tags.Select(tag => tag.Key)],
        };

    /// <summary>One sample for each value of an enum.</summary>
    public static IEnumerable<Sample> ByWord<T>(string label, Func<T, double> read) where T : struct, Enum =>
        Enum.GetValues<T>().Select(value => new Sample(read(value), new Tag(label, Words.Of(value))));

    /// <summary>Clamps a lag at zero. The two values have different owners and are read in turn, so the position may be ahead.</summary>
    public static double Lag(long last, long position) => Math.Max(0, last - position);
}
