using ActorCluster.Client.Wire.Keys;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Client;

/// <content>Ranges of keys, and their history.</content>
internal sealed partial class KeysClient
{
    private const int SortAscending = 1;
    private const int SortDescending = 2;
    private const int SortByCreation = 2;

    /// <inheritdoc />
    public Task<KeyPage> ReadAsync(KeyQuery query, ReadLevel? level = null, CancellationToken cancellationToken = default) =>
        ReadPageAsync(RequestOf(query), level, cancellationToken);

    /// <inheritdoc />
    public async Task<long> CountAsync(Bytes prefix, ReadLevel? level = null, CancellationToken cancellationToken = default)
    {
        var request = new RangeRequest(RequestOf(KeyQuery.Prefix(prefix))) { CountOnly = true };
        return (await RangeAsync(request, level, cancellationToken).ConfigureAwait(false)).Count;
    }

    /// <inheritdoc />
    public Task<long> DeletePrefixAsync(Bytes prefix, CancellationToken cancellationToken = default) => prefix.Span.IsEmpty
        ? throw new ArgumentException("an empty prefix would delete every key; use DeleteRangeAsync if that is intended", nameof(prefix))
        : DeleteAllAsync(KeyQuery.Prefix(prefix), cancellationToken);

    /// <inheritdoc />
    public Task<long> DeleteRangeAsync(Bytes from, Bytes end, CancellationToken cancellationToken = default) =>
        DeleteAllAsync(KeyQuery.Range(from, end), cancellationToken);

    /// <inheritdoc />
    public Task CompactAsync(long revision, CancellationToken cancellationToken = default) =>
        WriteAsync("Compact", new CompactRequest { Revision = revision }, Empty.Parser, cancellationToken);

    /// <summary>Reads the key that was created first among those with a prefix, at a revision or now (0).</summary>
    internal Task<KeyPage> ReadOldestAsync(Bytes prefix, long revision, CancellationToken cancellationToken)
    {
        var request = RequestOf(KeyQuery.Prefix(prefix) with { Revision = revision, Limit = 1 });
        (request.SortOrder, request.SortTarget) = (SortAscending, SortByCreation);
        return ReadPageAsync(request, level: null, cancellationToken);
    }

    private static RangeRequest RequestOf(KeyQuery query)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(query.Revision);
        ArgumentOutOfRangeException.ThrowIfNegative(query.Limit);
        return new RangeRequest
        {
            Key = Wire(query.From),
            RangeEnd = Wire(query.End),
            Revision = query.Revision,
            Limit = query.Limit,
            KeysOnly = query.KeysOnly,
            SortOrder = query.Descending ? SortDescending : 0,
        };
    }

    private async Task<KeyPage> ReadPageAsync(RangeRequest request, ReadLevel? level, CancellationToken cancellationToken)
    {
        var bound = Bound();
        var page = await bound.RangeAsync(request, level, cancellationToken).ConfigureAwait(false);
        return new KeyPage([.. page.Kvs.Select(bound.Found)], page.Count, request.Revision > 0 ? request.Revision : page.Header.Revision);
    }

    private async Task<long> DeleteAllAsync(KeyQuery keys, CancellationToken cancellationToken)
    {
        var request = new DeleteRequest { Key = Wire(keys.From), RangeEnd = Wire(keys.End) };
        return (await WriteAsync("DeleteRange", request, DeleteResponse.Parser, cancellationToken).ConfigureAwait(false)).Deleted;
    }
}
