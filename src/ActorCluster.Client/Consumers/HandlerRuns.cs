using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Consumers;

/// <summary>Runs a handler for one delivery, and applies its commit. It runs the handler again if another writer came first.</summary>
internal sealed class HandlerRuns(ConsumerLog log, TimeProvider time)
{
    private static readonly TimeSpan PostponeFor = TimeSpan.FromSeconds(5);

    private volatile WorkProblem? _obstacle;

    /// <summary>Why the cluster could not take the latest commit; null if it could.</summary>
    public WorkProblem? Obstacle => _obstacle;

    /// <param name="received">The event.</param>
    /// <param name="run">Calls a new handler, which adds its effects to the commit.</param>
    /// <param name="next">Takes the event that the commit brings; null asks for none.</param>
    /// <param name="cancellation">The handler's token.</param>
    public async Task RunAsync(ReceivedEvent received, Func<AtomicCommit, Task> run, NextEvent? next, CancellationToken cancellation)
    {
        using var races = new CommitRaces(time);
        while (true)
        {
            var commit = await CollectAsync(received, run, cancellation).ConfigureAwait(false);
            if (await races.WaitIfBusyAsync(commit, cancellation).ConfigureAwait(false))
            {
                continue;
            }

            try
            {
                await ApplyAsync(received, commit, next, cancellation).ConfigureAwait(false);
                return;
            }
            catch (ActorClusterException conflict) when (conflict.Code == ErrorCodes.Conflict)
            {
                var hasLostRace = races.NoteConflict(commit, received.Batch.Calls.Values);
                var givesUp = races.Losses == CommitRaces.MaxLosses;
                if (!hasLostRace || (givesUp && commit.LoadCount == 0))
                {
                    throw;
                }

                if (givesUp)
                {
                    // A decision on the current state cannot be at fault, so the event keeps its attempts.
                    log.Postponed(received, conflict);
                    await received.ReleaseAsync(PostponeFor, cancellation).ConfigureAwait(false);
                    return;
                }
            }

            await races.WaitAfterLossAsync(commit, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>A test's fault mode may run the handler twice, as after a crash before the commit. The last run counts.</summary>
    private static async Task<AtomicCommit> CollectAsync(ReceivedEvent received, Func<AtomicCommit, Task> run, CancellationToken token)
    {
        AtomicCommit? last = null;
        await received.RunHandlerAsync(RunOnceAsync, token).ConfigureAwait(false);
        return last!;

        async Task RunOnceAsync()
        {
            var commit = new AtomicCommit
            {
                HandlerSpace = received.Space ?? SpaceScope.Default,
                HeadersOfParts = received.Collector,
                Loads = received.Batch.Calls is GroupCalls group ? new(group.Cluster, token) : null,
            };
            var loads = new HandlerLoads(received.Space, (received.Topic, received.Key));
            await loads.RecordAsync(() => commit.FillAsync(run)).ConfigureAwait(false);
            foreach (var (topic, key, version) in loads.UnprotectedIn([.. commit.Batches]))
            {
                commit.Expect(topic, key, version);
            }

            commit.IsEventErased = loads.HasErasedOwnStream;
            last = commit;
        }
    }

    /// <summary>After a failure, the handler's loop sends an ordinary acknowledgement, and reports if that fails too.</summary>
    private static async Task TryAcknowledgeAsync(ReceivedEvent received, AtomicCommit empty, NextEvent next, CancellationToken token)
    {
        try
        {
            await ReceivedEventCommits.SendAsync(received, empty, next, token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is ActorClusterException or OperationCanceledException or ObjectDisposedException)
        {
            received.MarkUnsettled();
        }
    }

    private async Task ApplyAsync(ReceivedEvent received, AtomicCommit commit, NextEvent? next, CancellationToken cancellation)
    {
        try
        {
            if (commit.Count > 0)
            {
                await ReceivedEventCommits.SendAsync(received, commit, next, cancellation).ConfigureAwait(false);
            }
            else if (next is { IsWorthEmptyCommit: true } && !received.IsSettled)
            {
                await TryAcknowledgeAsync(received, commit, next, cancellation).ConfigureAwait(false);
            }

            _obstacle = null;
        }
        catch (ActorClusterException ended) when (received.IsSettled)
        {
            log.NotSettled(received, ended);
        }
        catch (ActorClusterException refused) when (refused.Code is ErrorCodes.Unavailable or ErrorCodes.NoSpace
            or ErrorCodes.TooManyRequests or ErrorCodes.PermissionDenied)
        {
            // The event is not at fault. Counting these as attempts would turn the whole topic into dead letters.
            _obstacle = WorkProblem.Of(refused, otherwise: ProblemCause.Work);
            log.Postponed(received, refused);
            await received.ReleaseAsync(PostponeFor, cancellation).ConfigureAwait(false);
        }
    }
}
