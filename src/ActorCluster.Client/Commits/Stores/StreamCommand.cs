using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Commits.Batching;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Commits.Stores;

/// <summary>
/// One call of <c>UpdateAsync</c>. It waits in line, decides in its caller's flow, and returns or throws only after the state that it
/// saw is stored. If that state never is, it decides again.
/// </summary>
/// <param name="calls">Pinned to the stream's space.</param>
/// <param name="topic">The topic.</param>
/// <param name="key">The key.</param>
/// <param name="requestId">Null if repeats are not to be recognized.</param>
/// <param name="decide">The application's decision.</param>
/// <param name="cancellation">Gives up.</param>
internal sealed class StreamCommand<T>(
    ClusterCalls calls, string topic, string key, string? requestId, Func<T?, Task<IEnumerable<object>>> decide,
    CancellationToken cancellation) : DecisionRunner
    where T : class
{
    private static readonly string NameInFaultMode = $"a decision on {typeof(T).Name}";

    private readonly long _startedAt = UpdateStamp.Now();
    private readonly AggregateType<T> _type = AggregateType<T>.Instance;
    private TimeSpan _hold;
    private TimeSpan _claim;

    public bool ExpectsNew { get; init; }

    public LoadedStream<T?> Result { get; private set; } = null!;

    /// <summary>A late decision takes its chances with the expected version. If it loses, the others wait for it the next time.</summary>
    protected override async Task<DecisionAttempt> AttemptAsync()
    {
        Ticket<T> ticket;
        Basis<T>? basis;
        do
        {
            ticket = new(Number, _hold, _claim, cancellation) { ExpectsNew = ExpectsNew };
            StreamQueues.Of(calls).Join(calls, topic, key, ticket);
            basis = await ticket.WaitAsync().ConfigureAwait(false);
        }
        while (basis is null);

        var began = calls.Clock.GetTimestamp();
        var decision = await TryDecideAsync(ticket, basis).ConfigureAwait(false);

        // A commit does not drop the application's duplicates as a publish does.
        if (basis.IsUnread && decision.Proposal is null or { HasOwnIds: true })
        {
            ticket.TryHandIn(null);
            return DecisionAttempt.Outdated($"key '{key}' of topic '{topic}' was not read");
        }

        var isInTime = ticket.TryHandIn(decision.Proposal);
        _hold = isInTime ? _hold : DecisionRules.HoldFor(calls.Clock.GetElapsedTime(began));
        var result = await ConfirmAsync(basis, decision.Proposal, isInTime).ConfigureAwait(false);
        if (result.Outcome == AppendOutcome.Overtaken || (basis.IsUnread && DecisionRules.IsRefusedForContent(result.Cause)))
        {
            AggregateMetrics.Overtaken(typeof(T));
            _claim = DecisionRules.ClaimAfter(Number, calls.Clock.GetElapsedTime(began));
            return DecisionAttempt.Outdated(result.Cause?.Message ?? $"key '{key}' of topic '{topic}' has changed");
        }

        if (result.Outcome == AppendOutcome.Failed)
        {
            cancellation.ThrowIfCancellationRequested();
        }

        if ((decision.Thrown ?? result.Cause) is { } thrown)
        {
            return DecisionAttempt.Thrown(thrown);
        }

        if (result.LastOffset > 0 && decision.Proposal?.After is { } after)
        {
            UnreadStates.NoteStored<T>(calls, topic, key, after, result.LastOffset, basis.IsUnread);
        }

        Result = await ResultOfAsync(basis, decision, result).ConfigureAwait(false);
        return DecisionAttempt.Done;
    }

    private async Task<Decision> TryDecideAsync(Ticket<T> ticket, Basis<T> basis)
    {
        try
        {
            var decision = await DecideAsync(ticket, basis).ConfigureAwait(false);
            var isRepeated = Number == 1 && DecisionFaults.Repeats(calls, NameInFaultMode);
            return isRepeated ? await DecideAsync(ticket, basis with { State = null }).ConfigureAwait(false) : decision;
        }
        catch (Exception thrown)
        {
            return new(State: null, Proposal: null, thrown);
        }
    }

    /// <summary>The decision gets an object of its own, so that its changes cannot reach the result.</summary>
    private async Task<Decision> DecideAsync(Ticket<T> ticket, Basis<T> basis)
    {
        var stream = basis.Stream;
        var loader = new AggregateLoader<T>(basis.Calls, topic, key);
        object[] decided = [];
        if (requestId is null || !stream.Requests.Contains(requestId))
        {
            var seen = basis.State ?? (await loader.BeginAfterAsync(stream, FoldPurpose.Read, cancellation).ConfigureAwait(false)).State;
            var deciding = decide(seen);
            if (!deciding.IsCompleted && !basis.AwaitsDecision)
            {
                ticket.TryHandIn(null);
            }

            decided = [.. await deciding.ConfigureAwait(false)];
        }

        var fold = await loader.BeginAfterAsync(stream, FoldPurpose.Keep, cancellation).ConfigureAwait(false);
        if (decided.Length == 0)
        {
            return new(fold.State, Proposal: null);
        }

        var request = RequestOf(stream.Version, decided);
        _type.RequireMethodsFor(decided);
        loader.ApplyNew(fold, request.Events);
        cancellation.ThrowIfCancellationRequested();
        HandlerLoads.In(calls.Space)?.Forget(topic, key);
        UnreadStates.NoteDecided<T>(calls, topic, key, stream, basis.IsUnread);

        // Only the cluster knows the time and offset of an event.
        var hasOwnIds = Array.Exists(decided, each => each is NewEvent { MessageId.Length: > 0 });
        var isAlone = hasOwnIds || request.CalculateSize() > EventWire.MaxCopiedBytes;
        var isBuiltOn = !isAlone && !_type.NeedsMetadata;
        var after = isBuiltOn ? fold.Finish() : null;
        return new(fold.State, new(request, cancellation)
        {
            HasOwnIds = hasOwnIds,
            IsAlone = isAlone,
            After = after?.Kept is null ? null : after,
        });
    }

    /// <summary>The data is copied, because the request may be sent after its caller has given up.</summary>
    private P.PublishRequest RequestOf(long version, object[] decided)
    {
        var batch = StreamEvents.BatchOf(topic, key, version, decided) with { IsChecked = true };
        AppendGuard.Check(calls, [batch]);
        NewEvent[] events = [.. batch.Events.Select(each => each.With(calls.Values))];
        if (EventHeaders.Of(calls).Collect() is { } headers)
        {
            events = Array.ConvertAll(events, headers.AddTo);
        }

        RecentRequests.Mark(events, requestId);
        var request = new P.PublishRequest
        {
            Topic = topic,
            Events = { events.Select(each => EventWire.WireOf(each, copies: true)) },
            ExpectedVersions = { new P.ExpectedVersion { Key = key, Version = version } },
        };
        PublishCall.AddTrace(request);
        return request;
    }

    /// <returns>What became of the proposal. Without one, <see cref="AppendOutcome.Appended"/> says that the basis is stored.</returns>
    private async Task<AppendResult> ConfirmAsync(Basis<T> basis, Proposal? proposal, bool isInTime)
    {
        if (isInTime && proposal is not null)
        {
            return await proposal.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }

        if (basis.Predecessor is { } predecessor
            && await predecessor.WaitAsync(cancellation).ConfigureAwait(false) is { Outcome: not AppendOutcome.Appended })
        {
            return new(AppendOutcome.Overtaken);
        }

        return proposal is null
            ? new(AppendOutcome.Appended)
            : (await StreamAppender.After(basis, topic, key).AppendAsync([proposal]).ConfigureAwait(false))[0];
    }

    private async Task<LoadedStream<T?>> ResultOfAsync(Basis<T> basis, Decision decision, AppendResult result)
    {
        var loader = new AggregateLoader<T>(basis.Calls, topic, key);
        if (result.Outcome == AppendOutcome.Repeated)
        {
            return await loader.LoadAsync(cancellation).ConfigureAwait(false);
        }

        var version = basis.Stream.Version + (decision.Proposal?.Request.Events.Count ?? 0);
        if (decision.Proposal is null || !_type.NeedsMetadata)
        {
            return Stamped(new(topic, key, version, decision.State));
        }

        var stored = new AggregateLoader<T>(basis.Calls, topic, key) { ThroughVersion = version };
        return Stamped(await stored.LoadAsync(cancellation).ConfigureAwait(false));

        LoadedStream<T?> Stamped(LoadedStream<T?> loaded) =>
            decision.Proposal is null ? loaded : loaded with { Update = new(new(_startedAt)) };
    }

    /// <param name="State">The caller's result, with the new events.</param>
    /// <param name="Proposal">Null if there is nothing to append.</param>
    /// <param name="Thrown">The exception of the decision, or of its events' trial.</param>
    private readonly record struct Decision(T? State, Proposal? Proposal, Exception? Thrown = null);
}
