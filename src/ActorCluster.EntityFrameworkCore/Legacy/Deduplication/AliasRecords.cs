using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Deduplication;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Legacy.Deduplication;

/// <summary>Release 0.6.0 records an event under the name that its handler has given, instead of its group's.</summary>
internal static class AliasRecords
{
    /// <summary>
    /// The event's record, and a copy for applications of that release. Returns no rows if there is a record under the alias, unless a
    /// group has that name.
    /// </summary>
    public static async Task<InboxRow[]> RowsForAsync(
        DbContext db, InboxEvent received, string alias, InboxRecord found, Func<ITopicsClient> topics, CancellationToken cancellation)
    {
        var key = received.KeyFor(received.Group);
        var aliasKey = received.KeyFor(alias);
        var underAlias = await aliasKey.ReadAsync(db, cancellation).ConfigureAwait(false);
        if (underAlias.IsHandled && await topics().GetGroupAsync(received.Topic, alias, cancellation).ConfigureAwait(false) is null)
        {
            return [];
        }

        // A collation may give the copy the same primary key as the record.
        var isOtherCase = alias.Equals(received.Group, StringComparison.OrdinalIgnoreCase);
        return [key.RowFor(isOtherCase ? found with { IsKeyTaken = true } : found), .. aliasKey.CopyFor(underAlias)];
    }
}
