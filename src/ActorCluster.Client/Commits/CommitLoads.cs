using System.Collections.Immutable;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Commits.Batching;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits;

/// <summary>
/// The streams of one transaction. Each is opened once, however many decisions it gets: from its batch, from the cache, or by a read.
/// <para>
/// Nobody knows yet whether a request's first decision will be its only one, so it joins its stream's batch. The transaction leaves that
/// batch when it opens another stream or loads one, and when it turns out to have other parts.
/// </para>
/// </summary>
/// <param name="calls">The client, in the commit's space.</param>
/// <param name="cancellation">Gives up.</param>
internal sealed class CommitLoads(ClusterCalls calls, CancellationToken cancellation)
{
    private const int MaxParallelReads = 64;

    /// <summary>A longer key is read alone, which refuses a key that no later page could name.</summary>
    private const int MaxLengthOfSharedKey = 256;

    private readonly Dictionary<(string Topic, string Key, Type Aggregate), OpenStream> _byName = [];

    /// <summary>The same in their order. A load that was not awaited may add to it while the others are confirmed.</summary>
    private ImmutableList<OpenStream> _inOrder = [];

    private OpenStream? _first;

    /// <summary>The change that the lookup of a request ID has met; null for none.</summary>
    private DecisionAttempt? _overtaken;

    /// <summary>All loads reach the same incarnation of the space.</summary>
    public ClusterCalls Calls { get; } = calls.Bound();

    /// <summary>Those of the host, with the defaults of the host or of the commit's workflow.</summary>
    public required Refusals Refusals { get; init; }

    /// <summary>The streams at which the commit keeps losing, and how long other instances are to wait for it.</summary>
    public (List<StreamName> Streams, TimeSpan Time)? Claim { get; init; }

    /// <summary>How the first decision joins its stream's batch; null if it must not.</summary>
    public BatchTerms? Batching { get; init; }

    /// <summary>Whether the commit's code has run before, or one of its decisions has.</summary>
    public bool IsRepeated { get; set; }

    /// <summary>Whether the transaction has begun with a decision, and has needed no other stream and no stored state since.</summary>
    public bool MayShare { get; private set; }

    public IReadOnlyList<OpenStream> Streams => _inOrder;

    public OpenStream? OnlyStream => MayShare && _inOrder.Count == 1 ? _first : null;

    /// <summary>Whether a decision has added events to a cached state that only the commit's conditions can confirm.</summary>
    public bool HasUnread => _inOrder.Exists(stream => stream.IsUnread);

    /// <summary>Why a stream could not be loaded; null if all could. Unlike a refusal, it says nothing about the state.</summary>
    public Exception? Failure { get; private set; }

    public OpenStream<T>? Find<T>(string topic, string key)
        where T : class => (OpenStream<T>?)_byName.GetValueOrDefault((topic, key, typeof(T)));

    /// <summary>From now on, the commit depends on the stream.</summary>
    public void Add(OpenStream stream)
    {
        _byName[(stream.Topic, stream.Key, stream.Aggregate)] = stream;
        _inOrder = _inOrder.Add(stream);
    }

    /// <param name="update">The stream's first call.</param>
    /// <param name="mayBeUnread">Whether a decision may run on the cached state.</param>
    /// <param name="isFirstPart">Whether the commit is still empty.</param>
    public async Task<OpenStream<T>> OpenAsync<T>(Update<T> update, bool mayBeUnread, bool isFirstPart)
        where T : class
    {
        MayShare = isFirstPart && update.Decide is not null && Batching is not null;
        if (MayShare)
        {
            var stream = await NoteFailureAsync(JoinAsync(update)).ConfigureAwait(false);
            _first = stream;
            return stream;
        }

        await LeaveBatchAsync().ConfigureAwait(false);
        return (mayBeUnread && update.Decide is not null ? FindUnread(update) : null)
            ?? await NoteFailureAsync(ReadAsync(update)).ConfigureAwait(false);
    }

    /// <summary>Reads a stream whose cached state has led to no events.</summary>
    public Task<OpenStream<T>> ReopenAsync<T>(OpenStream<T> unread, Update<T> update)
        where T : class
    {
        IsRepeated = true;
        unread.TryHandIn(null);
        return OpenAsync(update, mayBeUnread: false, isFirstPart: MayShare);
    }

    /// <summary>Reads the streams that are not open yet together. Any that it leaves out is read by its own update.</summary>
    public async Task<List<OpenStream<T>>> OpenManyAsync<T>(List<Update<T>> updates)
        where T : class
    {
        MayShare = false;
        await LeaveBatchAsync().ConfigureAwait(false);

        // Only the read of a single stream can claim it.
        var missing = updates.Where(each => each.Key.Length <= MaxLengthOfSharedKey && Find<T>(each.Topic, each.Key) is null);
        List<string> keys = Claim?.Time > TimeSpan.Zero ? [] : [.. missing.Select(each => each.Key).Distinct()];
        return keys.Count == 0 ? [] : await NoteFailureAsync(ReadManyAsync<T>(updates[0].Topic, keys)).ConfigureAwait(false);
    }

    /// <summary>The application may act on a state that it loads, so one from the cache or from a batch is confirmed first.</summary>
    /// <exception cref="ActorClusterException">The stream has changed. The commit's code will run again.</exception>
    public async Task RequireStoredAsync(OpenStream stream)
    {
        MayShare = false;
        var change = await LeaveBatchAsync().ConfigureAwait(false);
        change ??= stream.IsUnread ? await NoteFailureAsync(ChangeOfAsync(stream)).ConfigureAwait(false) : null;
        if (change is not null)
        {
            throw change.Cause!;
        }
    }

    /// <summary>Whether the loaded state has a request ID. Only that of the stream's first update was looked up with its load.</summary>
    /// <exception cref="ActorClusterException">The stream has changed. The commit's code will run again.</exception>
    public async ValueTask<bool> HasRequestAsync(OpenStream stream, string requestId)
    {
        if (stream.Request is var (id, isKnown) && id == requestId)
        {
            return isKnown;
        }

        MayShare = false;
        _overtaken ??= await LeaveBatchAsync().ConfigureAwait(false);
        var now = await NoteFailureAsync(ReadAgainAsync(stream, [requestId])).ConfigureAwait(false);
        _overtaken ??= ChangeOf(stream, now);
        return _overtaken is null ? now.Requests[requestId] : throw _overtaken.Cause!;
    }

    /// <summary>A fold with a state of its own, which begins with the stream's loaded state.</summary>
    public ValueTask<Fold<T>> BeginAfterAsync<T>(OpenStream<T> stream, FoldPurpose purpose)
        where T : class
    {
        var loader = new AggregateLoader<T>(stream.Calls, stream.Topic, stream.Key);
        var beginning = loader.BeginAfterAsync((FoldedStream<T>)stream.Loaded, purpose, cancellation);
        return beginning.IsCompletedSuccessfully ? beginning : new(NoteFailureAsync(beginning.AsTask()));
    }

    /// <summary>Lets the first stream's batch go on. Call it at the end of each attempt.</summary>
    public void Release() => _first?.TryHandIn(null);

    /// <returns>Null, or else the lost race of the commits whose events the first stream's state has.</returns>
    public async ValueTask<DecisionAttempt?> LeaveBatchAsync() =>
        _first is null || await _first.LeaveBatchAsync(cancellation).ConfigureAwait(false) ? null : ChangeOf(_first);

    /// <summary>
    /// Confirms an outcome that sends no commit, without a write. The loads ran one after the other, and no version returns. So if each
    /// stream still has its version now, they all had them at the last load. For that reason, an exception's last load is not read again,
    /// unless it has taken a cached state.
    /// </summary>
    /// <returns>The outcome, or else why it does not count.</returns>
    public async Task<DecisionAttempt> ConfirmAsync(DecisionAttempt outcome)
    {
        if (outcome.Cause is not null && cancellation.IsCancellationRequested)
        {
            return outcome;
        }

        if ((_overtaken ?? await LeaveBatchAsync().ConfigureAwait(false)) is { } overtaken)
        {
            return overtaken;
        }

        var streams = _inOrder;
        var isLastRead = streams is [] or [.., { IsUnread: false }];
        if (streams.Count <= 1 && isLastRead)
        {
            return outcome;
        }

        try
        {
            foreach (var some in streams.SkipLast(outcome.Cause is not null && isLastRead ? 1 : 0).Chunk(MaxParallelReads))
            {
                var changes = await Task.WhenAll(some.Select(ChangeOfAsync)).ConfigureAwait(false);
                if (Array.Find(changes, change => change is not null) is { } first)
                {
                    return first;
                }
            }

            return outcome;
        }
        catch (ActorClusterException failure)
        {
            Failure ??= failure;
            return DecisionAttempt.Of(failure);
        }
    }

    private static DecisionAttempt ChangeOf(OpenStream stream) =>
        DecisionAttempt.Outdated($"key '{stream.Key}' of topic '{stream.Topic}' has changed") with
        {
            Condition = new(FailedCondition.OfStream, stream.Topic, stream.Key, stream.Loaded.Version),
        };

    private static DecisionAttempt? ChangeOf(OpenStream stream, StreamResponse now)
    {
        var loaded = stream.Loaded;
        var isSameStream = stream.IsUnread ? now.IsContinuation : now.LogId == loaded.LogId || now.LogId == 0 || loaded.LogId == 0;
        return isSameStream && now.Version == loaded.Version ? null : ChangeOf(stream);
    }

    /// <summary>A commit that may yet need other streams does not wait for a batch behind the commits that hold this one.</summary>
    private async Task<OpenStream<T>> JoinAsync<T>(Update<T> update)
        where T : class
    {
        var (topic, key, _) = update;
        var queues = StreamQueues.Of(calls);
        if (!Batching!.IsOneUpdate && (!Refusals.AreRequired || queues.IsBusy([new(calls.Space, topic, key)])))
        {
            return FindUnread(update) ?? await ReadAsync(update).ConfigureAwait(false);
        }

        while (true)
        {
            var ticket = new Ticket(Batching, cancellation)
            {
                IsRepeated = IsRepeated,
                ExpectsNew = update.ExpectsNew,
                RequestId = update.RequestId,
            };
            queues.Join<T>(calls, topic, key, ticket);
            if (await ticket.WaitAsync().ConfigureAwait(false) is { } basis)
            {
                return new(topic, key, basis, ticket);
            }
        }
    }

    private OpenStream<T>? FindUnread<T>(Update<T> update)
        where T : class
    {
        var (topic, key, _) = update;
        var id = update.RequestId;
        return !IsRepeated && Refusals.AreRequired
            && UnreadStates.Of(calls).Find<T>(Calls, topic, key, update.ExpectsNew, id is not null) is { } cached
            ? new(topic, key, new(Calls, cached) { IsUnread = true, Request = id is null ? null : (id, false) })
            : null;
    }

    private async Task<OpenStream<T>> ReadAsync<T>(Update<T> update)
        where T : class
    {
        var (topic, key, _) = update;
        var id = update.RequestId;
        var claim = Claim is var (streams, time) && streams.Contains(new(Calls.Space, topic, key)) ? time : TimeSpan.Zero;
        string[] requests = id is null ? [] : [id];
        var loader = new AggregateLoader<T>(Calls, topic, key) { Claim = claim, IsRepeated = IsRepeated, Requests = requests };
        var (stream, state) = await loader.LoadForUpdateAsync(cancellation).ConfigureAwait(false);
        return new(topic, key, new(Calls, stream) { State = state, Request = id is null ? null : (id, loader.KnownRequests[id]) });
    }

    private async Task<List<OpenStream<T>>> ReadManyAsync<T>(string topic, List<string> keys)
        where T : class
    {
        List<OpenStream<T>> opened = [];
        var snapshot = new StreamSnapshots<T>(Calls).Name;
        while (opened.Count < keys.Count)
        {
            var wanted = keys[opened.Count..].ConvertAll(key => new WantedStream(key, LoaderOf(key).FindCached()));
            var (pages, _) = await new StreamPages(Calls).ReadManyAsync(topic, wanted, snapshot, cancellation).ConfigureAwait(false);
            foreach (var ((key, cached, _), page) in wanted.Zip(pages))
            {
                var (stream, state) = await LoaderOf(key).ContinueForUpdateAsync((FoldedStream<T>?)cached, page, cancellation)
                    .ConfigureAwait(false);
                opened.Add(new(topic, key, new(Calls, stream) { State = state }));
            }
        }

        return opened;

        AggregateLoader<T> LoaderOf(string key) => new(Calls, topic, key);
    }

    private async Task<DecisionAttempt?> ChangeOfAsync(OpenStream stream) =>
        ChangeOf(stream, await ReadAgainAsync(stream, requests: []).ConfigureAwait(false));

    private Task<StreamResponse> ReadAgainAsync(OpenStream stream, string[] requests) => new StreamPages(Calls)
        .ReadFirstAsync(stream.Topic, new(stream.Key, stream.Loaded) { Requests = requests }, snapshot: null, cancellation);

    private async Task<TResult> NoteFailureAsync<TResult>(Task<TResult> loading)
    {
        try
        {
            return await loading.ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not MistakeException)
        {
            Failure ??= failure;
            throw;
        }
    }
}
