using System.Text.Json.Serialization;

namespace ActorCluster;

/// <summary>What a member says of itself. It travels between nodes as JSON.</summary>
internal sealed record MemberReport(string Name, string Role, long Term, long Last, long Commit, long Applied)
{
    public long Revision { get; init; }

    /// <summary>The latest format of commands that it can apply; 0 from releases that do not tell.</summary>
    public int LogFormat { get; init; }

    /// <summary>Empty from releases that do not tell.</summary>
    public string Release { get; init; } = "";

    /// <summary>Where it serves Kafka clients; null if it does not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Kafka { get; init; }

    /// <summary>Null until the member has been watched for a moment.</summary>
    public RecentActivity? Recent { get; init; }

    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>What needs a person, but is no fault of the node.</summary>
    public IReadOnlyList<Concern> Concerns { get; init; } = [];

    public IReadOnlyList<BreakerReport> Breakers { get; init; } = [];

    /// <summary>The saga definitions that it would run as the leader. Null unless they were asked for, and while it stops.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyCollection<string>? SagaDefinitions { get; init; }

    /// <summary>The topics that its read models follow. Null unless definitions were asked for.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Core.Events.ProjectedOffset>? Projections { get; init; }

    /// <summary>The IDs of the saga actions that run in its process. Null unless they were asked for, and from earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyCollection<ulong>? SagaActions { get; init; }

    public MemberReport WithoutReasons() => this with { Breakers = [.. Breakers.Select(breaker => breaker with { Reason = null })] };
}

internal sealed record BreakerReport(string Name, string State, string? Reason, int Active, long Succeeded, long Failed, long Refused);

/// <summary>A member's last seconds.</summary>
/// <param name="PerSecond">Requests in each bucket of durations.</param>
/// <param name="FailedPerSecond">Those of them that the node could not do.</param>
/// <param name="EarlierCommit">Its commit index at least two seconds ago; 0 if that is not known.</param>
internal sealed record RecentActivity(IReadOnlyList<double> PerSecond, double FailedPerSecond, long EarlierCommit);

/// <summary>Something that needs a person, and the address of the view in which to act.</summary>
internal sealed record Concern(string Text, string? View = null, bool IsSevere = false)
{
    private const int MaxOfOneKind = 5;

    /// <summary>Replaces the end of a long list with one line that counts it.</summary>
    public static List<Concern> FirstFew(IEnumerable<Concern> concerns, Func<int, Concern> rest)
    {
        var all = concerns.ToList();
        return all.Count <= MaxOfOneKind ? all : [.. all.Take(MaxOfOneKind), rest(all.Count - MaxOfOneKind)];
    }
}
