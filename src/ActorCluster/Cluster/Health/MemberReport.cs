using System.Text.Json.Serialization;
using ActorCluster.Admission;
using ActorCluster.Breakers;
using ActorCluster.Peers;

namespace ActorCluster.Health;

/// <summary>What a member says of itself. It travels between nodes as JSON.</summary>
internal sealed record MemberReport(string Name, string Role, long Term, long Last, long Commit, long Applied)
{
    /// <summary>Nodes ask each other: an embedded node may have no HTTP address, and a browser may reach only one node.</summary>
    public static readonly Question<NoArguments, MemberReport> Question = new(Abilities.Address, TimeSpan.FromSeconds(1));

    public long Revision { get; init; }

    /// <summary>The latest format of commands that it can apply.</summary>
    public int LogFormat { get; init; }

    public string Release { get; init; } = "";

    /// <summary>Where it serves Kafka clients; null if it does not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Kafka { get; init; }

    /// <summary>Null until the member has been watched for a moment.</summary>
    public RecentActivity? Recent { get; init; }

    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The warnings that have a link into the dashboard.</summary>
    public IReadOnlyList<Concern> Concerns { get; init; } = [];

    public IReadOnlyList<BreakerReport> Breakers { get; init; } = [];

    public BackupAges? Backups { get; init; }

    public MemberReport WithoutReasons() => this with { Breakers = [.. Breakers.Select(breaker => breaker with { Reason = null })] };
}

/// <summary>A member's last seconds.</summary>
/// <param name="PerSecond">Requests in each bucket of durations.</param>
/// <param name="FailedPerSecond">Those of them that the node could not do.</param>
/// <param name="EarlierCommit">Its commit index at least two seconds ago; 0 if that is not known.</param>
internal sealed record RecentActivity(IReadOnlyList<double> PerSecond, double FailedPerSecond, long EarlierCommit);
