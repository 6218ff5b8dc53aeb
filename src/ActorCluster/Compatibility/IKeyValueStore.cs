using System.ComponentModel;
using ActorCluster.Core.Kv;

namespace ActorCluster.Kv;

/// <summary>
/// The key-value store as a program at this node uses it: the same keys that etcd's clients see. Safe for use by many threads at once.
/// Transactions, and writes together with events and sagas, go through <see cref="ClusterNode.ExecuteAsync"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IKeyValueStore
{
    /// <summary>A key's pair; null where there is none.</summary>
    /// <param name="key">The key, written as UTF-8.</param>
    /// <param name="level">How fresh; linearizable where it is left out.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <exception cref="ReadUnavailableException">No leader confirmed the read in time.</exception>
    Task<KeyValue?> GetAsync(string key, ReadDemand level = default, CancellationToken cancellationToken = default);

    /// <summary>All pairs whose keys begin with a text, by key; all there are where it is empty.</summary>
    /// <param name="prefix">Written as UTF-8.</param>
    /// <param name="level">How fresh; linearizable where it is left out. All pairs are of one revision.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <exception cref="ReadUnavailableException">No leader confirmed the read in time.</exception>
    Task<IReadOnlyList<KeyValue>> ListAsync(string prefix, ReadDemand level = default, CancellationToken cancellationToken = default);

    /// <summary>Writes a key.</summary>
    /// <returns>The revision that this made.</returns>
    /// <exception cref="CommandFailedException">It was refused, or its outcome is unknown.</exception>
    Task<long> PutAsync(string key, ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default);

    /// <summary>Writes a text, as UTF-8, under a key.</summary>
    /// <returns>The revision that this made.</returns>
    /// <exception cref="CommandFailedException">It was refused, or its outcome is unknown.</exception>
    Task<long> PutAsync(string key, string value, CancellationToken cancellationToken = default);

    /// <summary>Writes a key if nobody has changed it meanwhile.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">Its new value.</param>
    /// <param name="version">The version that the key must still have (<see cref="KeyValue.Version"/>); 0: it must not be there.</param>
    /// <param name="cancellationToken">Gives up waiting; it may be written all the same.</param>
    /// <returns>Whether it was written.</returns>
    /// <exception cref="CommandFailedException">It was refused, or its outcome is unknown.</exception>
    Task<bool> PutIfAsync(string key, ReadOnlyMemory<byte> value, long version, CancellationToken cancellationToken = default);

    /// <summary>Deletes a key.</summary>
    /// <returns>Whether it was there.</returns>
    /// <exception cref="CommandFailedException">It was refused, or its outcome is unknown.</exception>
    Task<bool> DeleteAsync(string key, CancellationToken cancellationToken = default);
}
