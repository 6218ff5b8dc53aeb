using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Deduplication;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Legacy.Deduplication;

/// <summary>Release 0.6.0 has recorded an event under the name that its handler gave, instead of its group's.</summary>
internal static class AliasRecords
{
    /// <summary>Whether the event has such a record. If a group has that name, the record is that group's.</summary>
    public static async Task<bool> ContainAsync(
        DbContext db, InboxEvent received, string alias, Func<ITopicsClient> topics, CancellationToken cancellation)
    {
        var underAlias = await received.KeyFor(alias).ReadAsync(db, cancellation).ConfigureAwait(false);
        return underAlias.IsHandled && await topics().GetGroupAsync(received.Topic, alias, cancellation).ConfigureAwait(false) is null;
    }
}
