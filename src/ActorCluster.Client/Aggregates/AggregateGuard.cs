using System.Collections.Concurrent;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Aggregates;

/// <summary>Checks a class wherever the application uses it as an aggregate, whether it is registered or not. Thread-safe.</summary>
internal sealed class AggregateGuard
{
    /// <summary>By the <see cref="AggregateType{T}"/>, which a hot reload replaces. Empty for a class without such a mistake.</summary>
    private readonly ConcurrentDictionary<object, string> _passedOver = [];

    /// <summary>Call it before an aggregate is loaded. From then on, the <see cref="AppendGuard"/> knows its topic.</summary>
    /// <exception cref="InvalidOperationException">The class has no <c>Apply</c> for a declared event.</exception>
    public static void CheckUse<T>(ClusterCalls calls, string topic)
        where T : class
    {
        if (AggregateType<T>.Unchecked is not { Mistakes.Count: 0 } aggregate)
        {
            return;
        }

        AppendGuard.Of(calls).NoteUse(topic, typeof(T));
        var passedOver = calls.State.Get<AggregateGuard>()._passedOver.GetOrAdd(
            aggregate, static type => string.Join(Environment.NewLine, ((AggregateType<T>)type).DescribePassedOver()));
        MistakeException.ThrowIfAny(passedOver);
    }

    /// <summary>Call it for each state of a subclass. Only the state shows which subclasses an aggregate uses.</summary>
    /// <exception cref="InvalidOperationException">The subclass has an <c>Apply</c> of its own.</exception>
    public static void CheckState<T>(T state)
        where T : class => MistakeException.ThrowIfAny(AggregateType<T>.Instance.DescribeApplyOn(state.GetType()));

    /// <exception cref="InvalidOperationException">The aggregate has a typed ID, and this is another.</exception>
    public static void CheckId<T>(object id)
        where T : class
    {
        if (id is not string && AggregateType<T>.Instance.IsForeignId(id))
        {
            MistakeException.ThrowIfAny(
                $"a {id.GetType().Name} is not the ID of {typeof(T).Name}: pass the type of {typeof(T).Name}.Id. "
                + "If both have the same key on purpose, pass StreamKey.Of(id)");
        }
    }
}
