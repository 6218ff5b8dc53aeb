using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;

namespace ActorCluster.Client;

/// <content>The calls that decide on aggregates, and the code that makes them.</content>
public sealed partial class AtomicCommit
{
    private const string Closed = "has returned, and its commit is closed: await all work that adds to it";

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
    /// <exception cref="InvalidOperationException">
    /// The commit was made with <c>new</c>, so nothing could decide again. Or the state would depend on a new event's time or offset.
    /// </exception>
    public Task<T?> UpdateAsync<T>(object id, Func<T?, IEnumerable<object>> decide)
        where T : class => RunAsync(transaction => StateAfterAsync(transaction, UpdateOf(id, decide)));

    /// <summary>Updates an aggregate once for each <paramref name="requestId"/>. A repeat is not decided again.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="requestId">Counts as long as the events that it appends. It covers the whole commit: a repeat applies nothing.</param>
    /// <param name="decide">Gets null for a stream without events. If it throws, so does this call, and no event is added.</param>
    /// <inheritdoc cref="UpdateAsync{T}(object, Func{T, IEnumerable{object}})" path="/returns|/exception"/>
    public Task<T?> UpdateAsync<T>(object id, string requestId, Func<T?, IEnumerable<object>> decide)
        where T : class => RunAsync(transaction => StateAfterAsync(transaction, UpdateOf(id, decide).Once(requestId)));

    /// <summary>
    /// Begins an aggregate's stream, unless it has events. A new stream takes no read: if it turns out to have events, the handler or the
    /// function that has this commit runs again.
    /// </summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="events">Its first events.</param>
    /// <returns>False if the aggregate exists. The call has then added nothing.</returns>
    /// <exception cref="ArgumentException">There is no event.</exception>
    /// <inheritdoc cref="UpdateAsync{T}(object, Func{T, IEnumerable{object}})" path="/exception"/>
    public Task<bool> TryCreateAsync<T>(object id, params IEnumerable<object> events)
        where T : class => RunAsync(async transaction =>
    {
        ArgumentNullException.ThrowIfNull(events);
        object[] first = [.. events];
        if (first.Length == 0)
        {
            throw new ArgumentException("give at least one event", nameof(events));
        }

        var isNew = false;
        var update = UpdateOf<T>(id, state =>
        {
            isNew = state is null;
            return isNew ? first : [];
        });
        await transaction.RunAsync(update with { ExpectsNew = true, ShowsState = false }).ConfigureAwait(false);
        return isNew;
    });

    /// <summary>Runs a decision on each of several aggregates, as <c>UpdateAsync</c> does, but loads them all with one call.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="keys">The keys of the streams. They decide in this order, and a repeated key sees its earlier events.</param>
    /// <param name="decide">Gets the key, and its state or null. If it throws, so does this call, and nothing is stored.</param>
    /// <returns>The states with the new events, in the order of the keys.</returns>
    /// <inheritdoc cref="UpdateAsync{T}(object, Func{T, IEnumerable{object}})" path="/exception"/>
    public Task<IReadOnlyList<T?>> UpdateManyAsync<T>(IEnumerable<string> keys, Func<string, T?, IEnumerable<object>> decide)
        where T : class => UpdateManyAsync<T, string>(keys, decide);

    /// <summary>As <see cref="UpdateManyAsync{T}"/>, for IDs that <see cref="StreamKey.Of"/> takes.</summary>
    /// <inheritdoc cref="UpdateManyAsync{T}" path="/returns|/exception"/>
    public Task<IReadOnlyList<T?>> UpdateManyAsync<T, TId>(IEnumerable<TId> ids, Func<TId, T?, IEnumerable<object>> decide)
        where T : class
        where TId : notnull => RunAsync(transaction =>
    {
        ArgumentNullException.ThrowIfNull(ids);
        ArgumentNullException.ThrowIfNull(decide);
        return transaction.RunManyAsync([.. ids.Select(id => UpdateOf<T>(id, state => decide(id, state)))]);
    });

    /// <summary>
    /// As <c>UpdateAsync</c>, but returns no state. So it also serves an aggregate that reads the time or the offset of its events, which
    /// are known only once the commit is stored.
    /// </summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="decide">Gets null for a stream without events. If it throws, so does this call, and no event is added.</param>
    /// <inheritdoc cref="UpdateAsync{T}(object, Func{T, IEnumerable{object}})" path="/exception"/>
    public Task DecideAsync<T>(object id, Func<T?, IEnumerable<object>> decide)
        where T : class => RunAsync(transaction => transaction.RunAsync(UpdateOf(id, decide) with { ShowsState = false }));

    /// <summary>As <c>DecideAsync</c>, once for each <paramref name="requestId"/>. A repeat is not decided again.</summary>
    /// <inheritdoc cref="UpdateAsync{T}(object, string, Func{T, IEnumerable{object}})" path="/typeparam|/param|/exception"/>
    public Task DecideAsync<T>(object id, string requestId, Func<T?, IEnumerable<object>> decide)
        where T : class => RunAsync(transaction => transaction.RunAsync(UpdateOf(id, decide).Once(requestId) with { ShowsState = false }));

    /// <summary>As <c>UpdateAsync</c>, but returns a refusal that <c>AddRefusal</c> has declared. The commit goes on.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="decide">Gets null for a stream without events. If it throws anything else, so does this call.</param>
    /// <inheritdoc cref="UpdateAsync{T}(object, Func{T, IEnumerable{object}})" path="/exception"/>
    public Task<DecisionResult<T>> TryUpdateAsync<T>(object id, Func<T?, IEnumerable<object>> decide)
        where T : class => RunAsync(transaction => transaction.TryRunAsync(UpdateOf(id, decide)));

    /// <summary>As <c>TryUpdateAsync</c>, once for each <paramref name="requestId"/>. A refused request is not remembered.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="requestId">Counts as long as the events that it appends. It covers the whole commit: a repeat applies nothing.</param>
    /// <param name="decide">Gets null for a stream without events. If it throws anything else, so does this call.</param>
    /// <inheritdoc cref="UpdateAsync{T}(object, Func{T, IEnumerable{object}})" path="/exception"/>
    public Task<DecisionResult<T>> TryUpdateAsync<T>(object id, string requestId, Func<T?, IEnumerable<object>> decide)
        where T : class => RunAsync(transaction => transaction.TryRunAsync(UpdateOf(id, decide).Once(requestId)));

    /// <summary>
    /// Returns an aggregate's state, with the events that this commit has for it. The commit is applied only if no other writer changes the
    /// stream first. Otherwise the handler or the function that has this commit runs again.
    /// </summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <returns>Null for a stream without events.</returns>
    /// <inheritdoc cref="UpdateAsync{T}(object, Func{T, IEnumerable{object}})" path="/exception"/>
    public Task<T?> LoadAsync<T>(object id)
        where T : class => RunAsync(transaction => StateAfterAsync(transaction, LoadOf<T>(id)));

    /// <summary>Runs the application's code, which fills the commit.</summary>
    /// <exception cref="InvalidOperationException">The code has not awaited one of its decisions, or has ignored its exception.</exception>
    internal async Task FillAsync(Func<AtomicCommit, Task> fill)
    {
        try
        {
            await fill(this).ConfigureAwait(false);
            Transaction?.RequireSound();
        }
        catch (Exception thrown) when (ExceptionOrigins.Note(thrown, ExceptionOrigin.Decision))
        {
            throw;
        }
        finally
        {
            Close();
        }
    }

    /// <summary>The application's code has returned, so a later addition throws.</summary>
    internal void Close() => Draft.Close(HandlerSpace is null ? $"the function {Closed}" : $"the handler {Closed}");

    /// <summary>As <see cref="FillAsync"/>, for the function of a <c>CommitAsync</c>.</summary>
    internal async Task FillInFunctionAsync(Func<AtomicCommit, Task> fill)
    {
        AppendGuard.BeginFunction(isRunning: () => !Draft.IsClosed);
        await FillAsync(fill).ConfigureAwait(false);
    }

    private static string TopicOf<T>()
        where T : class => AggregateType<T>.Instance.Topic ?? throw new InvalidOperationException(AggregateType<T>.NoTopic);

    private static string KeyOf<T>(object id)
        where T : class
    {
        var key = id as string ?? StreamKey.Of(id);
        ArgumentException.ThrowIfNullOrEmpty(key, nameof(id));
        AggregateGuard.CheckId<T>(id);
        return key;
    }

    private static async Task<T?> StateAfterAsync<T>(Transaction transaction, Update<T> update)
        where T : class => (await transaction.RunAsync(update).ConfigureAwait(false)).State;

    private Update<T> LoadOf<T>(object id)
        where T : class
    {
        var load = new Update<T>(TopicOf<T>(), KeyOf<T>(id), Decide: null);
        RequireOwnScope();
        AggregateGuard.CheckUse<T>(Transaction!.Loads.Calls, load.Topic);
        return load;
    }

    private Update<T> UpdateOf<T>(object id, Func<T?, IEnumerable<object>> decide)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(decide);
        return LoadOf<T>(id) with { Decide = state => Task.FromResult(decide(state)) };
    }

    /// <summary>The call also checks its arguments in the transaction, so that each of its exceptions dooms the commit.</summary>
    private Task<TResult> RunAsync<TResult>(Func<Transaction, Task<TResult>> call) =>
        Transaction?.RunInOrderAsync(call) ?? throw ExceptionOrigins.OfClient(new InvalidOperationException(
            "this commit cannot decide, because nothing would run it again after a conflict: "
            + "use a handler's Commit, or the one that CommitAsync(async commit => ...) passes to your function"));
}
