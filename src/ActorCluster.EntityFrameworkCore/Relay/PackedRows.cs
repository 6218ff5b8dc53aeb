using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>
/// Stores a whole message in its row's data, if the application's conventions have made a text column too narrow for it. The row then
/// looks like an event whose headers are not JSON. A relay of release 0.6.0 fails on such a row, and leaves it to a newer relay.
/// A message for a space is always stored in this way, with <c>#/SPACE</c> as the row's target. So spaces need no migration.
/// </summary>
internal static class PackedRows
{
    public const string SpacePrefix = "#/";

    /// <summary>See <see cref="OrphanRows"/>. It is as long as the other prefix, so it fits the column.</summary>
    public const string OrphanPrefix = "#!";

    private const string Mark = "#";

    /// <summary>The space of a stored row; null for that of the host's client.</summary>
    public static string? SpaceOf(string target) =>
        target.StartsWith(SpacePrefix, StringComparison.Ordinal) || target.StartsWith(OrphanPrefix, StringComparison.Ordinal)
            ? target[SpacePrefix.Length..].TrimEnd()
            : null;

    /// <summary>The tenant that a space's stored row names; null for none. See <see cref="Tenancy"/>.</summary>
    public static long? TenantOf(OutboxRow stored) => MessageIn(stored).TenantSinceUnixMs;

    public static byte[] DataWithTenant(OutboxRow stored, long sinceUnixMs) =>
        JsonSerializer.SerializeToUtf8Bytes(MessageIn(stored) with { TenantSinceUnixMs = sinceUnixMs });

    /// <exception cref="InvalidOperationException">The column is too narrow even for the space's name.</exception>
    public static void PackIfNeeded(DbContext db, OutboxRow row, string? space)
    {
        var target = space is null ? Mark : SpacePrefix + space;
        if (space is not null && !Keeps(nameof(row.Target), target))
        {
            throw new InvalidOperationException($"the outbox's column {nameof(row.Target)} cannot hold '{target}' unchanged");
        }

        if (space is null && SpaceOf(row.Target) is null
            && Keeps(nameof(row.Target), row.Target) && Keeps(nameof(row.Key), row.Key) && Keeps(nameof(row.Type), row.Type)
            && Keeps(nameof(row.MessageId), row.MessageId) && Keeps(nameof(row.Headers), row.Headers) && Keeps(nameof(row.Error), null))
        {
            return;
        }

        var tenant = SpaceScope.WorkIn(space)?.Incarnation?.TenantSinceUnixMs;
        var message = new Message(row.Kind, row.Target, row.Key, row.Type, row.MessageId, row.Headers, row.Data, tenant);
        Write(row, new(MessageKind.JsonEvent, target, Mark, Mark, Mark, Mark, JsonSerializer.SerializeToUtf8Bytes(message)));
        row.Error = Mark;

        bool Keeps(string column, string? value) => TextColumn.Of<OutboxRow>(db, column).Keeps(value);
    }

    public static OutboxRow Unpack(OutboxRow row)
    {
        // A column of fixed length pads the mark.
        if (row.Headers?.TrimEnd() == Mark)
        {
            Write(row, MessageIn(row));
        }

        return row;
    }

    private static Message MessageIn(OutboxRow stored) => JsonSerializer.Deserialize<Message>(stored.Data.AsSpan())!;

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
        MessageKind Kind, string Target, string? Key, string? Type, string? MessageId, string? Headers, byte[]? Data,
        long? TenantSinceUnixMs = null);
}
