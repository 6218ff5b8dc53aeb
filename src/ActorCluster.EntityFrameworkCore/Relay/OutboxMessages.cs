using System.Buffers.Binary;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>Turns events into rows, and rows into commits.</summary>
internal static class OutboxMessages
{
    // Both are below a node's default limits. If a node has lower limits, the relay halves the refused batch.
    private const int MaxBatchBytes = 512 << 10;
    private const int MaxBatchStarts = 100;

    public static OutboxRow RowOf(string topic, NewEvent added, Bytes data) => new()
    {
        Kind = added.IsBinary ? MessageKind.BinaryEvent : MessageKind.JsonEvent,
        Lane = string.IsNullOrEmpty(added.Key) ? null : LaneOf($"{topic}/{added.Key}"),
        Target = topic,
        Key = added.Key,
        Type = added.Type,
        Data = data.Span.ToArray(),
        MessageId = added.MessageId,
        Headers = HeadersOf(added) is { Count: > 0 } headers ? JsonSerializer.Serialize(headers) : null,
        ExpiresAfterTicks = added.ExpiresAfter?.Ticks,
    };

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
        var commit = new AtomicCommit();
        var rows = batch.Where(row => row.State != MessageState.Discarded).ToList();
        var events = rows.Where(row => row.Kind is MessageKind.JsonEvent or MessageKind.BinaryEvent);
        foreach (var group in events.GroupBy(row => (Topic: row.Target, row.DeliverAtUnixMs)))
        {
            DateTimeOffset? deliverAt = group.Key.DeliverAtUnixMs is { } unixMs ? DateTimeOffset.FromUnixTimeMilliseconds(unixMs) : null;
            commit.Publish(new EventBatch(group.Key.Topic, [.. group.Select(EventOf)]) { DeliverAt = deliverAt });
        }

        foreach (var row in rows.Where(row => row.Kind == MessageKind.Saga))
        {
            commit.StartSaga(row.Target, InputOf(row), row.Key);
        }

        foreach (var row in rows.Where(row => row.Kind == MessageKind.Workflow))
        {
            commit.StartWorkflow(row.Target, InputOf(row), row.Key, row.Type);
        }

        return commit;
    }

    private static long LaneOf(Bytes topicAndKey) => BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(topicAndKey.Span));

    /// <summary>One commit carries the events of many traces, so each event names its own in W3C's header.</summary>
    private static Dictionary<string, string>? HeadersOf(NewEvent added)
    {
        var headers = added.Headers?.ToDictionary();
        if (Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C, Id: { } parent })
        {
            (headers ??= [])["traceparent"] = parent;
        }

        return headers;
    }

    private static NewEvent EventOf(OutboxRow row) => new(row.Type ?? "", row.Key ?? "", row.Data ?? [])
    {
        IsBinary = row.Kind == MessageKind.BinaryEvent,
        MessageId = row.MessageId,
        Headers = row.Headers is null ? null : JsonSerializer.Deserialize<Dictionary<string, string>>(row.Headers),
        ExpiresAfter = row.ExpiresAfterTicks is { } ticks ? TimeSpan.FromTicks(ticks) : null,
    };

    private static object? InputOf(OutboxRow row) => row.Data is null ? null : (object)new Bytes(row.Data);
}
