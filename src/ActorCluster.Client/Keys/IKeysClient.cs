namespace ActorCluster.Client;

/// <summary>Keys and values: texts or bytes.</summary>
public interface IKeysClient
{
    /// <summary>Reads a key; null: it does not exist.</summary>
    /// <param name="key">The key.</param>
    /// <param name="level">How fresh the answer must be; null: linearizable.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    Task<KeyValue?> GetAsync(Bytes key, ReadLevel? level = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Reads all keys that begin with <paramref name="prefix"/>, in order, page by page. All pages show the keys as they were when the
    /// first one was read.
    /// </summary>
    /// <param name="prefix">How the keys begin; empty: all keys.</param>
    /// <param name="level">How fresh the first page must be; null: linearizable.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">No node can answer, or a compaction has passed the first page's revision.</exception>
    IAsyncEnumerable<KeyValue> ListAsync(Bytes prefix, ReadLevel? level = null, CancellationToken cancellationToken = default);

    /// <summary>Writes a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">Its new value.</param>
    /// <param name="cancellationToken">Gives up. The write may be done nevertheless.</param>
    /// <returns>The store's revision, for <see cref="ReadLevel.Since"/>.</returns>
    /// <exception cref="OutcomeUnknownException">It may or may not be written.</exception>
    /// <exception cref="ActorClusterException">It was not written.</exception>
    Task<long> PutAsync(Bytes key, Bytes value, CancellationToken cancellationToken = default);

    /// <summary>Writes a key only if it has a certain version.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">Its new value.</param>
    /// <param name="version">The version that it must have; 0: it must not exist.</param>
    /// <param name="cancellationToken">Gives up. The write may be done nevertheless.</param>
    /// <exception cref="OutcomeUnknownException">It may or may not be written.</exception>
    /// <exception cref="ActorClusterException">It was not written.</exception>
    Task<ConditionalWrite> PutIfVersionAsync(Bytes key, Bytes value, long version, CancellationToken cancellationToken = default);

    /// <summary>Writes an object as JSON, or a string as plain text. <see cref="KeyValue.ValueAs"/> reads it.</summary>
    /// <inheritdoc cref="PutAsync" />
    /// <exception cref="System.Text.Json.JsonException">A member of the object would be lost. Nothing was written.</exception>
    Task<long> PutValueAsync(Bytes key, object value, CancellationToken cancellationToken = default);

    /// <summary>As <see cref="PutValueAsync"/>, but only if the key has a certain version.</summary>
    /// <inheritdoc cref="PutIfVersionAsync" />
    Task<ConditionalWrite> PutValueIfVersionAsync(Bytes key, object value, long version, CancellationToken cancellationToken = default);

    /// <summary>Writes a key only if it does not exist.</summary>
    /// <inheritdoc cref="PutIfVersionAsync" />
    Task<ConditionalWrite> PutIfNewAsync(Bytes key, Bytes value, CancellationToken cancellationToken = default);

    /// <summary>Deletes a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">Gives up. The key may be deleted nevertheless.</param>
    /// <returns>Whether it was there.</returns>
    /// <exception cref="OutcomeUnknownException">It may or may not be deleted.</exception>
    /// <exception cref="ActorClusterException">It was not deleted.</exception>
    Task<bool> DeleteAsync(Bytes key, CancellationToken cancellationToken = default);

    /// <summary>Deletes a key only if it has a certain version.</summary>
    /// <param name="key">The key.</param>
    /// <param name="version">The version that it must have.</param>
    /// <param name="cancellationToken">Gives up. The key may be deleted nevertheless.</param>
    /// <exception cref="OutcomeUnknownException">It may or may not be deleted.</exception>
    /// <exception cref="ActorClusterException">It was not deleted.</exception>
    Task<ConditionalWrite> DeleteIfVersionAsync(Bytes key, long version, CancellationToken cancellationToken = default);

    /// <summary>Reads a key, a prefix or a range in one response, as it is now or as it was at an earlier revision.</summary>
    /// <exception cref="ActorClusterException">The revision is compacted or in the future, or no node can answer.</exception>
    Task<KeyPage> ReadAsync(KeyQuery query, ReadLevel? level = null, CancellationToken cancellationToken = default);

    /// <summary>Counts the keys that begin with a prefix, without transferring them.</summary>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    Task<long> CountAsync(Bytes prefix, ReadLevel? level = null, CancellationToken cancellationToken = default);

    /// <summary>Writes a key that is deleted when the lease with this ID ends.</summary>
    /// <returns>The store's revision.</returns>
    /// <exception cref="OutcomeUnknownException">The key may or may not be written.</exception>
    /// <exception cref="ActorClusterException">The key was not written, for example because the lease has ended.</exception>
    Task<long> PutWithLeaseAsync(Bytes key, Bytes value, long lease, CancellationToken cancellationToken = default);

    /// <summary>Atomically deletes the keys that begin with a prefix, and returns their number.</summary>
    /// <exception cref="ArgumentException">The prefix is empty: an unset variable must not delete every key.</exception>
    /// <exception cref="OutcomeUnknownException">The keys may or may not be deleted.</exception>
    /// <exception cref="ActorClusterException">No key was deleted.</exception>
    Task<long> DeletePrefixAsync(Bytes prefix, CancellationToken cancellationToken = default);

    /// <summary>Atomically deletes the keys from one key up to, but not including, another one, and returns their number.</summary>
    /// <exception cref="ArgumentException">The end is empty.</exception>
    /// <exception cref="OutcomeUnknownException">The keys may or may not be deleted.</exception>
    /// <exception cref="ActorClusterException">No key was deleted.</exception>
    Task<long> DeleteRangeAsync(Bytes from, Bytes end, CancellationToken cancellationToken = default);

    /// <summary>Discards the history before a revision. Reads and watches of earlier revisions fail from then on.</summary>
    /// <exception cref="ActorClusterException">The revision is compacted already or in the future, or no node can answer.</exception>
    Task CompactAsync(long revision, CancellationToken cancellationToken = default);

    /// <summary>The changes of a key or a prefix, each once and in order. If its node is lost, the watch goes on at another one.</summary>
    /// <param name="key">The key, or how the keys begin.</param>
    /// <param name="options">Null: this one key, from now on.</param>
    /// <param name="cancellationToken">Ends the stream, with an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="ActorClusterException">
    /// The next revision is compacted or the cluster was restored from a backup (<see cref="ErrorCodes.Compacted"/>), or no node could be
    /// reached for a while.
    /// </exception>
    IAsyncEnumerable<KeyChange> WatchAsync(Bytes key, WatchOptions? options = null, CancellationToken cancellationToken = default);
}
