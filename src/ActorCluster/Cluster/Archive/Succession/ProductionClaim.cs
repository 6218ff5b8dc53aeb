using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Succession;

/// <summary>What an archive's record says of a running cluster.</summary>
internal enum ClusterStanding
{
    /// <summary>The record is not read yet.</summary>
    Unread,

    /// <summary>The archive has several clusters and no record.</summary>
    Undecided,

    /// <summary>The cluster becomes production as soon as it can be restored.</summary>
    Pending,

    Production,

    /// <summary>Another cluster is production. This one is a drill, or has begun empty.</summary>
    Copy,

    Ended,
}

/// <summary>Compares a running cluster with the <see cref="Production"/> record, and names it there if it is entitled.</summary>
internal sealed class ProductionClaim(IObjectStore store, string cluster)
{
    private readonly HashSet<string> _restorable = [];

    /// <summary>Whether the cluster may write a first record: it was alone in the archive, or it has seen itself as production.</summary>
    private bool? _mayBeFirst;

    public Production Record { get; private set; } = Production.None;

    /// <param name="takeover">From the cluster's data directory.</param>
    /// <param name="spaces">The histories of the takeover's spaces; null while one of them has no group yet.</param>
    /// <param name="cancellation">Ends the check.</param>
    public async Task<ClusterStanding> CheckAsync(Takeover? takeover, IReadOnlyList<string>? spaces, CancellationToken cancellation)
    {
        Record = await Production.ReadAsync(store, cancellation);
        if (!Record.IsKnown)
        {
            _mayBeFirst ??= takeover is { BeginsAnew: true }
                || (await History.ListIdsAsync(store, cancellation)).All(each => each.Key == cluster);
        }

        if (IsEntitled(Record, takeover))
        {
            if (spaces is null || !await AreRestorableAsync([cluster, .. spaces], cancellation))
            {
                return ClusterStanding.Pending;
            }

            Record = await Production.ChangeAsync(
                store, current => IsEntitled(current, takeover) ? current with { Cluster = cluster } : null, cancellation);
            _restorable.Clear();
        }

        if (!Record.IsKnown)
        {
            return ClusterStanding.Undecided;
        }

        _mayBeFirst = Record.Cluster == cluster;
        var hasLostRace = takeover is { IsAutomatic: true } && Record.Cluster != cluster;
        return Record.Ended.Contains(cluster) || hasLostRace ? ClusterStanding.Ended
            : Record.Cluster == cluster ? ClusterStanding.Production
            : ClusterStanding.Copy;
    }

    /// <summary>The record outlives its keys, so production repeats it under each new one.</summary>
    public async Task RenewAsync(string keyId, CancellationToken cancellation)
    {
        if (Renewed(Record) is not null)
        {
            await Production.ChangeAsync(store, Renewed, cancellation);
        }

        Production? Renewed(Production current) =>
            current.Cluster == cluster && current.KeyId != keyId ? current with { KeyId = keyId } : null;
    }

    private bool IsEntitled(Production record, Takeover? takeover) => record.IsKnown
        ? record.AwaitsSuccessor && record.Cluster == takeover?.Replaced && !record.Ended.Contains(cluster)
        : _mayBeFirst == true;

    private async Task<bool> AreRestorableAsync(string[] ids, CancellationToken cancellation)
    {
        var open = ids.Except(_restorable).ToHashSet();
        foreach (var history in await History.ListAsync(store, cluster, cancellation, open.Contains))
        {
            if ((await HistoryReader.OpenAsync(new(store, history), cancellation)).IsRestorable)
            {
                _restorable.Add(history.Id);
            }
        }

        return _restorable.IsSupersetOf(ids);
    }
}
