namespace ActorCluster.Client.Messages;

// The bodies of the routes that publish events and store snapshots. The OpenAPI document is made from them.
internal sealed record PublishBody(
    IReadOnlyList<NewEventBody> Events, long? ExpectedLastOffset = null, Dictionary<string, long>? ExpectedVersions = null,
    DateTimeOffset? DeliverAt = null, long? DelayMs = null);

internal sealed record NewEventBody(
    object Data, string Type = "", string Key = "", string? MessageId = null, Dictionary<string, string>? Headers = null,
    string? Encoding = null, long? ExpiresAfterMs = null);

internal sealed record BatchesBody(IReadOnlyList<BatchBody> Batches);

internal sealed record BatchBody(
    string Topic, IReadOnlyList<NewEventBody> Events, long? ExpectedLastOffset = null, Dictionary<string, long>? ExpectedVersions = null,
    DateTimeOffset? DeliverAt = null, long? DelayMs = null);

/// <param name="Name">Tells apart the states that are folded from one stream.</param>
/// <param name="Version">Of the last event that the state includes.</param>
/// <param name="Offset">Of the same event.</param>
/// <param name="Data">The state, in base64.</param>
/// <param name="Tag">Names the code that made the state.</param>
internal sealed record SnapshotBody(string Name, long Version, long Offset, byte[] Data, string Tag = "");

internal sealed record SnapshotReply(long Version, byte[] Data);
