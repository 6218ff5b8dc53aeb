using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Legacy.Deduplication;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Deduplication;

/// <summary>Identifies an event across a restore.</summary>
internal sealed record MessageName(string Id, string Type, string Key)
{
    public static MessageName? Of(string? id, string type, string key) => string.IsNullOrEmpty(id) ? null : new(id, type, key);
}

/// <summary>An event that a group has delivered.</summary>
internal sealed record InboxEvent(string Topic, string Group, long Offset, DateTimeOffset PublishedAt)
{
    /// <summary>The name that the handler has given instead of its group's; null for none. Release 0.6.0 records events under it.</summary>
    public string? Alias { get; private init; }

    /// <summary>Null for the space of the host's client.</summary>
    public string? Space { get; init; }

    /// <summary>Null for an event without a message ID.</summary>
    public MessageName? Message { get; init; }

    /// <param name="group">The group of the delivery; null or empty if the event does not say.</param>
    public InboxEvent DeliveredBy(string? group) =>
        string.IsNullOrEmpty(group) || group == Group ? this : this with { Group = group, Alias = Group };

    public InboxKey KeyFor(string group) => new(ConsumerName.Of(Topic, group, Space), Offset, PublishedAt.ToUnixTimeMilliseconds());
}

/// <summary>The queries of an inbox, on the handler's own context.</summary>
internal sealed class InboxTable(Func<ITopicsClient> topics, TimeProvider time, ILogger log)
{
    private readonly ConcurrentDictionary<(string Topic, string Group), bool> _warned = [];

    public static async Task<bool> ContainsAsync(DbContext db, InboxEvent received, CancellationToken cancellation) =>
        (await received.KeyFor(received.Group).ReadAsync(db, cancellation).ConfigureAwait(false)).IsHandled;

    /// <summary>The rows that record the event; none for a duplicate.</summary>
    public async Task<InboxRow[]> GetMissingRowsAsync(DbContext db, InboxEvent received, CancellationToken cancellation)
    {
        var key = received.KeyFor(received.Group);
        var found = await key.ReadAsync(db, cancellation).ConfigureAwait(false);
        if (found.IsHandled)
        {
            return [];
        }

        if (received is not { Alias: { } alias, Space: null })
        {
            return [key.RowFor(found)];
        }

        WarnOnce(received);
        var isHandled = await AliasRecords.ContainAsync(db, received, alias, topics, cancellation).ConfigureAwait(false);
        return isHandled ? [] : [key.RowFor(found)];
    }

    /// <exception cref="DbUpdateException">A concurrent delivery has taken a key.</exception>
    public async Task InsertAsync(DbContext db, InboxRow[] rows, CancellationToken cancellation)
    {
        // The application may rely on the columns that it has added, for example in a row-level security policy.
        var needsApplication = db.AddedColumnsOf<InboxRow>().Any();
        foreach (var row in rows)
        {
            row.HandledAtUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            var insert = needsApplication ? db.InsertBySaveAsync(row, cancellation) : db.InsertDirectlyAsync(row, cancellation);
            await insert.ConfigureAwait(false);
        }
    }

    private void WarnOnce(InboxEvent received)
    {
        if (_warned.TryAdd((received.Topic, received.Group), true))
        {
            log.LogWarning(
                "A handler of group '{Group}' of topic '{Topic}' gives the inbox the group '{Alias}'. The inbox uses the delivery's group: "
                + "remove the argument",
                received.Group, received.Topic, received.Alias);
        }
    }
}
