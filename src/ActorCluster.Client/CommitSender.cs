using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>Sends the commits that neither a handler nor a workflow makes.</summary>
internal sealed class CommitSender(ClusterCalls calls)
{
    public async Task<CommitResult> SendAsync(AtomicCommit commit, CancellationToken cancellation)
    {
        commit.RequireChecked(calls);
        var headers = commit.CollectHeaders(calls);
        var request = commit.ToRequest(calls.Values, headers);
        HandlerLoads.In(calls.Space)?.RefuseOwnStream(request.Forget);
        HandlerLoads.In(calls.Space)?.Forget(commit.Batches);
        var bound = await commit.VerifyAsync(calls, headers, cancellation).ConfigureAwait(false);
        var repetition = commit.Loads is not null && commit.Count == commit.LoadCount ? Repetition.Read : commit.Repetition;
        var attempts = new Attempts(bound, repetition) { Call = CommitCall.Route };
        try
        {
            var response = await attempts.RunAsync(node => node.CommitAsync(request, cancellation), cancellation).ConfigureAwait(false);
            return CommitResult.Of(request, response);
        }
        catch (ActorClusterException conflict) when (conflict.Code == ErrorCodes.Conflict && attempts.MayBeDone && commit.Loads is not null)
        {
            // The other writer may be this commit's first copy, if its topics have forgotten the message IDs. So it must not decide again.
            throw new OutcomeUnknownException($"a response was lost, and then {conflict.Message}");
        }
    }

    /// <summary>Runs a function and sends its commit, and does both again after a lost race.</summary>
    public async Task<TResult> RunAsync<TResult>(Func<AtomicCommit, Task<TResult>> decide, CancellationToken cancellation)
    {
        using var races = new CommitRaces(calls.Clock);
        while (true)
        {
            var commit = new AtomicCommit { Loads = new(calls, cancellation), HeadersOfParts = () => EventHeaders.Of(calls).Collect() };
            var result = default(TResult)!;
            await commit.FillInFunctionAsync(async filled => result = await decide(filled).ConfigureAwait(false)).ConfigureAwait(false);
            if (commit.UpdatedWithoutRequestId is { } aggregate)
            {
                AppendGuard.Of(calls).RefuseRepeatableUpdate(aggregate, calls.Space);
            }

            // One load is consistent by itself.
            if (commit.Count == commit.LoadCount && commit.LoadCount <= 1)
            {
                return result;
            }

            if (!await races.WaitIfBusyAsync(commit, cancellation).ConfigureAwait(false)
                && await TrySendAsync(commit, races, cancellation).ConfigureAwait(false))
            {
                return result;
            }
        }
    }

    /// <returns>False if another writer came first.</returns>
    private async Task<bool> TrySendAsync(AtomicCommit commit, CommitRaces races, CancellationToken cancellation)
    {
        try
        {
            await SendAsync(commit, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (ActorClusterException conflict) when (conflict.Code == ErrorCodes.Conflict)
        {
            if (!races.NoteConflict(commit, calls.Values))
            {
                throw;
            }

            if (races.Losses == CommitRaces.MaxLosses)
            {
                throw new ActorClusterException(ErrorCodes.Conflict, $"other writers came first {races.Losses} times: {conflict.Message}");
            }
        }

        await races.WaitAfterLossAsync(commit, cancellation).ConfigureAwait(false);
        return false;
    }
}
