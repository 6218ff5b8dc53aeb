using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Commits.Batching;
using ActorCluster.Client.Legacy.Values;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Commits;

/// <summary>One stream in one transaction: the state that it decides on, and the events that it has added.</summary>
/// <param name="topic">The topic.</param>
/// <param name="key">The key.</param>
/// <param name="basis">The state.</param>
/// <param name="ticket">The place in the stream's batch from which the state is; null if there is none.</param>
internal abstract class OpenStream(string topic, string key, Basis basis, Ticket? ticket)
{
    private readonly long _openedAt = basis.Calls.Clock.GetTimestamp();
    private P.NewEvent[] _added = [];
    private FoldedStream? _after;
    private bool _hasLeftBatch;

    public abstract Type Aggregate { get; }

    public string Topic => topic;

    public string Key => key;

    /// <inheritdoc cref="Basis.Calls"/>
    public ClusterCalls Calls => basis.Calls;

    public FoldedStream Loaded => basis.Stream;

    /// <inheritdoc cref="Basis.IsUnread"/>
    public bool IsUnread => basis.IsUnread;

    /// <inheritdoc cref="Basis.Request"/>
    public (string Id, bool IsKnown)? Request => basis.Request;

    public bool IsFromBatch => ticket is not null;

    /// <summary>The version after the commit's events.</summary>
    public long Version => Loaded.Version + _added.Length;

    public bool IsChanged => _added.Length > 0;

    public TimeSpan Age => Calls.Clock.GetElapsedTime(_openedAt);

    /// <summary>How long the commit's code took, if the batch had gone on without it; otherwise null.</summary>
    public TimeSpan? Lateness { get; private set; }

    /// <summary>Null if the append has the same condition.</summary>
    public StreamCondition? ConditionOf() => IsUnread ? UnreadStates.ConditionOf(topic, key, Loaded)
        : IsChanged ? null
        : new() { Topic = EventWire.Checked(topic), Key = EventWire.Checked(key), Version = Loaded.Version };

    /// <summary>Lets the batch go on. It builds on the proposal, if there is one.</summary>
    /// <returns>Whether the batch has taken the proposal.</returns>
    public bool TryHandIn(Proposal? proposal)
    {
        if (ticket is null || _hasLeftBatch)
        {
            return false;
        }

        _hasLeftBatch = true;
        var isInTime = ticket.TryHandIn(proposal);
        Lateness = isInTime ? null : Age;
        return isInTime;
    }

    /// <summary>Leaves the batch, and waits for the append of the commits before this one, whose events the state has.</summary>
    /// <returns>Whether the state is stored.</returns>
    public async ValueTask<bool> LeaveBatchAsync(CancellationToken cancellation)
    {
        TryHandIn(null);
        return basis.Predecessor is not { } predecessor
            || await predecessor.WaitAsync(cancellation).ConfigureAwait(false) is { Outcome: AppendOutcome.Appended };
    }

    /// <summary>Appends the events of a commit that has nothing else. A late one takes its chances with the expected version.</summary>
    /// <param name="hasOwnIds">Whether the application has given message IDs.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<AppendResult> AppendAsync(bool hasOwnIds, CancellationToken cancellation)
    {
        var request = new P.PublishRequest
        {
            Topic = topic,
            Events = { _added },
            ExpectedVersions = { new P.ExpectedVersion { Key = key, Version = Loaded.Version } },
        };
        PublishCall.AddTrace(request);
        var isAlone = hasOwnIds || request.CalculateSize() > EventWire.MaxCopiedBytes;
        var after = isAlone || _after?.IsKept != true ? null : _after;
        var proposal = new Proposal(request, cancellation) { HasOwnIds = hasOwnIds, IsAlone = isAlone, After = after };
        AppendResult result = new(AppendOutcome.Overtaken);
        if (TryHandIn(proposal))
        {
            result = await proposal.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        else if (await LeaveBatchAsync(cancellation).ConfigureAwait(false))
        {
            result = (await StreamAppender.After(basis, topic, key).AppendAsync([proposal]).ConfigureAwait(false))[0];
        }

        if (result.LastOffset > 0 && after is not null)
        {
            Cache(after, result.LastOffset);
        }

        return result;
    }

    /// <summary>Caches the state after a commit with other parts, so that the stream's next decision needs no read.</summary>
    public void NoteCommitted(CommitDraft draft, CommitResult result)
    {
        // Only a batch that has nothing but these events tells their last offset.
        var place = draft.Batches.TakeWhile(batch => batch.Topic != topic).Count();
        var isOwnBatch = IsChanged && draft.Batches.Count(batch => batch.Topic == topic) == 1
            && draft.Batches[place].Events.Count == _added.Length;
        if (isOwnBatch && _after is { IsKept: true } after && !result.IsRepeat && result.Batches[place] is { Duplicates: 0 } stored)
        {
            Cache(after, stored.LastOffset);
        }
    }

    /// <summary>Whether the commit's events directly follow the loaded state. Those of a repeat may be part of that state.</summary>
    public async Task<bool> IsFollowedByOwnEventsAsync(CancellationToken cancellation)
    {
        var path = $"{StreamPages.PathOf(topic, key)}&from={Loaded.Version + 1}&max={_added.Length}";
        var later = await new StreamPages(Calls).ReadAsync(path, level: null, cancellation).ConfigureAwait(false);
        return later.Events.Select(each => each.MessageId ?? "").SequenceEqual(_added.Select(each => each.MessageId));
    }

    /// <param name="added">All that the commit appends to the stream.</param>
    /// <param name="after">The state after them, if others can build on it.</param>
    public virtual void NoteDecided(P.NewEvent[] added, FoldedStream? after)
    {
        _added = added;
        _after = after;
    }

    protected abstract void Cache(FoldedStream after, long lastOffset);
}

/// <inheritdoc cref="OpenStream"/>
internal sealed class OpenStream<T>(string topic, string key, Basis basis, Ticket? ticket = null) : OpenStream(topic, key, basis, ticket)
    where T : class
{
    private T? _loadedState = (T?)basis.State;

    public override Type Aggregate => typeof(T);

    /// <summary>The object that the load has left. Only one caller gets it, because that one may change it.</summary>
    public T? TakeLoadedState() => Interlocked.Exchange(ref _loadedState, null);

    /// <summary>
    /// Applies events before they are appended, read as later loads will read them. An event that fails here would make the stream
    /// unloadable.
    /// </summary>
    /// <param name="fold">Begins with the loaded state.</param>
    /// <param name="events">The events.</param>
    /// <param name="showsState">Whether the application gets the state. If not, Apply may read offset 0 and an estimated time.</param>
    /// <param name="knowsIds">Whether the events' message IDs stay as they are.</param>
    public void TryOut(Fold<T> fold, IEnumerable<P.NewEvent> events, bool showsState, bool knowsIds)
    {
        var hidesEstimates = showsState && AggregateType<T>.Instance.NeedsMetadata && !EarlierDefaults.OfFlow.HasNarrowGuards;
        foreach (var each in events)
        {
            var wire = EventWire.StoredOf(each, Calls.Time.GetUtcNow());
            wire.MessageId = knowsIds || !hidesEstimates ? wire.MessageId : "";
            var pending = hidesEstimates ? new StreamEvent(wire, fold.Version + 1) { Values = Calls.Values, IsPending = true } : null;
            fold.Apply(new(wire, fold.Version + 1) { Values = Calls.Values, Pending = pending });
        }
    }

    public override void NoteDecided(P.NewEvent[] added, FoldedStream? after)
    {
        base.NoteDecided(added, after);
        UnreadStates.NoteDecided<T>(Calls, Topic, Key, Loaded, IsUnread);
    }

    protected override void Cache(FoldedStream after, long lastOffset) =>
        UnreadStates.NoteStored<T>(Calls, Topic, Key, after, lastOffset, IsUnread);
}
