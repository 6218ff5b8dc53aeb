using System.Buffers.Binary;
using System.Security.Cryptography;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Tables;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>Turns events into rows, and rows into commits.</summary>
internal static class OutboxMessages
{
    // Both are below a node's default limits. If a node has lower limits, the relay halves the refused batch.
    private const int MaxBatchBytes = 512 << 10;
    private const int MaxBatchStarts = 100;

    public static OutboxRow RowOf(string topic, NewEvent added, Bytes data, string? space) => new()
    {
        Kind = added.IsBinary ? MessageKind.BinaryEvent : MessageKind.JsonEvent,
        Lane = LaneOf(space, topic, added.Key),
        Target = topic,
        Key = added.Key,
        Type = added.Type,
        Data = data.Span.ToArray(),
        MessageId = added.MessageId,
        Headers = StoredHeaders.Write(added.Headers),
        ExpiresAfterTicks = added.ExpiresAfter?.Ticks,
    };

    public static OutboxRow StartOf(
        MessageKind kind, string name, string id, string? version, byte[]? input, Dictionary<string, string>? passedOn = null)
    {
        Dictionary<string, string> tags = [];
        HeaderTags.Add(tags, passedOn);
        return new() { Kind = kind, Target = name, Key = id, Type = version, Data = input, Headers = StoredHeaders.Write(tags) };
    }

    public static long? LaneOf(string? space, string topic, string? key) =>
        string.IsNullOrEmpty(key) ? null : HashOf($"{(space is null ? "" : $"/{space}/")}{topic}/{key}");

    /// <summary>The first rows that fit into one commit; at least one.</summary>
    public static List<OutboxRow> TakeBatch(List<OutboxRow> rows)
    {
        var (bytes, starts) = (0L, 0);
        return
        [
            .. rows.TakeWhile((row, index) =>
            {
                bytes += (row.Data?.Length ?? 0) + (row.Headers?.Length ?? 0) + (row.Key?.Length ?? 0);
                starts += row.Kind is MessageKind.Saga or MessageKind.Workflow ? 1 : 0;
                return index == 0 || (bytes <= MaxBatchBytes && starts <= MaxBatchStarts);
            }),
        ];
    }

    public static AtomicCommit CommitOf(IEnumerable<OutboxRow> batch)
    {
        // Each row got its headers in the flow of the call that added it.
        var commit = new AtomicCommit { Draft = new() { HeadersOfParts = () => null } };
        var rows = batch.Where(row => row.State != MessageState.Discarded).ToList();
        var events = rows.Where(row => row.Kind is MessageKind.JsonEvent or MessageKind.BinaryEvent);
        foreach (var group in events.GroupBy(row => (Topic: row.Target, row.DeliverAtUnixMs)))
        {
            DateTimeOffset? deliverAt = group.Key.DeliverAtUnixMs is { } unixMs ? DateTimeOffset.FromUnixTimeMilliseconds(unixMs) : null;
            commit.Publish(new EventBatch(group.Key.Topic, [.. group.Select(EventOf)]) { DeliverAt = deliverAt, IsUnchecked = true });
        }

        foreach (var row in rows.Where(row => row.Kind == MessageKind.Saga))
        {
            commit.StartSaga(row.Target, InputOf(row), row.Key, StoredHeaders.TraceIn(row.Headers));
        }

        foreach (var row in rows.Where(row => row.Kind == MessageKind.Workflow))
        {
            var headers = HeaderTags.Read(StoredHeaders.Read(row.Headers));
            commit.StartWorkflow(row.Target, InputOf(row), row.Key, row.Type, StoredHeaders.TraceIn(row.Headers), headers);
        }

        return commit;
    }

    private static long HashOf(Bytes topicAndKey) => BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(topicAndKey.Span));

    private static NewEvent EventOf(OutboxRow row) => new(row.Type ?? "", row.Key ?? "", row.Data ?? [])
    {
        IsBinary = row.Kind == MessageKind.BinaryEvent,
        MessageId = row.MessageId,
        Headers = StoredHeaders.Read(row.Headers),
        ExpiresAfter = row.ExpiresAfterTicks is { } ticks ? TimeSpan.FromTicks(ticks) : null,
    };

    private static object? InputOf(OutboxRow row) => row.Data is null ? null : (object)new Bytes(row.Data);
}
