using ActorCluster.Client.Commits;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Consumers;

/// <summary>Runs a handler for one delivery, and applies its commit.</summary>
/// <param name="received">The event.</param>
/// <param name="run">Calls a new handler, which adds its effects to the commit.</param>
/// <param name="next">Takes the event that the commit brings; null asks for none.</param>
/// <param name="log">The consumer's.</param>
/// <param name="time">Measures the pauses.</param>
/// <param name="cancellation">The handler's token.</param>
internal sealed class HandlerRunner(
    ReceivedEvent received, Func<AtomicCommit, Task> run, NextEvent? next, ConsumerLog log, TimeProvider time,
    CancellationToken cancellation) : CommitRunner((received.Batch.Calls as GroupCalls)?.Cluster, time, cancellation)
{
    private static readonly TimeSpan PostponeFor = TimeSpan.FromSeconds(5);

    /// <summary>Is told why the cluster cannot take the commit, or null if it has taken it.</summary>
    public required Action<WorkProblem?> Report { get; init; }

    /// <summary>A test's fault mode may run the handler twice, as after a crash before the commit. The last run counts.</summary>
    protected override async Task<DecisionAttempt> DecideAsync()
    {
        var handling = received.RunHandlerAsync(RunOnceAsync, Cancellation);
        await handling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Commits[0].Transaction is { } transaction)
        {
            return await transaction.OutcomeOfAsync(handling).ConfigureAwait(false);
        }

        await handling.ConfigureAwait(false);
        return DecisionAttempt.Done;
    }

    protected override async Task<DecisionAttempt> SendAsync()
    {
        var commit = Commits[0];
        var sending = commit.Count > 0 ? ReceivedEventCommits.SendAsync(received, commit, next, Cancellation) : TryAcknowledgeAsync(commit);
        var attempt = await OutcomeOfAsync(sending, commit.Draft, received.Batch.Calls.Values).ConfigureAwait(false);
        if (attempt.Cause is null)
        {
            Report(null);
        }
        else if (received.IsSettled)
        {
            log.NotSettled(received, attempt.Cause);
            return DecisionAttempt.Done;
        }

        // An applied copy would have acknowledged the event.
        return attempt.MayBeDone ? attempt with { MayBeDone = false } : attempt;
    }

    /// <summary>The event is not at fault. Counting an outage as attempts would turn the whole topic into dead letters.</summary>
    protected override async Task<bool> OutlastAsync(Verdict verdict, DecisionAttempt attempt)
    {
        if (verdict == Verdict.LostRace && Commits[0].Draft.StreamCount == 0)
        {
            return await base.OutlastAsync(verdict, attempt).ConfigureAwait(false);
        }

        Report(verdict == Verdict.Outage ? WorkProblem.Of((ActorClusterException)attempt.Cause!, otherwise: ProblemCause.Work) : null);
        log.Postponed(received, attempt.Cause!);
        await received.ReleaseAsync(PostponeFor, Cancellation).ConfigureAwait(false);
        return false;
    }

    private async Task RunOnceAsync()
    {
        Commits.Clear();
        var commit = NewCommit(received.Collector, handlerSpace: received.Space ?? SpaceScope.Default);
        var loads = new HandlerLoads(received.Space, (received.Topic, received.Key));
        await loads.RecordAsync(() => commit.FillAsync(run)).ConfigureAwait(false);
        foreach (var (topic, key, version) in loads.UnprotectedIn([.. commit.Draft.Batches]))
        {
            commit.Draft.Expect(topic, key, version);
        }
    }

    /// <summary>After a failure, the handler's loop sends an ordinary acknowledgement, and reports if that fails too.</summary>
    private async Task TryAcknowledgeAsync(AtomicCommit empty)
    {
        try
        {
            if (next is { IsWorthEmptyCommit: true } && !received.IsSettled)
            {
                await ReceivedEventCommits.SendAsync(received, empty, next, Cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is ActorClusterException or OperationCanceledException or ObjectDisposedException)
        {
            received.MarkUnsettled();
        }
    }
}
