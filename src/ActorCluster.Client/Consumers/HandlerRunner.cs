using System.Runtime.ExceptionServices;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Consumers;

/// <summary>Runs a handler for one delivery, and applies its commit.</summary>
/// <param name="received">The event.</param>
/// <param name="run">Calls a new handler, which adds its effects to the commit, and then the function that sends it.</param>
/// <param name="next">Takes the event that the commit brings; null asks for none.</param>
/// <param name="log">The consumer's.</param>
/// <param name="time">Measures the pauses.</param>
/// <param name="cancellation">The handler's token.</param>
internal sealed class HandlerRunner(
    ReceivedEvent received, Func<AtomicCommit, Func<Task>, Task> run, NextEvent? next, ConsumerLog log, TimeProvider time,
    CancellationToken cancellation) : CommitRunner((received.Batch.Calls as GroupCalls)?.Cluster, time, cancellation)
{
    private static readonly TimeSpan PostponeFor = TimeSpan.FromSeconds(5);

    /// <summary>What has become of the current run's commit; null until the run gets there. No middleware can change it.</summary>
    private DecisionAttempt? _sent;

    /// <summary>Why the commit was not applied, or may not be, although the delivery has ended.</summary>
    private Exception? _lateFailure;

    /// <summary>Is told why the cluster cannot take the commit, or null if it has taken it.</summary>
    public required Action<WorkProblem?> Report { get; init; }

    /// <summary>A test's fault mode may run the handler twice, as after a crash before the commit. The last run counts.</summary>
    protected override async Task<DecisionAttempt> DecideAsync()
    {
        var handling = received.RunHandlerAsync(RunOnceAsync, Cancellation);
        await handling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_sent is not null)
        {
            return _sent;
        }

        if (Commits[0].Transaction is { } transaction)
        {
            return await transaction.OutcomeOfAsync(handling).ConfigureAwait(false);
        }

        await handling.ConfigureAwait(false);
        return DecisionAttempt.Done;
    }

    /// <summary>The commit is sent inside the middleware.</summary>
    protected override Task<DecisionAttempt> FinishAsync() => Task.FromResult(DecisionAttempt.Done);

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
            _lateFailure = attempt.Cause;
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
        _sent = null;
        var commit = NewCommit(received.Collector, handlerSpace: received.Space ?? SpaceScope.Default);
        var loads = new HandlerLoads(received.Space, (received.Topic, received.Key));
        await loads.RecordAsync(() => commit.FillAsync(_ => run(commit, () => CommitAsync(commit, loads)))).ConfigureAwait(false);
    }

    /// <summary>Throws unless the commit is applied.</summary>
    private async Task CommitAsync(AtomicCommit commit, HandlerLoads loads)
    {
        commit.Transaction?.RequireSound();
        commit.Close();
        loads.End();
        received.Batch.Calls.Faults?.EndRun();
        foreach (var (topic, key, version) in loads.UnprotectedIn([.. commit.Draft.Batches]))
        {
            commit.Draft.Expect(topic, key, version);
        }

        var concluded = commit.Transaction is { } transaction ? await transaction.ConcludeAsync().ConfigureAwait(false) : null;
        _sent = concluded?.Cause is null ? await base.FinishAsync().ConfigureAwait(false) : concluded;
        if ((_sent.Cause ?? _lateFailure) is { } failure)
        {
            ExceptionDispatchInfo.Throw(failure);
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
