using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Publishing;

/// <summary>
/// Refuses the ways to change an aggregate that no decision and no <c>Apply</c> checks. A host with the defaults of release 0.10 turns it
/// on before its client is used. Delayed events pass, because the state that they will meet is not known yet.
/// </summary>
internal sealed class AppendGuard
{
    private const string WayOut = "To do it anyway, publish an EventBatch that has IsUnchecked = true";

    private static readonly AsyncLocal<bool> s_isEarlierWork = new();
    private static readonly AsyncLocal<Func<bool>?> s_isInFunction = new();

    /// <summary>The registered aggregates by their topics; null while the guard is off.</summary>
    private Dictionary<string, Type>? _aggregates;

    public bool IsOn => _aggregates is not null;

    private bool Applies => IsOn && !s_isEarlierWork.Value;

    public static AppendGuard Of(ClusterCalls calls) => calls.State.Get<AppendGuard>();

    /// <summary>Exempts the calling flow. It belongs to a workflow that began with earlier defaults.</summary>
    public static void BeginEarlierWork() => s_isEarlierWork.Value = true;

    /// <summary>Marks the calling flow as that of a commit's function. A task that outlives the function is free again.</summary>
    public static void BeginFunction(Func<bool> isRunning) => s_isInFunction.Value = isRunning;

    public void TurnOn(IEnumerable<(string Topic, Type Aggregate)> registered) =>
        _aggregates = registered.DistinctBy(each => each.Topic).ToDictionary(each => each.Topic, each => each.Aggregate);

    /// <exception cref="InvalidOperationException">A batch is refused.</exception>
    public void Check(IEnumerable<EventBatch> batches)
    {
        if (!Applies)
        {
            return;
        }

        foreach (var batch in batches.Where(batch => batch is { IsUnchecked: false, Delay: null, DeliverAt: null }))
        {
            foreach (var each in batch.Events)
            {
                RequireOwnTopic(each.EventClass, batch.Topic);
            }

            if (!batch.IsChecked && _aggregates!.GetValueOrDefault(batch.Topic) is { Name: var name })
            {
                throw new InvalidOperationException(
                    $"topic '{batch.Topic}' holds the events of {name}, and a plain publish would ignore its state. Decide on the state "
                    + $"instead: IAggregateStore<{name}>.UpdateAsync(id, decide) in a request, Commit.UpdateAsync<{name}>(id, decide) in a "
                    + $"handler, or context.UpdateAsync<{name}>(id, decide) in a workflow. {WayOut}");
            }
        }
    }

    /// <summary>Call it for a commit that has events from two loads of one stream.</summary>
    /// <exception cref="InvalidOperationException">The guard applies.</exception>
    public void RefuseSecondLoad(string topic, string key)
    {
        if (Applies)
        {
            throw new InvalidOperationException(
                $"stream '{key}' of topic '{topic}' was loaded twice for one commit, so its second decision has not seen the first. "
                + "Use CommitAsync(async commit => ...), and call commit.UpdateAsync for each decision");
        }
    }

    /// <summary>Call it for an update without a request ID. A commit's function is checked with any defaults.</summary>
    /// <exception cref="InvalidOperationException">The caller has a commit of its own, and may run again.</exception>
    public void RefuseRepeatableUpdate(Type aggregate, string? space)
    {
        if (s_isInFunction.Value?.Invoke() == true)
        {
            throw new InvalidOperationException(
                $"a commit's function can run again, and this update of {aggregate.Name} would then be applied again. Let it join the "
                + $"commit with commit.UpdateAsync<{aggregate.Name}>(id, decide), or give it a requestId");
        }

        if (Applies && HandlerLoads.In(space) is not null)
        {
            throw new InvalidOperationException(
                $"a handler can run twice, and this update of {aggregate.Name} would then be applied twice. Let it join the handler's "
                + $"commit with Commit.UpdateAsync<{aggregate.Name}>(id, decide), or give it a requestId");
        }
    }

    private static void RequireOwnTopic(Type? eventClass, string topic)
    {
        if (eventClass is not null && DeclaredTopic.Of(eventClass) is { } declared && declared.Name != topic)
        {
            throw new InvalidOperationException(
                $"{eventClass.Name} is an event of topic '{declared.Name}', and its readers would not find it in '{topic}'. "
                + $"Leave the topic out of the call. {WayOut}");
        }
    }
}
