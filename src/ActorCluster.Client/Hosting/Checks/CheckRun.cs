using System.Diagnostics;
using System.Globalization;

namespace ActorCluster.Client.Hosting.Checks;

internal enum CheckOutcome
{
    Ok,

    /// <summary>It breaks nothing, such as a pending migration.</summary>
    Note,

    /// <summary>Rows would change.</summary>
    Change,

    Break,

    /// <summary>The part could not be checked.</summary>
    Error,
}

/// <summary>One line of the check's output.</summary>
/// <param name="Subject">A topic, table, handler or workflow.</param>
/// <param name="Space">Null for the space of the host's client.</param>
/// <param name="Outcome">What it means for the deployment.</param>
/// <param name="Message">The same in words.</param>
/// <param name="Count">How many streams, rows, events or instances it concerns.</param>
/// <param name="Examples">The first of those.</param>
internal sealed record CheckResult(
    string Subject, string? Space, CheckOutcome Outcome, string Message, long Count, IReadOnlyList<string> Examples);

/// <summary>Counts things, and keeps only the first few, so that memory does not grow with the data.</summary>
internal sealed class Tally
{
    private const int MaxExamples = 3;
    private const int MaxExampleLength = 400;

    public long Count { get; private set; }

    public List<string> Examples { get; } = [];

    public void Add(string example)
    {
        if (++Count <= MaxExamples)
        {
            Examples.Add(Messages.InstanceReport.Cut(example, MaxExampleLength));
        }
    }

    public override string ToString() => $"({string.Join("; ", Examples)}{(Count > Examples.Count ? "; ..." : "")})";
}

/// <summary>The check of one space. Its parts run one at a time.</summary>
internal sealed class CheckRun(ActorClusterClient cluster, string? space, int? sample, TextWriter progress, CancellationToken cancellation)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    private readonly Stopwatch _sinceShown = Stopwatch.StartNew();

    public ActorClusterClient Cluster => cluster;

    /// <inheritdoc cref="CheckResult.Space"/>
    public string? Space => space;

    /// <inheritdoc cref="CheckOptions.Sample"/>
    public int? Sample => sample;

    public CancellationToken Cancellation => cancellation;

    public required CheckedBuild Build { get; init; }

    public List<CheckResult> Results { get; } = [];

    /// <summary>The aggregates whose streams were loaded.</summary>
    public HashSet<(string Topic, Type Class)> Loaded { get; } = [];

    public static string Number(long count) => count.ToString("N0", CultureInfo.InvariantCulture);

    /// <summary>Such as "500,000 streams", or "a sample of 1,000 streams".</summary>
    public string Amount(long count, string things) => $"{(sample is null ? "" : "a sample of ")}{Number(count)} {things}";

    public void Add(string subject, CheckOutcome outcome, string message, long count = 0) =>
        Results.Add(new(subject, space, outcome, message, count, []));

    /// <summary>Adds nothing if the tally is empty. The message follows the count.</summary>
    public void Add(string subject, CheckOutcome outcome, Tally found, string message)
    {
        if (found.Count > 0)
        {
            Results.Add(new(subject, space, outcome, $"{Number(found.Count)} {message} {found}", found.Count, found.Examples));
        }
    }

    public void ShowProgress(string subject, long count, string things, double? share = null)
    {
        if (_sinceShown.Elapsed >= ProgressInterval)
        {
            progress.WriteLine($"{subject}: {Number(count)} {things} so far{(share is { } done ? $" ({100 * done:0} %)" : "")}");
            _sinceShown.Restart();
        }
    }
}
