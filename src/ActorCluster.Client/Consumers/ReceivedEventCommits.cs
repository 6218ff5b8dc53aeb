using ActorCluster.Client.Commits;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>Acknowledges a received event together with its effects.</summary>
public static class ReceivedEventCommits
{
    /// <summary>
    /// Applies a commit and acknowledges the event in one log entry. Only the member that holds the event can do that, so at most one
    /// commit is applied for it, however often it is delivered.
    /// </summary>
    /// <param name="received">The event.</param>
    /// <param name="commit">Its effects.</param>
    /// <param name="cancellationToken">Gives up. The commit may be applied nevertheless.</param>
    /// <exception cref="OutcomeUnknownException">A response was lost. If the commit was not applied, the event comes again.</exception>
    /// <exception cref="ActorClusterException">
    /// Nothing was changed. With <see cref="ErrorCodes.Conflict"/>: a condition is false, or the member has lost the event.
    /// </exception>
    public static Task<CommitResult> CommitAsync(
        this ReceivedEvent received, AtomicCommit commit, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(received);
        ArgumentNullException.ThrowIfNull(commit);
        commit.RequireOwnedByCaller();
        return SendAsync(received, commit, next: null, cancellationToken);
    }

    internal static async Task<CommitResult> SendAsync(
        ReceivedEvent received, AtomicCommit commit, NextEvent? next, CancellationToken cancellation)
    {
        var ids = commit.Count > 0 ? DerivedIds.For(received) : null;
        try
        {
            return await SendAsync(received, commit, ids, next, cancellation).ConfigureAwait(false);
        }
        catch (ActorClusterException refusal) when (ids?.IsTakenIn(refusal) == true)
        {
            // A restore would have taken the earlier start back too. So this is another event, whose publisher has reused an ID.
            return await SendAsync(received, commit, DerivedIds.ForPlaceOf(received), next, cancellation).ConfigureAwait(false);
        }
    }

    private static async Task<CommitResult> SendAsync(
        ReceivedEvent received, AtomicCommit commit, DerivedIds? ids, NextEvent? next, CancellationToken cancellation)
    {
        // A node's own members are wrapped in types that cannot commit.
        var group = (GroupCalls)received.Batch.Calls;
        var calls = group.Cluster;
        commit.Draft.RequireChecked(calls);
        var headers = commit.Draft.CollectHeaders(calls, received.Headers);
        var request = commit.Draft.ToRequest(calls.Values, headers);
        ids?.WriteInto(request, commit.Draft);
        request.Acknowledge = new()
        {
            Topic = received.Topic,
            Group = received.Group,
            Member = group.Member,
            Generation = received.Batch.Generation,
            Offset = received.Offset,
            Delivery = received.Batch.WireOf(received.Offset).Delivery,
            NextTicket = next?.Ticket ?? 0,
        };
        await BatchClaims.RequireAsync(calls, commit.Draft.Batches, cancellation).ConfigureAwait(false);
        await commit.Draft.Origins.VerifyAsync(calls, cancellation).ConfigureAwait(false);
        await LocalWorkers.AddFirstTurnAsync(request, calls).ConfigureAwait(false);
        var attempts = new Attempts(calls, Repetition.Idempotent) { Call = CommitCall.Route };
        try
        {
            var response = await attempts.RunAsync(node => node.CommitAsync(request, cancellation), cancellation).ConfigureAwait(false);
            received.EndByCommit(isApplied: true);
            next?.Response = response.Next;
            return CommitResult.Of(request, response);
        }
        catch (ActorClusterException ended)
            when (ended.Code == ErrorCodes.Conflict && attempts.FinalFailure is { IsDeliveryEnded: true })
        {
            received.EndByCommit(isApplied: false);
            if (attempts.MayBeDone)
            {
                throw new OutcomeUnknownException($"a response was lost, and the delivery of offset {received.Offset} has ended since");
            }

            throw;
        }
        finally
        {
            next?.MayBeLost |= request.Acknowledge is { NextTicket: not 0 } && (attempts.MayBeDone || cancellation.IsCancellationRequested);
        }
    }
}
