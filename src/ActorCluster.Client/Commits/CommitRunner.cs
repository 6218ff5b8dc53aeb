using ActorCluster.Client.Commits.Batching;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits;

/// <summary>
/// The engine of all decisions. Each attempt runs the application's code in a new <see cref="Transaction"/>, and sends its draft. After a
/// lost race, the runner queues for the streams, and holds them until it is disposed of.
/// </summary>
/// <param name="calls">Null for a handler whose commit cannot decide.</param>
/// <param name="time">Measures the pauses.</param>
/// <param name="cancellation">Gives up.</param>
internal abstract class CommitRunner(ClusterCalls? calls, TimeProvider time, CancellationToken cancellation) : DecisionRunner, IDisposable
{
    /// <summary>The places of the commits that an earlier attempt has found to be repeats.</summary>
    private HashSet<int>? _repeats;

    private CancellationTokenSource? _hold;
    private (List<StreamName> Streams, TimeSpan Time)? _claim;
    private TimeSpan _took;

    /// <summary>The commits of the current attempt.</summary>
    protected List<AtomicCommit> Commits { get; } = [];

    /// <summary>How many races an earlier runner of the same decision has lost, and the last one's condition.</summary>
    protected (int Count, FailedCondition? Condition) EarlierLosses { get; set; }

    /// <summary>Names the code for a test's fault mode; null if that repeats it elsewhere.</summary>
    protected virtual string? Name => null;

    /// <summary>How the next commit may share an append. Null if it has more than its code adds, like an acknowledgement.</summary>
    protected virtual BatchTerms? Batching => null;

    protected CancellationToken Cancellation => cancellation;

    public void Dispose()
    {
        using var hold = Interlocked.Exchange(ref _hold, null);
        hold?.Cancel();
    }

    /// <summary>Runs the code on commits of <see cref="NewCommit"/>. The result is done if they may be sent.</summary>
    protected abstract Task<DecisionAttempt> DecideAsync();

    protected abstract Task<DecisionAttempt> SendAsync();

    /// <summary>Sends the commits that <see cref="DecideAsync"/> has left, unless that has sent them itself.</summary>
    protected virtual async Task<DecisionAttempt> FinishAsync()
    {
        if (MustQueue())
        {
            return DecisionAttempt.Outdated("other commits take turns at its streams") with { Condition = EarlierLosses.Condition };
        }

        var attempt = await SendAsync().ConfigureAwait(false);
        return DecisionRules.IsRefusedForContent(attempt.Cause) && Commits.Exists(each => each.Transaction?.Loads.HasUnread == true)
            ? DecisionAttempt.Outdated(attempt.Cause!.Message)
            : attempt;
    }

    /// <summary>Begins a commit of the current attempt.</summary>
    /// <param name="headers">See <see cref="CommitDraft.HeadersOfParts"/>.</param>
    /// <param name="refusals">Null for those of the host.</param>
    /// <param name="handlerSpace">See <see cref="AtomicCommit.HandlerSpace"/>.</param>
    protected AtomicCommit NewCommit(Func<AddedHeaders?>? headers, Refusals? refusals = null, string? handlerSpace = null)
    {
        var draft = new CommitDraft { HeadersOfParts = headers };
        var loads = calls is null ? null : new CommitLoads(calls, cancellation)
        {
            Refusals = refusals ?? Refusals.Of(calls),
            Claim = _claim,
            Batching = _hold is null ? Batching : null,
            IsRepeated = Number > 1 || EarlierLosses.Count > 0,
        };
        var transaction = loads is null ? null : new Transaction(loads, draft)
        {
            KeepsMessageIds = Batching is not null,
            Requests = new() { HasKnownId = _repeats?.Contains(Commits.Count) == true },
        };
        Commits.Add(new() { Draft = draft, Transaction = transaction, HandlerSpace = handlerSpace });
        return Commits[^1];
    }

    /// <summary>Waits for the call that sends a commit.</summary>
    protected static async Task<DecisionAttempt> OutcomeOfAsync(Task sending, CommitDraft draft, ValueSerializer values)
    {
        try
        {
            await sending.ConfigureAwait(false);
            return DecisionAttempt.Done;
        }
        catch (ActorClusterException failure)
        {
            var isUnnamed = failure is { Code: ErrorCodes.Conflict, Condition: null };
            return DecisionAttempt.Of(failure) with { Condition = isUnnamed ? draft.AllConditions(values) : failure.Condition };
        }
    }

    protected sealed override async Task<DecisionAttempt> AttemptAsync()
    {
        var began = calls?.Clock.GetTimestamp();
        try
        {
            Commits.Clear();
            var attempt = await DecideAsync().ConfigureAwait(false);
            if (Number == 1 && attempt.Code is null && calls is not null && DecisionFaults.Repeats(calls, Name))
            {
                ReleaseBatches();
                Commits.Clear();
                attempt = await DecideAsync().ConfigureAwait(false);
            }

            for (var place = 0; place < Commits.Count; place++)
            {
                if (Commits[place].Transaction?.Requests.HasDecidedTwice == true)
                {
                    (_repeats ??= []).Add(place);
                }
            }

            return attempt.Code is null ? await FinishAsync().ConfigureAwait(false) : attempt;
        }
        finally
        {
            ReleaseBatches();
            _took = calls?.Clock.GetElapsedTime(began!.Value) ?? TimeSpan.Zero;
        }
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
    private bool MustQueue() => _hold is null && Commits is not [{ Transaction.OnlyStream.IsFromBatch: true }]
        && ContestedAfter(EarlierLosses.Condition) is { Count: > 0 } streams
        && (EarlierLosses.Count > 0 || StreamQueues.Of(calls!).IsBusy(streams));

    private void ReleaseBatches() => Commits.ForEach(commit => commit.Transaction?.Loads.Release());

    /// <summary>A stream that was only loaded counts only if a conflict names it, because all commits may load it.</summary>
    private List<StreamName> ContestedAfter(FailedCondition? lost)
    {
        var namesStream = calls is not null && lost is { Kind: FailedCondition.OfStream };
        StreamName[] named = namesStream ? [new(calls!.Space, lost!.Topic, lost.Key)] : [];
        var changed = Commits.SelectMany(commit => commit.Transaction?.Loads.Streams ?? []).Where(stream => stream.IsChanged);
        return [.. changed.Select(stream => new StreamName(calls!.Space, stream.Topic, stream.Key)), .. named];
    }
}
