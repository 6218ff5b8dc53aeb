using System.Runtime.CompilerServices;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Keys;
using Google.Protobuf;

namespace ActorCluster.Client;

/// <inheritdoc cref="IKeysClient" />
internal sealed partial class KeysClient : IKeysClient
{
    private const int PageSize = 200;

    private readonly ClusterCalls _calls;

    internal KeysClient(ClusterCalls calls) => _calls = calls;

    /// <inheritdoc />
    public async Task<KeyValue?> GetAsync(Bytes key, ReadLevel? level = null, CancellationToken cancellationToken = default)
    {
        var bound = Bound();
        var answer = await bound.RangeAsync(new RangeRequest { Key = Wire(key) }, level, cancellationToken).ConfigureAwait(false);
        return answer.Kvs.Select(bound.Found).FirstOrDefault();
    }

    /// <inheritdoc />
    public IAsyncEnumerable<KeyValue> ListAsync(Bytes prefix, ReadLevel? level = null, CancellationToken cancellationToken = default) =>
        new ScopedSequence<KeyValue>(Bound().ListAsync(PagesOf(prefix), level, cancellationToken));

    /// <inheritdoc />
    public Task<long> PutAsync(Bytes key, Bytes value, CancellationToken cancellationToken = default) =>
        PutWithLeaseAsync(key, value, lease: 0, cancellationToken);

    /// <inheritdoc />
    public Task<ConditionalWrite> PutIfVersionAsync(Bytes key, Bytes value, long version, CancellationToken cancellationToken = default) =>
        WriteIfAsync(key, version, new Operation { Put = new PutRequest { Key = Wire(key), Value = Wire(value) } }, cancellationToken);

    /// <inheritdoc />
    public Task<long> PutValueAsync(Bytes key, object value, CancellationToken cancellationToken = default) =>
        PutAsync(key, _calls.Values.WriteKeyValue(value), cancellationToken);

    /// <inheritdoc />
    public Task<ConditionalWrite> PutValueIfVersionAsync(
        Bytes key, object value, long version, CancellationToken cancellationToken = default) =>
        PutIfVersionAsync(key, _calls.Values.WriteKeyValue(value), version, cancellationToken);

    /// <inheritdoc />
    public Task<ConditionalWrite> PutIfNewAsync(Bytes key, Bytes value, CancellationToken cancellationToken = default) =>
        PutIfVersionAsync(key, value, version: 0, cancellationToken);

    /// <inheritdoc />
    public async Task<bool> DeleteAsync(Bytes key, CancellationToken cancellationToken = default) =>
        await DeleteAllAsync(KeyQuery.Key(key), cancellationToken).ConfigureAwait(false) > 0;

    /// <inheritdoc />
    public Task<ConditionalWrite> DeleteIfVersionAsync(Bytes key, long version, CancellationToken cancellationToken = default) =>
        WriteIfAsync(key, version, new Operation { Delete = new DeleteRequest { Key = Wire(key) } }, cancellationToken);

    /// <inheritdoc />
    public async Task<long> PutWithLeaseAsync(Bytes key, Bytes value, long lease, CancellationToken cancellationToken = default)
    {
        var request = new PutRequest { Key = Wire(key), Value = Wire(value), Lease = lease };
        return (await WriteAsync("Put", request, HeaderResponse.Parser, cancellationToken).ConfigureAwait(false)).Header.Revision;
    }

    internal async Task<bool> PutIfHeldAsync(IHeldLock held, Bytes key, Bytes value, CancellationToken cancellationToken)
    {
        // The lock's own key keeps its lease. Without it, the lock would never be released.
        var put = new PutRequest { Key = Wire(key), Value = Wire(value), IgnoreLease = key == held.Key };
        var request = new TxnRequest
        {
            Compare = { new VersionCheck { Key = Wire(held.Key), Target = 1, CreateRevision = held.Token } },
            Success = { new Operation { Put = put } },
        };
        return (await WriteAsync("Txn", request, TxnResponse.Parser, cancellationToken).ConfigureAwait(false)).Succeeded;
    }

    /// <summary>A linearizable read of no key, which every user may make.</summary>
    internal Task ReadNothingAsync(CancellationToken cancellationToken) =>
        _calls.CallAsync("/etcdserverpb.KV/Txn", new TxnRequest(), TxnResponse.Parser, Repetition.Read, cancellationToken);

    internal static ByteString Wire(Bytes bytes) => UnsafeByteOperations.UnsafeWrap(bytes.Memory);

    /// <summary>A client whose keys remember the incarnation of the space from which they were read.</summary>
    private KeysClient Bound() => _calls.IsSurelyDefault ? this : new(_calls.Bound());

    private KeyValue Found(StoredKey key) => new(key.Key.Memory, key.Value.Memory, key.Version, key.CreateRevision, key.ModRevision)
    {
        Values = new(_calls.Values),
        Origin = _calls.Origin,
    };

    private static RangeRequest PagesOf(Bytes prefix) => RequestOf(KeyQuery.Prefix(prefix) with { Limit = PageSize });

    private async IAsyncEnumerable<KeyValue> ListAsync(
        RangeRequest first, ReadLevel? level, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = first.Clone();
        while (true)
        {
            var page = await RangeAsync(request, level, cancellationToken).ConfigureAwait(false);
            foreach (var each in page.Kvs)
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return Found(each);
            }

            if (!page.More)
            {
                yield break;
            }

            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
            if (request.Revision == 0)
            {
                // The next page may come from another node: it has to have this revision.
                request.Revision = page.Header.Revision;
                level = (level ?? ReadLevel.Linearizable).Since(request.Revision);
            }
        }
    }

    private Task<RangeResponse> RangeAsync(RangeRequest request, ReadLevel? level, CancellationToken cancellationToken) =>
        _calls.CallAsync("/etcdserverpb.KV/Range", request, RangeResponse.Parser, Repetition.Read, cancellationToken, level);

    private Task<T> WriteAsync<T>(string method, IMessage request, MessageParser<T> parser, CancellationToken cancellationToken)
        where T : IMessage<T> =>
        _calls.CallAsync($"/etcdserverpb.KV/{method}", request, parser, Repetition.OnlyIfNotDone, cancellationToken);

    private async Task<ConditionalWrite> WriteIfAsync(Bytes key, long version, Operation write, CancellationToken cancellationToken)
    {
        var request = new TxnRequest
        {
            Compare = { new VersionCheck { Key = Wire(key), Version = version } },
            Success = { write },
            Failure = { new Operation { Range = new RangeRequest { Key = Wire(key) } } },
        };
        var bound = Bound();
        var answer = await bound.WriteAsync("Txn", request, TxnResponse.Parser, cancellationToken).ConfigureAwait(false);
        return new ConditionalWrite(
            answer.Succeeded,
            answer.Header.Revision,
            answer.Succeeded ? null : answer.Responses[0].Range.Kvs.Select(bound.Found).FirstOrDefault());
    }
}
