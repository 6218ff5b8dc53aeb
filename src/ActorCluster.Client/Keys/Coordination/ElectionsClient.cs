using System.Runtime.CompilerServices;
using ActorCluster.Client.Values;

namespace ActorCluster.Client.Keys.Coordination;

/// <summary>Each candidate has the key NAME/LEASE, and the oldest key leads.</summary>
internal sealed class ElectionsClient(KeysClient keys, ILocksClient locks) : IElectionsClient
{
    public Task<IHeldLock> CampaignAsync(Bytes name, Bytes value, TimeSpan? timeToLive, CancellationToken cancellationToken) =>
        locks.AcquireAsync(name, timeToLive, value, cancellationToken);

    public async Task ProclaimAsync(IHeldLock leadership, Bytes value, CancellationToken cancellationToken)
    {
        if (!await leadership.PutIfHeldAsync(leadership.Key, value, cancellationToken).ConfigureAwait(false))
        {
            throw new ActorClusterException(ErrorCodes.Conflict, $"the candidate '{leadership.Key}' no longer leads");
        }
    }

    public async Task<KeyValue?> GetLeaderAsync(Bytes name, CancellationToken cancellationToken) =>
        (await keys.ReadOldestAsync(PrefixOf(name), revision: 0, cancellationToken).ConfigureAwait(false)).Keys.SingleOrDefault();

    /// <summary>Built on a watch, because etcd's Observe cannot resume at another node and does not report a vacancy.</summary>
    public IAsyncEnumerable<KeyValue?> ObserveAsync(Bytes name, CancellationToken cancellationToken) =>
        new ScopedSequence<KeyValue?>(LeadersAsync(name, cancellationToken));

    private async IAsyncEnumerable<KeyValue?> LeadersAsync(Bytes name, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var prefix = PrefixOf(name);
        var oldest = await keys.ReadOldestAsync(prefix, revision: 0, cancellationToken).ConfigureAwait(false);
        var leader = oldest.Keys.SingleOrDefault();
        yield return leader;
        var options = new WatchOptions { IsPrefix = true, From = oldest.Revision + 1 };
        await foreach (var change in keys.WatchAsync(prefix, options, cancellationToken).ConfigureAwait(false))
        {
            if (change.Revision > oldest.Revision && (leader is null || change.Key == leader.Key))
            {
                oldest = await keys.ReadOldestAsync(prefix, change.Revision, cancellationToken).ConfigureAwait(false);
                yield return leader = oldest.Keys.SingleOrDefault();
            }
        }
    }

    private static Bytes PrefixOf(Bytes name) => (byte[])[.. name.Span, (byte)'/'];
}
