using System.Security.Cryptography;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using ActorCluster.Workflows.Commits;
using ActorCluster.Workflows.Items;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>
/// Steps that decide on aggregates. The worker runs the decision outside the orchestrator, on the current state. One log entry stores its
/// events and records its result, so a replay never decides again. They need a worker of <see cref="WorkflowServices.AddWorkflows"/>.
/// </summary>
/// <remarks>
/// A step decides again if another writer came first, and waits for room or a permission. After 100 attempts it is parked until an
/// operator retries it, or skips it and so makes it throw. A decision must neither use the context nor assign to the orchestrator's
/// variables, because a replay does not run it. It runs after the call returns, so what it captures must not change before the step ends.
/// </remarks>
public static class DecisionExtensions
{
    /// <summary>Runs a decision on an aggregate, checks its events with <c>Apply</c>, and appends them exactly once.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="decide">Gets null for a stream without events.</param>
    /// <exception cref="DecisionRefusedException">
    /// The decision or an <c>Apply</c> has thrown, and nothing was changed. That needs a declared refusal; after any other exception, the
    /// instance waits for a fix.
    /// </exception>
    /// <exception cref="ActorClusterException">The cluster has refused the commit, and nothing was changed.</exception>
    public static Task UpdateAsync<T>(this TaskOrchestrationContext context, object id, Func<T?, IEnumerable<object>> decide)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(decide);
        return RunUpdateAsync<T, object?>(context, id, async commit =>
        {
            await commit.DecideAsync(id, decide).ConfigureAwait(false);
            return null;
        });
    }

    /// <summary>As <see cref="UpdateAsync{T}"/>, and returns a part of the new state.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <typeparam name="TResult">Is recorded like an activity's result.</typeparam>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="decide">Gets null for a stream without events.</param>
    /// <param name="select">Gets the state with the new events, and picks what the workflow needs to know.</param>
    /// <inheritdoc cref="UpdateAsync{T}" path="/exception"/>
    public static Task<TResult> UpdateAsync<T, TResult>(
        this TaskOrchestrationContext context, object id, Func<T?, IEnumerable<object>> decide, Func<T?, TResult> select)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(decide);
        ArgumentNullException.ThrowIfNull(select);
        return RunUpdateAsync<T, TResult>(context, id, async commit => select(await commit.UpdateAsync(id, decide).ConfigureAwait(false)));
    }

    /// <summary>Runs a function that decides on several aggregates with <c>commit.UpdateAsync</c>, and applies its commit once.</summary>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="name">Tells the workflow's commits apart, such as "reserve". Changing it needs a new version.</param>
    /// <param name="decide">Fills the commit, which may neither start sagas nor forget streams.</param>
    /// <inheritdoc cref="UpdateAsync{T}" path="/exception"/>
    public static Task CommitAsync(this TaskOrchestrationContext context, string name, Func<AtomicCommit, Task> decide)
    {
        ArgumentNullException.ThrowIfNull(decide);
        return context.CommitAsync(name, RunAsync);

        async Task<object?> RunAsync(AtomicCommit commit)
        {
            await decide(commit).ConfigureAwait(false);
            return null;
        }
    }

    /// <inheritdoc cref="CommitAsync(TaskOrchestrationContext, string, Func{AtomicCommit, Task})"/>
    /// <returns>The function's result, which is recorded like an activity's.</returns>
    public static async Task<TResult> CommitAsync<TResult>(
        this TaskOrchestrationContext context, string name, Func<AtomicCommit, Task<TResult>> decide)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(decide);
        var step = new DecisionStep<TResult>(context, $"{WorkflowExtensions.CommitActivity}:{name}", decide);
        await step.RunAsync();
        return step.Result;
    }

    private static Task<TResult> RunUpdateAsync<T, TResult>(
        TaskOrchestrationContext context, object id, Func<AtomicCommit, Task<TResult>> update)
        where T : class
    {
        var key = id as string ?? StreamKey.Of(id);
        ArgumentException.ThrowIfNullOrEmpty(key, nameof(id));
        var topic = AggregateType<T>.Instance.Topic ?? throw new InvalidOperationException(AggregateType<T>.NoTopic);
        var name = NameOfUpdate(topic, key);
        return StreamSteps.Of(context).RunInOrderAsync(topic, key, () => context.CommitAsync(name, update));
    }

    /// <summary>
    /// Replays compare this name. A topic outlasts a renamed class. The key is hashed, because a name is short, ignores case and is logged.
    /// </summary>
    private static string NameOfUpdate(string topic, string key) => RunningTurn.Current is { Earlier.NamesUpdatesByTopic: false }
        ? $"update {topic} #{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)), 0, 4)}"
        : $"update {topic}";
}
