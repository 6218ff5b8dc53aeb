using System.Text;
using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using Google.Protobuf;
using KeyValue = ActorCluster.Core.Kv.KeyValue;

namespace ActorCluster.Keys;

/// <summary>
/// The queue behind a lock or an election. Each contender has the key NAME/LEASE, and the key with the lowest create revision is first.
/// etcd's client libraries use the same keys, so their locks and these exclude each other.
/// </summary>
internal sealed class KeyQueue(IReplica replica, KeyFeed feed, TimeProvider time, ByteString name)
{
    /// <summary>The keys of all contenders.</summary>
    public KeyRange Keys { get; } = KeyRange.Prefix((byte[])[.. name.Span, (byte)'/']);

    /// <summary>Joins the queue, or keeps the place that the lease has in it.</summary>
    /// <returns>The contender's key.</returns>
    /// <exception cref="CommandFailedException">The lease does not exist, or the cluster cannot write.</exception>
    public async Task<Kv.Wire.KeyValue> JoinAsync(long lease, ByteString value)
    {
        var key = ByteString.CopyFrom([.. Keys.Key.Span, .. Encoding.ASCII.GetBytes(lease < 0 ? $"-{-lease:x}" : $"{lease:x}")]);
        var put = new RequestOp { RequestPut = new PutRequest { Key = key, Value = value, Lease = lease } };
        var read = new RequestOp { RequestRange = new RangeRequest { Key = key } };
        var answer = await ExecuteAsync(new TxnRequest { Success = { put, read } });
        return answer.EnsureSuccess().Results[0].Txn.Responses[1].ResponseRange.Kvs[0];
    }

    /// <summary>Waits until a contender is first. It watches only the contender before it, so a release wakes one waiter.</summary>
    /// <returns>The read that confirms it; null as soon as the contender's own key is gone.</returns>
    /// <exception cref="ReadUnavailableException">No majority confirms it.</exception>
    public async Task<ReadAnswer?> WhenFirstAsync(Kv.Wire.KeyValue own, CancellationToken cancellationToken)
    {
        var ownKey = KeyRange.Single(own.Key.Memory);
        var before = ByAge(SortOrder.Descending) with { MaxCreateRevision = new Revision(own.CreateRevision - 1) };
        var query = new TxnQuery(new Txn([], [new ReadRange(ownKey), before], []));
        while (true)
        {
            var answer = await replica.ReadAsync(query, Consistency.Linearizable, cancellationToken);
            var found = ((TxnQueryResult)answer.Result!).Txn.Results;
            if (found[0] is not RangeResult { KeyValues: [var still] } || still.CreateRevision.Value != own.CreateRevision)
            {
                return null;
            }

            if (found[1] is not RangeResult { KeyValues: [var ahead] })
            {
                return answer;
            }

            await feed.WhenChangedAsync([ownKey, KeyRange.Single(ahead.Key)], answer.Revision, cancellationToken);
        }
    }

    /// <summary>
    /// Leaves the queue, unless the contender has joined again meanwhile, for example at another node. A key that an earlier call created
    /// stays while it is first: that call may hold the lock.
    /// </summary>
    public Task<Answer> LeaveAsync(Kv.Wire.KeyValue own)
    {
        var delete = new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = own.Key } };
        var noneIsOlder = new Compare
        {
            Key = ByteString.CopyFrom(Keys.Key.Span),
            RangeEnd = ByteString.CopyFrom(Keys.End.Span),
            Target = Compare.Types.CompareTarget.Create,
            Result = Compare.Types.CompareResult.Greater,
            CreateRevision = own.CreateRevision - 1,
        };
        var deleteUnlessFirst = new RequestOp { RequestTxn = new TxnRequest { Compare = { noneIsOlder }, Failure = { delete } } };
        return ExecuteAsync(new TxnRequest
        {
            Compare = { new Compare { Key = own.Key, Target = Compare.Types.CompareTarget.Mod, ModRevision = own.ModRevision } },
            Success = { own.Version == 1 ? delete : deleteUnlessFirst },
        });
    }

    /// <summary>The first contender's key; null if the queue is empty.</summary>
    /// <param name="at">
    /// A revision that this node has applied. If it is compacted or 0, the read is a linearizable one of the newest.
    /// </param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    public async Task<(KeyValue? First, long Revision)> FirstAsync(Revision at, CancellationToken cancellationToken)
    {
        var isNewest = at == Revision.Newest;
        var query = new RangeQuery(ByAge(SortOrder.Ascending) with { Revision = at });
        var answer = await replica.ReadAsync(query, isNewest ? Consistency.Linearizable : Consistency.Local, cancellationToken);
        return answer.Result is RangeQueryResult found
            ? (found.Range.KeyValues.SingleOrDefault(), isNewest ? answer.Revision : at.Value)
            : await FirstAsync(Revision.Newest, cancellationToken);
    }

    /// <summary>Waits for the queue's next change, and returns its revision; <see cref="Revision.Newest"/> if it is compacted.</summary>
    public async Task<Revision> NextChangeAsync(long after, CancellationToken cancellationToken)
    {
        var changed = await feed.WhenChangedAsync([Keys], after, cancellationToken);
        return changed == Revision.Newest ? await replica.ReadKeysAsync(FindStored, cancellationToken) : changed;

        Revision FindStored(FrozenKeys keys) => after + 1 < keys.Oldest.Value
            ? Revision.Newest
            : keys.Changes(Keys, new(after + 1)).Where(change => Keys.Contains(change.Current.Key.Span))
                .Select(change => change.Revision).FirstOrDefault(keys.Revision);
    }

    private ReadRange ByAge(SortOrder order) => new(Keys) { SortTarget = SortTarget.CreateRevision, SortOrder = order, Limit = 1 };

    private Task<Answer> ExecuteAsync(TxnRequest txn) =>
        replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), new Operation { Txn = txn }), CancellationToken.None);
}
