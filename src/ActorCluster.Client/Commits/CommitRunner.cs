using ActorCluster.Client.Commits.Batching;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits;

/// <summary>Runs code that fills commits. After a lost race, it queues for their streams, and holds them until it is disposed of.</summary>
/// <param name="calls">Null for a handler whose commit cannot decide.</param>
/// <param name="time">Measures the pauses.</param>
/// <param name="cancellation">Gives up.</param>
internal abstract class CommitRunner(ClusterCalls? calls, TimeProvider time, CancellationToken cancellation) : DecisionRunner, IDisposable
{
    private CancellationTokenSource? _hold;
    private (List<StreamName> Streams, TimeSpan Time)? _claim;
    private TimeSpan _took;

    /// <summary>The commits of the current attempt.</summary>
    protected List<AtomicCommit> Commits { get; } = [];

    /// <summary>How many races an earlier runner of the same decision has lost, and the last one's condition.</summary>
    protected (int Count, FailedCondition? Condition) EarlierLosses { get; set; }

    /// <summary>Names the code for a test's fault mode; null if that repeats it elsewhere.</summary>
    protected virtual string? Name => null;

    protected CancellationToken Cancellation => cancellation;

    public void Dispose()
    {
        using var hold = Interlocked.Exchange(ref _hold, null);
        hold?.Cancel();
    }

    /// <summary>Runs the code, and adds its commits to <see cref="Commits"/>. The result is done if they may be sent.</summary>
    protected abstract Task<DecisionAttempt> DecideAsync();

    protected abstract Task<DecisionAttempt> SendAsync();

    protected CommitLoads? NewLoads(Refusals? refusals = null) =>
        calls is null ? null : new(calls, cancellation)
        {
            Refusals = refusals ?? Refusals.Of(calls),
            Claim = _claim,
            IsRepeated = Number > 1 || EarlierLosses.Count > 0,
        };

    protected sealed override async Task<DecisionAttempt> AttemptAsync()
    {
        var began = calls?.Clock.GetTimestamp();
        Commits.Clear();
        var attempt = await DecideAsync().ConfigureAwait(false);
        if (Number == 1 && attempt.Code is null && calls is not null && DecisionFaults.Repeats(calls, Name))
        {
            Commits.Clear();
            attempt = await DecideAsync().ConfigureAwait(false);
        }

        if (attempt.Code is null)
        {
            attempt = MustQueue()
                ? DecisionAttempt.Outdated("other commits take turns at its streams") with { Condition = EarlierLosses.Condition }
                : await SendAsync().ConfigureAwait(false);
            if (DecisionRules.IsRefusedForContent(attempt.Cause) && Commits.Exists(commit => commit.Loads is { HasUnread: true }))
            {
                attempt = DecisionAttempt.Outdated(attempt.Cause!.Message);
            }
        }

        _took = calls?.Clock.GetElapsedTime(began!.Value) ?? TimeSpan.Zero;
        return attempt;
    }

    protected override async Task<bool> WaitAfterLossAsync(DecisionAttempt lost)
    {
        Dispose();
        await Task.Delay(DecisionRules.PauseAfter(Number, Random.Shared.NextDouble()), time, cancellation).ConfigureAwait(false);
        if (ContestedAfter(lost.Condition) is { Count: > 0 } streams)
        {
            _claim = (streams, DecisionRules.ClaimAfter(EarlierLosses.Count + Number, _took));
            _hold = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            await StreamQueues.Of(calls!).EnterAsync(streams, calls!.Clock, _hold.Token).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>A commit that does not hold its streams would overtake those that queue for them, or lose.</summary>
    private bool MustQueue() => _hold is null && ContestedAfter(EarlierLosses.Condition) is { Count: > 0 } streams
        && (EarlierLosses.Count > 0 || StreamQueues.Of(calls!).IsBusy(streams));

    /// <summary>A stream that was only loaded counts only if a conflict names it, because all commits may load it.</summary>
    private List<StreamName> ContestedAfter(FailedCondition? lost)
    {
        var namesStream = calls is not null && lost is { Kind: FailedCondition.OfStream };
        StreamName[] named = namesStream ? [new(calls!.Space, lost!.Topic, lost.Key)] : [];
        return [.. Commits.SelectMany(commit => commit.DecidedStreams), .. named];
    }
}
