using System.Runtime.ExceptionServices;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Commits;

/// <summary>
/// One run of the code that fills a commit. Every decision passes here, whether a store, a request, a handler or a workflow makes it:
/// <code>
/// open the stream once → decide on its state → try the events with Apply → add them and the stream's condition to the draft
/// </code>
/// <see cref="CommitRunner"/> sends the draft, and begins a new transaction after a conflict.
/// </summary>
/// <param name="loads">Opens the streams.</param>
/// <param name="draft">Gets the conditions and the events.</param>
internal sealed class Transaction(CommitLoads loads, CommitDraft draft)
{
    private readonly SemaphoreSlim _oneAtATime = new(initialCount: 1);
    private readonly string _space = loads.Calls.Space ?? SpaceScope.Default;
    private readonly string? _firstScope = SpaceScope.Current;
    private Exception? _thrown;
    private int _decidedBatches;
    private int _running;

    public CommitLoads Loads => loads;

    /// <summary>Whether the message IDs of decided events stay as they are. A handler's and a workflow's are derived later.</summary>
    public bool KeepsMessageIds { get; init; }

    /// <summary>
    /// Null unless an earlier run was a repeat by its message IDs: the streams that have its events. No decision adds events then.
    /// </summary>
    public HashSet<(string Topic, string Key)>? Repeated { get; set; }

    public CommitRequests Requests { get; init; } = new();

    /// <summary>Whether the application has begun a load or an update that has not ended.</summary>
    public bool IsRunning => Volatile.Read(ref _running) > 0;

    /// <summary>The stream, if the commit has nothing but decisions on one stream. Such a commit can share an append with others.</summary>
    public OpenStream? OnlyStream => draft.Count == _decidedBatches + 1 ? loads.OnlyStream : null;

    /// <summary>Code that enters another space's scope expects to reach that space, but the commit has one log.</summary>
    public void RequireOwnScope()
    {
        if (SpaceScope.Current is { } entered && entered != _firstScope && entered != _space)
        {
            throw new InvalidOperationException(
                $"the commit belongs to space '{_space}', and cannot go on in the scope of '{entered}'. "
                + "No commit spans two spaces: write there with an idempotent commit of its own");
        }
    }

    /// <summary>Runs the application's calls in their order, so that it can pass several to <c>Task.WhenAll</c>.</summary>
    public async Task<TResult> RunInOrderAsync<TResult>(Func<Transaction, Task<TResult>> call)
    {
        Interlocked.Increment(ref _running);
        await _oneAtATime.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            return await call(this).ConfigureAwait(false);
        }
        catch (Exception thrown)
        {
            ExceptionOrigins.Note(thrown, ExceptionOrigin.Client);
            _thrown ??= thrown;
            throw;
        }
        finally
        {
            Interlocked.Decrement(ref _running);
            _oneAtATime.Release();
        }
    }

    /// <summary>Call it when the application's code has returned.</summary>
    /// <exception cref="InvalidOperationException">The code has not awaited one of its calls, or has ignored its exception.</exception>
    public void RequireSound()
    {
        if (IsRunning)
        {
            const string NotAwaited = "the commit's UpdateAsync or LoadAsync still runs: await it before you return";
            throw loads.Refusals.AreRequired ? new MistakeException(NotAwaited) : new InvalidOperationException(NotAwaited);
        }

        if (_thrown is not null && loads.Refusals.AreRequired)
        {
            ExceptionDispatchInfo.Throw(loads.Failure ?? MistakeException.Doomed(_thrown));
        }
    }

    /// <summary>Waits for the code that fills the commit. Its exception counts only if its loads held together.</summary>
    public async Task<DecisionAttempt> OutcomeOfAsync(Task filling)
    {
        try
        {
            await filling.ConfigureAwait(false);
            return Requests.HasDecidedTwice ? Repeat() : await ConcludeAsync().ConfigureAwait(false);
        }
        catch (Exception thrown) when (thrown == loads.Failure)
        {
            return loads.Refusals.AreRequired && thrown is ActorClusterException failed
                ? DecisionAttempt.Of(failed)
                : DecisionAttempt.Thrown(thrown);
        }
        catch (Exception thrown) when (thrown is not OutOfMemoryException)
        {
            return Requests.HasDecidedTwice ? Repeat() : await loads.ConfirmAsync(DecisionAttempt.Thrown(thrown)).ConfigureAwait(false);
        }

        // The next run skips those decisions, so its outcome comes from the stored states.
        static DecisionAttempt Repeat() => DecisionAttempt.Outdated("the commit was applied before");
    }

    /// <summary>Tells the draft what the request IDs mean, once the code has returned. The result is done if it may be sent.</summary>
    public async ValueTask<DecisionAttempt> ConcludeAsync()
    {
        draft.IsRepeat = Requests.IsRepeat;
        draft.IsPartialRepeat = Requests.IsPartialRepeat;

        // Another copy of the same request may have been applied between two loads.
        return draft.IsPartialRepeat ? await loads.ConfirmAsync(DecisionAttempt.Done).ConfigureAwait(false) : DecisionAttempt.Done;
    }

    /// <returns>The stream, and a new object with its state after the commit's events.</returns>
    public async Task<(OpenStream<T> Stream, T? State)> RunAsync<T>(Update<T> update)
        where T : class
    {
        var earlier = draft.EventsOf(update.Topic, update.Key);
        if (loads.Find<T>(update.Topic, update.Key) is not { } stream)
        {
            var isFirstPart = draft.Count == 0 && !Requests.HasOwnId;
            stream = await loads.OpenAsync(update, mayBeUnread: earlier.Count == 0, isFirstPart).ConfigureAwait(false);
            if (stream.IsUnread)
            {
                if (await TryDecideUnreadAsync(stream, update).ConfigureAwait(false) is { } unread)
                {
                    Add(stream);
                    return (stream, Take(stream, update, unread));
                }

                stream = await loads.ReopenAsync(stream, update).ConfigureAwait(false);
            }

            Add(stream);
        }
        else if (update.Decide is null)
        {
            await loads.RequireStoredAsync(stream).ConfigureAwait(false);
        }

        var decided = await DecideAsync(stream, update, earlier).ConfigureAwait(false);
        return (stream, decided is null ? await StateOfAsync(stream, earlier).ConfigureAwait(false) : Take(stream, update, decided));
    }

    /// <summary>As <see cref="RunAsync"/>, but a declared refusal is a value.</summary>
    public async Task<DecisionResult<T>> TryRunAsync<T>(Update<T> update)
        where T : class
    {
        try
        {
            return new((await RunAsync(update).ConfigureAwait(false)).State, IsRefused: false);
        }
        catch (Exception refusal)
            when (ExceptionOrigins.Of(refusal) == ExceptionOrigin.Decision && loads.Refusals.Find(refusal) is not null)
        {
            var state = await StateOfAsync(loads.Find<T>(update.Topic, update.Key)!, draft.EventsOf(update.Topic, update.Key))
                .ConfigureAwait(false);
            return new(state, IsRefused: true) { Refusal = refusal };
        }
    }

    /// <param name="updates">Are all of one topic.</param>
    public async Task<IReadOnlyList<T?>> RunManyAsync<T>(List<Update<T>> updates)
        where T : class
    {
        foreach (var stream in await loads.OpenManyAsync(updates).ConfigureAwait(false))
        {
            Add(stream);
        }

        List<T?> states = [];
        foreach (var update in updates)
        {
            states.Add((await RunAsync(update).ConfigureAwait(false)).State);
        }

        return states;
    }

    private static async Task<object[]> CallAsync<T>(Func<T?, Task<IEnumerable<object>>> decide, T? state)
    {
        try
        {
            return [.. await decide(state).ConfigureAwait(false)];
        }
        catch (Exception thrown) when (ExceptionOrigins.Note(thrown, ExceptionOrigin.Decision))
        {
            throw;
        }
    }

    /// <returns>Null unless the decision has events. The next run, on the current state, shows whether any other outcome holds.</returns>
    private async Task<Decided<T>?> TryDecideUnreadAsync<T>(OpenStream<T> stream, Update<T> update)
        where T : class
    {
        try
        {
            var decided = await DecideAsync(stream, update, earlier: []).ConfigureAwait(false);

            // Only a read tells a repeat of the application's message IDs from an outdated state.
            return decided is null || (KeepsMessageIds && CommitDraft.HasOwnIds(decided.Batch)) ? null : decided;
        }
        catch (Exception thrown) when (thrown is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>The decision gets an object of its own, so that its changes cannot reach the result.</summary>
    /// <returns>Null for a load, a repeated request, and a decision without events.</returns>
    private async Task<Decided<T>?> DecideAsync<T>(OpenStream<T> stream, Update<T> update, IReadOnlyList<NewEvent> earlier)
        where T : class
    {
        if (update.Decide is null || Repeated?.Contains((update.Topic, update.Key)) == true
            || await Requests.SkipsAsync(stream, update.RequestId, loads).ConfigureAwait(false))
        {
            return null;
        }

        var objects = await CallAsync(update.Decide, await StateOfAsync(stream, earlier).ConfigureAwait(false)).ConfigureAwait(false);
        if (objects.Length == 0 || Repeated is not null)
        {
            return null;
        }

        AggregateType<T>.Instance.RequireMethodsFor(objects);
        var batch = StreamEvents.BatchOf(update.Topic, update.Key, stream.Loaded.Version, objects);
        var headers = draft.HeadersOfParts?.Invoke();
        NewEvent[] events = [.. batch.Events.Select(each => (headers?.AddTo(each) ?? each).With(loads.Calls.Values))];
        RequestIds.Mark(events, update.RequestId);
        batch = batch with { Events = events, IsChecked = true };

        // A shared append may be sent after its caller has given up, so its data is copied.
        var mayBeShared = loads.MayShare;
        P.NewEvent[] all = [.. earlier.Concat(events).Select(each => WireOf(each, copies: mayBeShared))];
        var isBuiltOn = mayBeShared && !AggregateType<T>.Instance.NeedsMetadata;
        var fold = await loads.BeginAfterAsync(stream, isBuiltOn ? FoldPurpose.Keep : FoldPurpose.Read).ConfigureAwait(false);
        stream.TryOut(fold, all, update.ShowsState, knowsIds: KeepsMessageIds || CommitDraft.HasOwnIds(batch));
        return new(batch, all, isBuiltOn ? fold.Finish() : null, fold.State);
    }

    /// <summary>A new object with the state after the events that the commit has for the stream.</summary>
    private async Task<T?> StateOfAsync<T>(OpenStream<T> stream, IReadOnlyList<NewEvent> events)
        where T : class
    {
        if (events.Count == 0 && stream.TakeLoadedState() is { } loaded)
        {
            return loaded;
        }

        var fold = await loads.BeginAfterAsync(stream, FoldPurpose.Read).ConfigureAwait(false);
        stream.TryOut(fold, events.Select(each => WireOf(each, copies: false)), showsState: true, knowsIds: KeepsMessageIds);
        return fold.State;
    }

    private P.NewEvent WireOf(NewEvent each, bool copies) => EventWire.WireOf(each.With(loads.Calls.Values), copies);

    private void Add(OpenStream stream)
    {
        draft.AddStream(stream.ConditionOf);
        loads.Add(stream);
        if (!stream.IsUnread)
        {
            draft.Origins.Add(stream.Calls.Origin, "stream", stream.Key);
            draft.Origins.AddLog(stream.Loaded.LogId, stream.Key);
        }
    }

    private T? Take<T>(OpenStream<T> stream, Update<T> update, Decided<T> decided)
        where T : class
    {
        draft.Add(decided.Batch);
        _decidedBatches++;
        stream.NoteDecided(decided.Events, decided.After);
        Requests.NoteEvents(stream, update.RequestId);
        return decided.State;
    }

    /// <param name="Batch">The decision's events.</param>
    /// <param name="Events">All that the commit appends to the stream, with those of earlier decisions.</param>
    /// <param name="After">The state for the next commit of a batch and for the cache; null if they cannot use it.</param>
    /// <param name="State">The caller's own object with that state.</param>
    private sealed record Decided<T>(EventBatch Batch, P.NewEvent[] Events, FoldedStream? After, T? State);
}
