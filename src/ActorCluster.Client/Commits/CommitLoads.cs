using System.Collections.Concurrent;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Commits.Batching;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits;

/// <summary>The streams that one commit decides on. Each is read once, however many decisions it gets.</summary>
/// <param name="calls">The client, in the commit's space.</param>
/// <param name="cancellation">Gives up.</param>
internal sealed class CommitLoads(ClusterCalls calls, CancellationToken cancellation)
{
    private const int MaxParallelReads = 64;

    private readonly Dictionary<(string Topic, string Key, Type Aggregate), FoldedStream> _loaded = [];

    /// <summary>The same in their order. A load that was not awaited may add to it while the others are confirmed.</summary>
    private readonly ConcurrentQueue<(string Topic, string Key, FoldedStream Stream, bool IsUnread)> _inOrder = [];
    private readonly SemaphoreSlim _oneAtATime = new(initialCount: 1);
    private readonly string _space = calls.Space ?? SpaceScope.Default;
    private readonly string? _firstScope = SpaceScope.Current;
    private int _running;

    /// <summary>All loads reach the same incarnation of the space.</summary>
    public ClusterCalls Calls => field ??= calls.Bound();

    /// <summary>Those of the host, with the defaults of the host or of the commit's workflow.</summary>
    public required Refusals Refusals { get; init; }

    /// <summary>The streams at which the commit keeps losing, and how long other instances are to wait for it.</summary>
    public (List<StreamName> Streams, TimeSpan Time)? Claim { get; init; }

    /// <summary>Whether the commit's code has run before, or one of its decisions has.</summary>
    public bool IsRepeated { get; set; }

    /// <summary>Whether a decision has added events to a cached state that only the commit's conditions can confirm.</summary>
    public bool HasUnread => _inOrder.Any(load => load.IsUnread);

    /// <summary>The first exception of a load or an update; null if none has thrown.</summary>
    public Exception? Thrown { get; private set; }

    /// <summary>Whether the application has begun a load or an update that has not ended.</summary>
    public bool IsRunning => Volatile.Read(ref _running) > 0;

    /// <summary>Why a stream could not be loaded; null if all could. Unlike a refusal, it says nothing about the state.</summary>
    public Exception? Failure { get; private set; }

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
    public async Task<TResult> RunInOrderAsync<TResult>(Func<Task<TResult>> call)
    {
        Interlocked.Increment(ref _running);
        await _oneAtATime.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (Exception thrown)
        {
            Thrown ??= thrown;
            throw;
        }
        finally
        {
            Interlocked.Decrement(ref _running);
            _oneAtATime.Release();
        }
    }

    /// <returns>Null unless <see cref="LoadAsync"/> has returned the stream before.</returns>
    public FoldedStream<T>? Find<T>(string topic, string key)
        where T : class => (FoldedStream<T>?)_loaded.GetValueOrDefault((topic, key, typeof(T)));

    /// <summary>A cached state for a decision's first run. It counts as loaded only after <see cref="Add"/>.</summary>
    public FoldedStream<T>? FindUnread<T>(string topic, string key)
        where T : class =>
        IsRepeated || !Refusals.AreRequired ? null : UnreadStates.Of(calls).Find<T>(Calls, topic, key, expectsNew: false);

    public void Add<T>(string topic, string key, FoldedStream<T> stream, bool isUnread)
        where T : class
    {
        _loaded[(topic, key, typeof(T))] = stream;
        _inOrder.Enqueue((topic, key, stream, isUnread));
    }

    /// <summary>The application may act on a state that it loads, so a cached one is read after all.</summary>
    /// <exception cref="ActorClusterException">The stream has changed. The commit's code will run again.</exception>
    public async Task RequireReadAsync(string topic, string key, FoldedStream stream)
    {
        var isUnread = _inOrder.Any(load => load.IsUnread && ReferenceEquals(load.Stream, stream));
        if (isUnread && await NoteFailureAsync(ChangeOfAsync(topic, key, stream, isUnread)).ConfigureAwait(false) is { } change)
        {
            throw change.Cause!;
        }
    }

    public async Task<(FoldedStream<T> Stream, T? State)> LoadAsync<T>(string topic, string key)
        where T : class
    {
        var claim = Claim is var (streams, time) && streams.Contains(new(Calls.Space, topic, key)) ? time : TimeSpan.Zero;
        var loader = new AggregateLoader<T>(Calls, topic, key) { Claim = claim, IsRepeated = IsRepeated };
        var loaded = await NoteFailureAsync(loader.LoadForUpdateAsync(cancellation)).ConfigureAwait(false);
        Add(topic, key, loaded.Stream, isUnread: false);
        return loaded;
    }

    /// <summary>A new object with the state after events that are not stored yet. It throws what their <c>Apply</c> throws.</summary>
    public async Task<T?> StateAfterAsync<T>(string topic, string key, FoldedStream<T> stream, IEnumerable<NewEvent> events)
        where T : class
    {
        var loader = new AggregateLoader<T>(Calls, topic, key);
        var fold = await NoteFailureAsync(loader.BeginAfterAsync(stream, FoldPurpose.Read, cancellation).AsTask()).ConfigureAwait(false);
        loader.ApplyNew(fold, events.Select(each => EventWire.WireOf(each.With(Calls.Values), copies: false)));
        return fold.State;
    }

    /// <summary>
    /// Confirms an outcome that sends no commit, without a write. The loads ran one after the other, and no version returns. So if each
    /// stream still has its version now, they all had them at the last load. For that reason, an exception's last load is not read again,
    /// unless it has taken a cached state.
    /// </summary>
    /// <returns>The outcome, or else why it does not count.</returns>
    public async Task<DecisionAttempt> ConfirmAsync(DecisionAttempt outcome)
    {
        var loads = _inOrder.ToArray();
        var isLastRead = loads is [] or [.., { IsUnread: false }];
        if ((loads.Length <= 1 && isLastRead) || (outcome.Cause is not null && cancellation.IsCancellationRequested))
        {
            return outcome;
        }

        try
        {
            foreach (var some in loads.SkipLast(outcome.Cause is not null && isLastRead ? 1 : 0).Chunk(MaxParallelReads))
            {
                var reads = some.Select(load => ChangeOfAsync(load.Topic, load.Key, load.Stream, load.IsUnread));
                var changes = await Task.WhenAll(reads).ConfigureAwait(false);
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

    private async Task<DecisionAttempt?> ChangeOfAsync(string topic, string key, FoldedStream loaded, bool isUnread)
    {
        var now = await new StreamPages(Calls).ReadFirstAsync(topic, new(key, loaded), snapshot: null, cancellation)
            .ConfigureAwait(false);
        var isSameStream = isUnread ? now.IsContinuation : now.LogId == loaded.LogId || now.LogId == 0 || loaded.LogId == 0;
        var isUnchanged = isSameStream && now.Version == loaded.Version;
        return isUnchanged ? null : DecisionAttempt.Outdated($"key '{key}' of topic '{topic}' has changed") with
        {
            Condition = new(FailedCondition.OfStream, topic, key, loaded.Version),
        };
    }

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
