using System.Collections.Concurrent;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Topics.Streams.Decisions;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>
/// Checks a class wherever the application uses it as an aggregate, whether it is registered or not. The defaults of 0.11 refuse a mistake,
/// and those of 0.10 warn of it. Thread-safe.
/// </summary>
internal sealed class AggregateGuard
{
    /// <summary>By the <see cref="AggregateType{T}"/>, which a hot reload replaces. Empty for a class without such a mistake.</summary>
    private readonly ConcurrentDictionary<object, string> _passedOver = [];

    /// <summary>Call it before an aggregate is loaded. From then on, the <see cref="AppendGuard"/> knows its topic.</summary>
    /// <exception cref="InvalidOperationException">The class has no <c>Apply</c> for a declared event.</exception>
    public static void CheckUse<T>(ClusterCalls calls, string topic)
        where T : class
    {
        if (AppendGuard.Of(calls) is not { IsOn: true } appends || AggregateType<T>.Unchecked is not { Mistakes.Count: 0 } aggregate)
        {
            return;
        }

        appends.NoteUse(topic, typeof(T));
        var passedOver = calls.State.Get<AggregateGuard>()._passedOver.GetOrAdd(
            aggregate, static type => string.Join(Environment.NewLine, ((AggregateType<T>)type).DescribePassedOver()));
        Report(calls, passedOver);
    }

    /// <summary>Call it for each state of a subclass. Only the state shows which subclasses an aggregate uses.</summary>
    /// <exception cref="InvalidOperationException">The subclass has an <c>Apply</c> of its own.</exception>
    public static void CheckState<T>(ClusterCalls calls, T state)
        where T : class => Report(calls, AggregateType<T>.Instance.DescribeApplyOn(state.GetType()));

    /// <exception cref="InvalidOperationException">The aggregate has a typed ID, and this is another.</exception>
    public static void CheckId<T>(ClusterCalls calls, object id)
        where T : class
    {
        if (id is not string && AggregateType<T>.Instance.IsForeignId(id))
        {
            Report(calls, $"a {id.GetType().Name} is not the ID of {typeof(T).Name}: pass the type of {typeof(T).Name}.Id. "
                + "If both have the same key on purpose, pass StreamKey.Of(id)");
        }
    }

    /// <summary>Refuses or warns, by the defaults of the host and of the calling flow.</summary>
    /// <param name="calls">The client.</param>
    /// <param name="mistake">Empty for none.</param>
    public static void Report(ClusterCalls calls, string mistake)
    {
        var level = mistake.Length == 0 ? GuardLevel.Off : AppendGuard.Of(calls).Level;
        if (level == GuardLevel.Everywhere)
        {
            throw new MistakeException(mistake);
        }

        if (level == GuardLevel.Registered)
        {
            calls.State.Get<AggregateWarnings>().RefusedLater(mistake);
        }
    }
}
