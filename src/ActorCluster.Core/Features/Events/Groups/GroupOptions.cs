using System.Text.Json.Serialization;

namespace ActorCluster.Core.Events;

/// <summary>How a consumer group treats its members and their failures. Times are milliseconds, at most a day.</summary>
internal sealed record GroupOptions
{
    /// <summary>How long a member may hold an event without acknowledging or extending it.</summary>
    public long RedeliverAfterMs { get; init; } = 30_000;

    /// <summary>A member that holds no event and is silent for so long loses its keys; at least 1000.</summary>
    public long SessionTimeoutMs { get; init; } = 10_000;

    /// <summary>After so many failed attempts an event becomes a dead letter; 0: never.</summary>
    public int MaxAttempts { get; init; } = 10;

    /// <summary>The pause after an event's first failure. It doubles with each further one.</summary>
    public long BackoffMs { get; init; } = 1000;

    /// <summary>The longest such pause.</summary>
    public long MaxBackoffMs { get; init; } = 60_000;

    /// <summary>Where dead letters are published; null: <c>TOPIC.GROUP.dead</c>.</summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>Whether later events of a dead letter's key wait until it is redriven or discarded.</summary>
    public bool BlockKey { get; init; }

    /// <summary>Where the cluster pushes the events; null: members ask for them.</summary>
    public Webhook? Webhook { get; init; }

    /// <summary>Which events the group gets; null: all. An empty filter is the same as none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public GroupFilter? Filter { get; init => field = value == GroupFilter.Empty ? null : value; }

    // Entries of the log rely on these values: other defaults would replay to another state.
    internal static GroupOptions Default { get; } = new();

    internal long BackoffAfter(int failures) => Math.Min(MaxBackoffMs, BackoffMs << Math.Min(failures - 1, 30));
}

/// <summary>A service that is sent each event of a group as an HTTP POST.</summary>
/// <param name="Url">An http or https URL.</param>
/// <param name="Secret">
/// Signs the requests: any text, <c>whsec_</c> and base64, or <c>{secrets.NAME}</c> for a secret in the settings of the nodes.
/// Where a group is shown, it is empty unless it is such a name.
/// </param>
/// <param name="CloudEvents">Whether the body is a structured CloudEvent.</param>
internal sealed record Webhook(string Url, string Secret, bool CloudEvents = false)
{
    /// <summary>The only member of a group with a web hook.</summary>
    public const string Member = "webhook";

    /// <summary>Stands before a secret that is base64.</summary>
    public const string SecretPrefix = "whsec_";

    private const string NamePrefix = "{secrets.";

    /// <summary>NAME if the secret is <c>{secrets.NAME}</c>; otherwise null.</summary>
    public string? SecretName() =>
        Secret.StartsWith(NamePrefix, StringComparison.Ordinal) && Secret.EndsWith('}') ? Secret[NamePrefix.Length..^1] : null;

    internal Webhook WithoutSecret() => SecretName() is null ? this with { Secret = "" } : this;

    /// <summary>The URL, without the secret.</summary>
    public override string ToString() => Url;
}
