using System.Collections.Concurrent;
using ActorCluster.Client.Legacy.Values;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Publishing;

/// <summary>Refuses the ways to change an aggregate that no decision and no <c>Apply</c> checks. Thread-safe.</summary>
internal sealed class AppendGuard
{
    private const string WayOut = "To do it anyway, publish an EventBatch that has IsUnchecked = true";

    private static readonly AsyncLocal<Func<bool>?> s_isInFunction = new();

    private readonly ConcurrentDictionary<string, (Type Class, bool IsRegistered)> _aggregatesByTopic = [];

    public static AppendGuard Of(ClusterCalls calls) => calls.State.Get<AppendGuard>();

    /// <summary>Marks the calling flow as that of a commit's function. A task that outlives the function is free again.</summary>
    public static void BeginFunction(Func<bool> isRunning) => s_isInFunction.Value = isRunning;

    /// <exception cref="InvalidOperationException">A batch is refused.</exception>
    public static void Check(ClusterCalls calls, IEnumerable<EventBatch> batches)
    {
        if (EarlierDefaults.OfFlow.AllowsUncheckedAppends)
        {
            return;
        }

        var guard = Of(calls);
        foreach (var batch in batches.Where(batch => !batch.IsUnchecked))
        {
            var isDelayed = batch is not { Delay: null, DeliverAt: null };
            var misplaced = batch.Events.Select(each => DescribeMisplaced(each.EventClass, batch.Topic)).OfType<string>().FirstOrDefault();
            var (aggregate, isRegistered) = batch.IsChecked ? default : guard._aggregatesByTopic.GetValueOrDefault(batch.Topic);
            var mistake = misplaced ?? (aggregate is null ? "" : DescribeUndecided(batch.Topic, aggregate.Name, isDelayed));
            if (!isDelayed && (misplaced is not null || isRegistered))
            {
                throw ExceptionOrigins.OfClient(new InvalidOperationException(mistake));
            }

            MistakeException.ThrowIfAny(mistake);
        }
    }

    public void Register(string topic, Type aggregate) => _aggregatesByTopic.TryAdd(topic, (aggregate, IsRegistered: true));

    /// <summary>The application uses a class as the aggregate of a topic.</summary>
    public void NoteUse(string topic, Type aggregate) => _aggregatesByTopic.GetOrAdd(topic, (aggregate, IsRegistered: false));

    /// <summary>Call it for an update that no request ID covers.</summary>
    /// <exception cref="InvalidOperationException">The caller has a commit of its own, and may run again.</exception>
    public void RefuseRepeatableUpdate(Type aggregate, string? space)
    {
        if (s_isInFunction.Value?.Invoke() == true)
        {
            throw ExceptionOrigins.OfClient(new InvalidOperationException(
                $"a commit's function can run again, and this update of {aggregate.Name} would then be applied again. Let it join the "
                + $"commit with commit.UpdateAsync<{aggregate.Name}>(id, decide), or give it a requestId"));
        }

        if (HandlerLoads.In(space) is not null)
        {
            throw ExceptionOrigins.OfClient(new InvalidOperationException(
                $"a handler can run twice, and this update of {aggregate.Name} would then be applied twice. Let it join the handler's "
                + $"commit with Commit.UpdateAsync<{aggregate.Name}>(id, decide), or give it a requestId"));
        }
    }

    private static string? DescribeMisplaced(Type? eventClass, string topic) =>
        eventClass is not null && DeclaredTopic.Of(eventClass) is { } declared && declared.Name != topic
            ? $"{eventClass.Name} is an event of topic '{declared.Name}', and its readers would not find it in '{topic}'. "
                + $"Leave the topic out of the call. {WayOut}"
            : null;

    private static string DescribeUndecided(string topic, string name, bool isDelayed) => isDelayed
        ? $"topic '{topic}' holds the events of {name}, and a delayed event would ignore the state that it meets. Delay a reminder on "
            + $"another topic instead, and let its handler decide with Commit.UpdateAsync<{name}>(id, decide). {WayOut}"
        : $"topic '{topic}' holds the events of {name}, and a plain publish would ignore its state. Decide on the state "
            + $"instead: IAggregateStore<{name}>.UpdateAsync(id, decide) in a request, Commit.UpdateAsync<{name}>(id, decide) in a "
            + $"handler, or context.UpdateAsync<{name}>(id, decide) in a workflow. {WayOut}";
}
