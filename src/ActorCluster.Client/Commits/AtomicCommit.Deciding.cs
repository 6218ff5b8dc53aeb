using System.Runtime.ExceptionServices;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Commits.Batching;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;

namespace ActorCluster.Client;

/// <content>The calls that decide on aggregates, and the code that makes them.</content>
public sealed partial class AtomicCommit
{
    /// <summary>An aggregate that the commit updates without a request ID; null if there is none.</summary>
    internal Type? UpdatedWithoutRequestId { get; private set; }

    /// <summary>Null unless the commit belongs to a handler, or to a function that runs again after a conflict.</summary>
    internal CommitLoads? Loads { get; init; }

    /// <summary>The streams to which decisions have added events.</summary>
    internal List<StreamName> DecidedStreams { get; } = [];

    /// <summary>How many streams it has loaded.</summary>
    internal int LoadCount { get; private set; }

    /// <summary>
    /// Runs a decision on an aggregate's current state, checks its events with <c>Apply</c>, and adds them to the commit. If another writer
    /// changes the stream first, the handler or the function that has this commit runs again. A later decision sees these events.
    /// </summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="decide">
    /// Gets null for a stream without events. If it throws, so does this call, and no event is added. Nothing of the commit is stored then,
    /// even if you catch the exception. <c>TryUpdateAsync</c> lets the commit go on after a refusal.
    /// </param>
    /// <returns>The state with the new events. They are stored only when the commit is applied.</returns>
    /// <exception cref="InvalidOperationException">The commit was made with <c>new</c>, so nothing could decide again.</exception>
    public Task<T?> UpdateAsync<T>(object id, Func<T?, IEnumerable<object>> decide)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(decide);
        return RunAsync(id, requestId: null, decide);
    }

    /// <summary>Updates an aggregate once for each <paramref name="requestId"/>. A repeat is not decided again.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="requestId">A stream remembers the last 1,000 requests that appended events.</param>
    /// <param name="decide">Gets null for a stream without events. If it throws, so does this call, and no event is added.</param>
    /// <inheritdoc cref="UpdateAsync{T}(object, Func{T, IEnumerable{object}})" path="/returns|/exception"/>
    public Task<T?> UpdateAsync<T>(object id, string requestId, Func<T?, IEnumerable<object>> decide)
        where T : class
    {
        ArgumentException.ThrowIfNullOrEmpty(requestId);
        ArgumentNullException.ThrowIfNull(decide);
        return RunAsync(id, requestId, decide);
    }

    /// <summary>As <c>UpdateAsync</c>, but returns a refusal that <c>AddRefusal</c> has declared. The commit goes on.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="decide">Gets null for a stream without events. If it throws anything else, so does this call.</param>
    /// <inheritdoc cref="UpdateAsync{T}(object, Func{T, IEnumerable{object}})" path="/exception"/>
    public Task<DecisionResult<T>> TryUpdateAsync<T>(object id, Func<T?, IEnumerable<object>> decide)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(decide);
        return TryRunAsync(id, requestId: null, decide);
    }

    /// <summary>As <c>TryUpdateAsync</c>, once for each <paramref name="requestId"/>. A refused request is not remembered.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="requestId">A stream remembers the last 1,000 requests that appended events.</param>
    /// <param name="decide">Gets null for a stream without events. If it throws anything else, so does this call.</param>
    /// <inheritdoc cref="UpdateAsync{T}(object, Func{T, IEnumerable{object}})" path="/exception"/>
    public Task<DecisionResult<T>> TryUpdateAsync<T>(object id, string requestId, Func<T?, IEnumerable<object>> decide)
        where T : class
    {
        ArgumentException.ThrowIfNullOrEmpty(requestId);
        ArgumentNullException.ThrowIfNull(decide);
        return TryRunAsync(id, requestId, decide);
    }

    /// <summary>
    /// Returns an aggregate's state, with the events that this commit has for it. The commit is applied only if no other writer changes the
    /// stream first. Otherwise the handler or the function that has this commit runs again.
    /// </summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <returns>Null for a stream without events.</returns>
    /// <inheritdoc cref="UpdateAsync{T}(object, Func{T, IEnumerable{object}})" path="/exception"/>
    public Task<T?> LoadAsync<T>(object id)
        where T : class => RunAsync<T>(id, requestId: null, decide: null);

    /// <summary>Runs the application's code, which fills the commit. A later addition would be lost, so it throws.</summary>
    /// <exception cref="InvalidOperationException">The code has not awaited one of its decisions, or has ignored its exception.</exception>
    internal async Task FillAsync(Func<AtomicCommit, Task> fill)
    {
        try
        {
            await fill(this).ConfigureAwait(false);
            if (Loads is { IsRunning: true })
            {
                const string NotAwaited = "the commit's UpdateAsync or LoadAsync still runs: await it before you return";
                throw Loads.Refusals.AreRequired ? new MistakeException(NotAwaited) : new InvalidOperationException(NotAwaited);
            }

            if (Loads is { Refusals.AreRequired: true, Thrown: { } ignored })
            {
                ExceptionDispatchInfo.Throw(Loads.Failure ?? MistakeException.Doomed(ignored));
            }
        }
        finally
        {
            _isClosed = true;
        }
    }

    /// <summary>As <see cref="FillAsync"/>, for the function of a <c>CommitAsync</c>.</summary>
    internal async Task FillInFunctionAsync(Func<AtomicCommit, Task> fill)
    {
        AppendGuard.BeginFunction(isRunning: () => !_isClosed);
        await FillAsync(fill).ConfigureAwait(false);
    }

    /// <summary>Waits for the code that fills the commit. Its exception counts only if its loads held together.</summary>
    internal async Task<DecisionAttempt> OutcomeOfAsync(Task filling)
    {
        try
        {
            await filling.ConfigureAwait(false);
            return DecisionAttempt.Done;
        }
        catch (Exception thrown) when (thrown == Loads?.Failure)
        {
            return Loads.Refusals.AreRequired && thrown is ActorClusterException failed
                ? DecisionAttempt.Of(failed)
                : DecisionAttempt.Thrown(thrown);
        }
        catch (Exception thrown) when (thrown is not OutOfMemoryException)
        {
            var outcome = DecisionAttempt.Thrown(thrown);
            return Loads is null ? outcome : await Loads.ConfirmAsync(outcome).ConfigureAwait(false);
        }
    }

    private Task<T?> RunAsync<T>(object id, string? requestId, Func<T?, IEnumerable<object>>? decide)
        where T : class
    {
        var (loads, topic, key) = StreamOf<T>(id);
        return loads.RunInOrderAsync(() => DecideAsync(loads, topic, id, key, requestId, decide));
    }

    private Task<DecisionResult<T>> TryRunAsync<T>(object id, string? requestId, Func<T?, IEnumerable<object>> decide)
        where T : class
    {
        var (loads, topic, key) = StreamOf<T>(id);
        return loads.RunInOrderAsync<DecisionResult<T>>(async () =>
        {
            try
            {
                return new(await DecideAsync(loads, topic, id, key, requestId, decide).ConfigureAwait(false), IsRefused: false);
            }
            catch (Exception refusal) when (loads.Failure is null && loads.Refusals.Find(refusal) is not null)
            {
                var state = await DecideAsync<T>(loads, topic, id, key, requestId: null, decide: null).ConfigureAwait(false);
                return new(state, IsRefused: true) { Refusal = refusal };
            }
        });
    }

    private (CommitLoads Loads, string Topic, string Key) StreamOf<T>(object id)
        where T : class
    {
        var loads = Loads ?? throw new InvalidOperationException(
            "this commit cannot decide, because nothing would run it again after a conflict: "
            + "use a handler's Commit, or the one that CommitAsync(async commit => ...) passes to your function");
        var topic = AggregateType<T>.Instance.Topic ?? throw new InvalidOperationException(AggregateType<T>.NoTopic);
        var key = id as string ?? StreamKey.Of(id);
        ArgumentException.ThrowIfNullOrEmpty(key, nameof(id));
        RequireOwnScope();
        return (loads, topic, key);
    }
}
