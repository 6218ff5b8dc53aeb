using System.Text;
using ActorCluster.ActorStores.Wire;
using ActorCluster.Admission;
using ActorCluster.Core.Kv;
using ActorCluster.Keys;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using Google.Protobuf;
using KeyValue = ActorCluster.Core.Kv.KeyValue;

namespace ActorCluster.ActorStores;

/// <summary>
/// A lease of Akka.Coordination is a key on an etcd lease. Its value is "OWNER INSTANCE ROUND", and its revision is the fencing token.
/// The quota of keys does not hold here: a full store must not keep a cluster from resolving a split.
/// </summary>
internal sealed class ActorLeases(IReplica replica, KeyLeases leases, NodeCapacity capacity, TimeProvider time)
{
    private const int MaxNameLength = 1024;

    public async Task<LeaseReply> CallAsync(LeaseRequest request, CancellationToken cancellation)
    {
        var problem = request is { Name.Length: > 0 and <= MaxNameLength, Owner.Length: > 0 and <= MaxNameLength }
            ? Core.Names.Check("store", request.Store)?.Message
            : $"the names of a lease and its owner have 1 to {MaxNameLength} characters";
        if (problem is not null)
        {
            throw new CommandFailedException(Failures.Invalid(problem).Failure);
        }

        while (true)
        {
            if (await TryAsync(request, cancellation) is { } reply)
            {
                return reply;
            }
        }
    }

    private static ByteString KeyOf(LeaseRequest request) => ByteString.CopyFromUtf8($"akka/{request.Store}/leases/{request.Name}");

    private static ByteString RecordOf(LeaseRequest request) => ByteString.CopyFromUtf8($"akka/{request.Store}/owners/{request.Name}");

    private static ByteString TimeKeyOf(LeaseRequest request) => ByteString.CopyFromUtf8($"akka/{request.Store}/taken-at/{request.Name}");

    private static ByteString ValueOf(LeaseRequest request) =>
        ByteString.CopyFromUtf8($"{request.Owner} {request.Instance:x} {request.Round}");

    private static Claim ClaimOf(KeyValue? held, LeaseRequest request) =>
        held is null ? Claim.None
        : Encoding.UTF8.GetString(held.Value.Span).Split(' ') is not [.. var owner, var instance, var number]
            || string.Join(' ', owner) != request.Owner || !long.TryParse(number, out var round) ? Claim.Other
        : instance != $"{request.Instance:x}" ? Claim.SameOwner
        : round < request.Round ? Claim.EarlierRound
        : round == request.Round ? Claim.Own
        : Claim.Other;

    private static Compare Unchanged(ByteString key, KeyValue? seen) =>
        new() { Key = key, Target = Compare.Types.CompareTarget.Mod, ModRevision = seen?.ModRevision.Value ?? 0 };

    /// <returns>Null if the key has changed since it was read.</returns>
    private async Task<LeaseReply?> TryAsync(LeaseRequest request, CancellationToken cancellation)
    {
        var (held, revision) = await GetAsync(KeyOf(request), cancellation);
        switch (request.Action, ClaimOf(held, request))
        {
            case (LeaseAction.Acquire or LeaseAction.Renew, Claim.Own) when held!.Lease != 0:
                var isRenewed = await leases.RenewAsync(held.Lease).WaitAsync(cancellation) > 0;
                return isRenewed ? new LeaseReply { Token = held.ModRevision.Value } : null;
            case (LeaseAction.Acquire, not Claim.Other):
                return await TakeAsync(request, held, cancellation);
            case (LeaseAction.Release, Claim.Own or Claim.EarlierRound) when held!.Lease != 0:
                await RevokeAsync(held.Lease, cancellation);
                return new LeaseReply();
            case var (_, claim):
                return new LeaseReply { IsTaken = claim is Claim.Other or Claim.SameOwner, Revision = revision };
        }
    }

    private async Task<LeaseReply?> TakeAsync(LeaseRequest request, KeyValue? held, CancellationToken cancellation)
    {
        // Each lease is small enough to pass as running work, but a client can take any number of them.
        if (capacity.ProblemOf(Limits.Overdraft) is { } problem)
        {
            throw new CommandFailedException(Failures.Of(Failure.Types.Code.NoSpace, problem).Failure);
        }

        var lease = new LeaseRecord { Id = Random.Shared.NextInt64(1, long.MaxValue), TtlSeconds = request.TtlSeconds };
        var put = new PutRequest { Key = KeyOf(request), Value = ValueOf(request), Lease = lease.Id };
        var txn = new TxnRequest { Compare = { Unchanged(put.Key, held) }, Success = { new RequestOp { RequestPut = put } } };
        if (request.IsRecorded)
        {
            var (last, _) = await GetAsync(RecordOf(request), cancellation);
            var isLate = request.SinceCase != LeaseRequest.SinceOneofCase.None;
            if (isLate && ClaimOf(last, request) == Claim.Other && await IsRecentAsync(last!, request, cancellation))
            {
                return new LeaseReply { IsTaken = true };
            }

            txn.Compare.Add(Unchanged(RecordOf(request), last));
            txn.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = RecordOf(request), Value = put.Value } });
            var now = ByteString.CopyFromUtf8($"{time.GetUtcNow().ToUnixTimeMilliseconds()}");
            txn.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = TimeKeyOf(request), Value = now } });
        }

        await ExecuteAsync(new Operation { Leases = new ChangeLeases { Grant = lease } }, cancellation);
        if (await ExecuteAsync(new Operation { Txn = txn }, cancellation) is { Results: [{ Txn.Succeeded: true }] } taken)
        {
            return new LeaseReply { Token = taken.Revision };
        }

        await RevokeAsync(lease.Id, cancellation);
        return null;
    }

    /// <summary>
    /// Whether the last owner took the lease after the request's revision or time. A time compares two machines' clocks. They may differ
    /// by the resolver's stable-after, which passes between the caller's start and the decision of any split that it is part of.
    /// </summary>
    private async Task<bool> IsRecentAsync(KeyValue last, LeaseRequest request, CancellationToken cancellation)
    {
        if (request.HasUnlessTakenAfter)
        {
            return last.ModRevision.Value > request.UnlessTakenAfter;
        }

        var (taken, _) = await GetAsync(TimeKeyOf(request), cancellation);
        return taken is null || !long.TryParse(taken.Value.Span, out var takenAt) || takenAt > request.UnlessTakenAfterUnixMs;
    }

    private Task RevokeAsync(long lease, CancellationToken cancellation) =>
        ExecuteAsync(new Operation { Leases = new ChangeLeases { Revoke = lease } }, cancellation);

    /// <returns>Null if the etcd lease has run out meanwhile.</returns>
    private async Task<Answer?> ExecuteAsync(Operation operation, CancellationToken cancellation)
    {
        var command = CommandBytes.Of(time.GetUtcNow(), operation);
        var answer = await replica.ContinueAsync(command, obeysKeyQuota: false, cancellation);
        return answer.Failure?.Code == Failure.Types.Code.NotFound ? null : answer.EnsureSuccess();
    }

    private async Task<(KeyValue? Found, long Revision)> GetAsync(ByteString key, CancellationToken cancellation)
    {
        var query = new RangeQuery(new ReadRange(KeyRange.Single(key.Memory)));
        var answer = await replica.ReadAsync(query, Consistency.Linearizable, cancellation);
        return (((RangeQueryResult)answer.Result!).Range.KeyValues.FirstOrDefault(), answer.Revision);
    }

    /// <summary>Whose value a key has, as the sender of a request sees it.</summary>
    private enum Claim
    {
        None,
        Own,
        EarlierRound,

        /// <summary>Another lease object with the same owner's name: that of the process before a restart.</summary>
        SameOwner,
        Other,
    }
}
