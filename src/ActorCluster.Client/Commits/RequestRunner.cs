using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Commits.Batching;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits;

/// <summary>
/// One call of <c>CommitAsync</c> with a function, or of a store's <c>UpdateAsync</c>. A commit with decisions on one stream and nothing
/// else shares the append of that stream's batch. It returns or throws only after the state that it saw is stored.
/// </summary>
/// <param name="calls">Pinned to the commit's space.</param>
/// <param name="fill">The application's function, or the store's one update.</param>
/// <param name="cancellation">Gives up.</param>
internal sealed class RequestRunner<TResult>(ClusterCalls calls, Func<AtomicCommit, Task<TResult>> fill, CancellationToken cancellation)
    : CommitRunner(calls, calls.Clock, cancellation)
{
    private readonly ClusterCalls _calls = calls;
    private HashSet<(string Topic, string Key)>? _repeated;
    private bool _wasOneUpdate;
    private TimeSpan _hold;
    private TimeSpan _claim;

    /// <summary>The aggregate of the store that makes the call; null for the application's function.</summary>
    public Type? OfStore { get; init; }

    /// <summary>The ID of the whole commit; null for none.</summary>
    public string? RequestId { get; init; }

    /// <summary>What the cluster has said to the commit; null unless one was sent by itself, as any with a request ID is.</summary>
    public CommitResult? Sent { get; private set; }

    public TResult Result { get; private set; } = default!;

    /// <summary>Whether the topics had the application's message IDs already, so that nothing was appended.</summary>
    public bool IsRepeat { get; private set; }

    protected override string Name => OfStore is null ? "the function of a commit" : $"a decision on {OfStore.Name}";

    protected override BatchTerms Batching => new(Number, _wasOneUpdate || OfStore is not null, _hold, _claim);

    /// <summary>Runs a commit with a request ID. Its first copy may be the cause of a failure, such as by spending the money.</summary>
    public async Task<CommitResult> RunOnceAsync()
    {
        try
        {
            await RunAsync().ConfigureAwait(false);
            return Sent!;
        }
        catch (Exception failure) when (failure is not (OperationCanceledException or OutOfMemoryException
            or ActorClusterException { Code: ErrorCodes.Unavailable or ErrorCodes.OutcomeUnknown }))
        {
            var lookup = await CommitCall.SendAsync(_calls, new(), RequestId, Cancellation).ConfigureAwait(false);
            if (!lookup.IsRepeat)
            {
                throw;
            }

            return lookup;
        }
    }

    protected override Task<DecisionAttempt> DecideAsync()
    {
        var commit = NewCommit(() => EventHeaders.Of(_calls).Collect());
        commit.Transaction!.Repeated = _repeated;
        commit.Transaction.Requests.HasOwnId = RequestId is not null;
        return commit.Transaction.OutcomeOfAsync(OfStore is null ? commit.FillInFunctionAsync(FillAsync) : commit.FillAsync(FillAsync));

        async Task FillAsync(AtomicCommit filled) => Result = await fill(filled).ConfigureAwait(false);
    }

    protected override async Task<DecisionAttempt> SendAsync()
    {
        var draft = Commits[0].Draft;
        var transaction = Commits[0].Transaction!;
        if (OfStore is null && transaction.Requests.Unprotected is { } aggregate)
        {
            AppendGuard.Of(_calls).RefuseRepeatableUpdate(aggregate, _calls.Space);
        }

        draft.RequireChecked(_calls);
        if ((draft.Count == draft.StreamCount && RequestId is null) || draft.IsRepeat || _repeated is not null)
        {
            return await transaction.Loads.ConfirmAsync(DecisionAttempt.Done).ConfigureAwait(false);
        }

        var attempt = transaction.OnlyStream is { } stream
            ? await AppendAsync(stream, draft).ConfigureAwait(false)
            : await transaction.Loads.LeaveBatchAsync().ConfigureAwait(false)
                ?? await OutcomeOfAsync(CommitAsync(draft), draft, _calls.Values).ConfigureAwait(false);
        if (RequestId is not null)
        {
            // The cluster would have reported an applied copy as a repeat.
            return attempt with { MayBeDone = false };
        }

        return IsRepeat && OfStore is null ? await CheckRepeatAsync(transaction).ConfigureAwait(false) : attempt;
    }

    /// <summary>A commit of one stream joins the next batch, which has paused already. If it was late, that batch waits for it.</summary>
    protected override Task<bool> WaitAfterLossAsync(DecisionAttempt lost)
    {
        if (_repeated is not null)
        {
            return Task.FromResult(true);
        }

        var stream = Commits[0].Transaction!.OnlyStream;
        _wasOneUpdate = stream is not null;
        if (stream is null)
        {
            return base.WaitAfterLossAsync(lost);
        }

        AggregateMetrics.Overtaken(stream.Aggregate);
        _hold = stream.Lateness is { } took ? DecisionRules.HoldFor(took) : _hold;
        _claim = DecisionRules.ClaimAfter(Number, stream.Age);
        return Task.FromResult(true);
    }

    /// <summary>
    /// If the loaded states had the repeated events already, the function has seen them applied twice. It then runs once more for its
    /// result, on the stored states, and nothing is sent.
    /// </summary>
    private async Task<DecisionAttempt> CheckRepeatAsync(Transaction transaction)
    {
        var changed = transaction.Loads.Streams.Where(stream => stream.IsChanged).ToList();
        foreach (var stream in changed)
        {
            if (!await stream.IsFollowedByOwnEventsAsync(Cancellation).ConfigureAwait(false))
            {
                _repeated = [.. changed.Select(each => (each.Topic, each.Key))];
                return DecisionAttempt.Outdated($"key '{stream.Key}' of topic '{stream.Topic}' had the commit's events already");
            }
        }

        return DecisionAttempt.Done;
    }

    private async Task CommitAsync(CommitDraft draft)
    {
        Sent = await CommitCall.SendAsync(_calls, draft, RequestId, Cancellation).ConfigureAwait(false);
        IsRepeat = draft.HasOwnMessageIds && (Sent.IsRepeat || Sent.Batches.Any(batch => batch.Duplicates > 0));
        if (!draft.HasOwnMessageIds && Commits[0].Transaction!.Loads.Streams is [var first, ..])
        {
            first.NoteCommitted(draft, Sent);
        }
    }

    private async Task<DecisionAttempt> AppendAsync(OpenStream stream, CommitDraft draft)
    {
        Cancellation.ThrowIfCancellationRequested();
        HandlerLoads.In(_calls.Space)?.Forget(stream.Topic, stream.Key);
        var result = await stream.AppendAsync(draft.HasOwnMessageIds, Cancellation).ConfigureAwait(false);
        IsRepeat = result.Outcome == AppendOutcome.Repeated;
        switch (result.Outcome)
        {
            case AppendOutcome.Overtaken:
                return DecisionAttempt.Outdated(result.Cause?.Message ?? $"key '{stream.Key}' of topic '{stream.Topic}' has changed");
            case AppendOutcome.Failed:
                Cancellation.ThrowIfCancellationRequested();
                return DecisionAttempt.Thrown(result.Cause!);
            default:
                return DecisionAttempt.Done;
        }
    }
}
