using ActorCluster.ActorStores.Wire;
using ActorCluster.Core.ActorStores;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.ActorStores;

/// <summary>The calls of actors.proto, for gRPC and for plugins in the node's own process.</summary>
/// <exception cref="CommandFailedException">From every task: the command was refused, or its outcome is unknown.</exception>
/// <exception cref="ReadUnavailableException">From every task: no leader has confirmed a read.</exception>
internal sealed class ActorCalls(IReplica replica, QuerySignals signals, ActorLimits limits, TimeProvider time)
{
    /// <summary>How long a live query waits for news before it is answered with an empty page.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    /// <summary>The node's limits go into the log with the changes, so that every member applies the same ones.</summary>
    public void Limit(Changes changes)
    {
        changes.QuotaBytes = limits.QuotaBytes;
        changes.MaxBytesPerId = limits.MaxBytesPerId;
    }

    public async Task<Outcomes> ChangeAsync(Changes changes, CancellationToken cancellation) =>
        (await SubmitAsync(changes, cancellation)).EnsureSuccess().Results[0].Actors;

    /// <summary>Like <see cref="ChangeAsync"/>, but returns the command's whole result.</summary>
    public async Task<Answer> SubmitAsync(Changes changes, CancellationToken cancellation)
    {
        if (changes.Items.Any(change => change.KindCase == Change.KindOneofCase.None))
        {
            throw new CommandFailedException(Failures.Invalid(ActorTranslation.NoKind).Failure);
        }

        Limit(changes);
        var answer = await ExecuteAsync(changes, cancellation);
        if (answer.Failure is not { Code: Failure.Types.Code.NoSpace } full)
        {
            return answer;
        }

        // The changes are those of many actors, and some may be deletions or repeats.
        changes.QuotaBytes = ActorStoreKinds.NoRoom;
        answer = await ExecuteAsync(changes, cancellation);
        var outcomes = answer.Results.SelectMany(result => result.Actors.Items);
        foreach (var refused in outcomes.Where(outcome => outcome.Code == Client.ErrorCodes.NoSpace))
        {
            refused.Message = full.Message;
        }

        return answer;
    }

    public async Task<PageReply> ReadAsync(PageRequest request, CancellationToken cancellation)
    {
        var query = ActorTranslation.ToCore(request);
        var name = request.HasId ? request.Id : request.HasTag ? request.Tag : null;
        using var news = request.Waits ? signals.Next(request.Store, name) : null;
        var page = (ActorPage)(await replica.ReadAsync(query, Consistency.Linearizable, cancellation)).Result!;
        if (news is not null && page is { Events.Count: 0, Ids.Count: 0 } && page.Next >= page.End && page.Next < request.Through)
        {
            await news.WaitAsync(LongestWait, time, cancellation);
            page = (ActorPage)(await replica.ReadAsync(query, Consistency.Local, cancellation)).Result!;
        }

        return ActorTranslation.ToWire(page);
    }

    public async Task<SnapshotReply> ReadSnapshotAsync(SnapshotRequest request, CancellationToken cancellation)
    {
        var answer = await replica.ReadAsync(ActorTranslation.ToCore(request), Consistency.Linearizable, cancellation);
        return ActorTranslation.ToWire((FoundSnapshot)answer.Result!);
    }

    private Task<Answer> ExecuteAsync(Changes changes, CancellationToken cancellation) =>
        replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), new Operation { Actors = changes }), cancellation);
}
