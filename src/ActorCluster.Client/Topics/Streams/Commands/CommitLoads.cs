using ActorCluster.Client.Topics.Streams.Caching;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Streams.Commands;

/// <summary>The streams that one commit decides on. Each is read once, however many decisions it gets.</summary>
/// <param name="calls">The client, in the commit's space.</param>
/// <param name="cancellation">Gives up.</param>
internal sealed class CommitLoads(ClusterCalls calls, CancellationToken cancellation)
{
    private readonly Dictionary<(string Topic, string Key, Type Aggregate), FoldedStream> _loaded = [];
    private readonly SemaphoreSlim _oneAtATime = new(initialCount: 1);
    private readonly string _space = calls.Space ?? SpaceScope.Default;
    private readonly string? _firstScope = SpaceScope.Current;
    private int _running;

    /// <summary>All loads reach the same incarnation of the space.</summary>
    public ClusterCalls Calls => field ??= calls.Bound();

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
        finally
        {
            Interlocked.Decrement(ref _running);
            _oneAtATime.Release();
        }
    }

    /// <returns>Null unless <see cref="LoadAsync"/> has returned the stream before.</returns>
    public FoldedStream<T>? Find<T>(string topic, string key)
        where T : class => (FoldedStream<T>?)_loaded.GetValueOrDefault((topic, key, typeof(T)));

    public async Task<(FoldedStream<T> Stream, T? State)> LoadAsync<T>(string topic, string key)
        where T : class
    {
        var loader = new AggregateLoader<T>(Calls, topic, key);
        var loaded = await NoteFailureAsync(loader.LoadForUpdateAsync(cancellation)).ConfigureAwait(false);
        _loaded[(topic, key, typeof(T))] = loaded.Stream;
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

    private async Task<TResult> NoteFailureAsync<TResult>(Task<TResult> loading)
    {
        try
        {
            return await loading.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Failure ??= failure;
            throw;
        }
    }
}
