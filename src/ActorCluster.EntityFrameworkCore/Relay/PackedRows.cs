using System.Text.Json;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>
/// Stores a whole message in its row's data, if the application's conventions have made a text column too narrow for it. The row then
/// looks like an event whose headers are not JSON. A relay of release 0.6.0 fails on such a row, and leaves it to a newer relay.
/// </summary>
internal static class PackedRows
{
    private const string Mark = "#";

    public static void PackIfNeeded(DbContext db, OutboxRow row)
    {
        if (Keeps(nameof(row.Target), row.Target) && Keeps(nameof(row.Key), row.Key) && Keeps(nameof(row.Type), row.Type)
            && Keeps(nameof(row.MessageId), row.MessageId) && Keeps(nameof(row.Headers), row.Headers) && Keeps(nameof(row.Error), null))
        {
            return;
        }

        var message = new Message(row.Kind, row.Target, row.Key, row.Type, row.MessageId, row.Headers, row.Data);
        Write(row, new(MessageKind.JsonEvent, Mark, Mark, Mark, Mark, Mark, JsonSerializer.SerializeToUtf8Bytes(message)));
        row.Error = Mark;

        bool Keeps(string column, string? value) => TextColumn.Of<OutboxRow>(db, column).Keeps(value);
    }

    public static OutboxRow Unpack(OutboxRow row)
    {
        // A column of fixed length pads the mark.
        if (row.Headers?.TrimEnd() == Mark)
        {
            Write(row, JsonSerializer.Deserialize<Message>(row.Data.AsSpan())!);
        }

        return row;
    }

    private static void Write(OutboxRow row, Message message)
    {
        row.Kind = message.Kind;
        row.Target = message.Target;
        row.Key = message.Key;
        row.Type = message.Type;
        row.MessageId = message.MessageId;
        row.Headers = message.Headers;
        row.Data = message.Data;
    }

    private sealed record Message(
        MessageKind Kind, string Target, string? Key, string? Type, string? MessageId, string? Headers, byte[]? Data);
}
