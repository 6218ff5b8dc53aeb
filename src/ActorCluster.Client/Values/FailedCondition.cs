using System.Globalization;

namespace ActorCluster.Client.Values;

/// <summary>The condition that a conflict names. Two conflicts have equal conditions if no other writer explains the second.</summary>
/// <param name="Kind"><c>stream</c>, <c>topic</c> or <c>key</c>.</param>
/// <param name="Topic">Empty for a key.</param>
/// <param name="Key">Empty for a topic. A long or binary key is replaced by its hash.</param>
/// <param name="Number">The expected version, offset or revision. A condition without one has the revision of the key that it met.</param>
internal sealed record FailedCondition(string Kind, string Topic, string Key, long Number)
{
    /// <summary>The metadata of a failed gRPC call, and the property of a workflow's failed commit, that has the condition.</summary>
    public const string Header = "actorcluster-condition";

    public const string OfStream = "stream";

    /// <summary>Stands in for a condition that the cluster has not named, as in an earlier workflow's history.</summary>
    /// <param name="description">Differs between two conflicts if their conditions do.</param>
    public static FailedCondition Unnamed(string description) => new(Kind: "", Topic: "", description, Number: 0);

    /// <param name="text">The four parts with spaces between them, and the key percent-encoded.</param>
    /// <returns>Null for any other text.</returns>
    public static FailedCondition? Parse(string? text) =>
        text?.Split(' ') is [var kind, var topic, var key, var last] && long.TryParse(last, CultureInfo.InvariantCulture, out var number)
            ? new(kind, topic, Uri.UnescapeDataString(key), number)
            : null;
}
