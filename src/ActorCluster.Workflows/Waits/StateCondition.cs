using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;

namespace ActorCluster.Workflows.Waits;

/// <summary>What a wait asks of a stream. It runs in the worker, outside its orchestrator.</summary>
internal abstract class StateCondition(string topic, string key, Delegate condition)
{
    [ThreadStatic]
    private static bool t_isRunning;

    public string Topic => topic;

    public string Key => key;

    public abstract Type Aggregate { get; }

    /// <summary>Whether the application's function may keep its orchestrator's variables alive, and with them its history.</summary>
    public bool Captures => condition.Target?.GetType() is { } owner && (TypeFields.IsOfFramework(owner) || TypeFields.All(owner).Any());

    public static StateCondition Of<T>(object id, Func<T?, bool> condition)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(condition);
        var key = id as string ?? StreamKey.Of(id);
        ArgumentException.ThrowIfNullOrEmpty(key, nameof(id));
        var topic = AggregateType<T>.Instance.Topic ?? throw new InvalidOperationException(AggregateType<T>.NoTopic);
        return new Typed<T>(topic, key, id, condition);
    }

    /// <summary>Each member of a context calls this, unless its value never changes.</summary>
    /// <exception cref="InvalidOperationException">A function of a wait is the caller.</exception>
    public static void RefuseContext()
    {
        if (t_isRunning)
        {
            throw new MistakeException(
                "the condition of a wait, or its selection, has used the workflow's context. It runs only when its stream changes, so it "
                + "must depend on the state alone: pass a time as the wait's deadline, and read other values before the wait");
        }
    }

    /// <param name="state">An object that no other function gets.</param>
    /// <param name="select">Gets the state if it meets the condition.</param>
    public bool Test(object? state, Action<object?>? select)
    {
        t_isRunning = true;
        try
        {
            var isMet = IsMetBy(state);
            if (isMet)
            {
                select?.Invoke(state);
            }

            return isMet;
        }
        finally
        {
            t_isRunning = false;
        }
    }

    public bool IsOfSameStream(StateCondition other) => (Aggregate, Topic, Key) == (other.Aggregate, other.Topic, other.Key);

    /// <exception cref="InvalidOperationException">The ID or the aggregate's class has a mistake.</exception>
    public abstract void CheckUse(ClusterCalls calls);

    /// <inheritdoc cref="StreamStates{T}.ReadAsync"/>
    public abstract IAsyncEnumerable<PassedState> ReadAsync(ClusterCalls calls, long? seen, CancellationToken cancellation);

    protected abstract bool IsMetBy(object? state);

    private sealed class Typed<T> : StateCondition
        where T : class
    {
        private readonly object _id;
        private readonly Func<T?, bool> _condition;

        public Typed(string topic, string key, object id, Func<T?, bool> condition)
            : base(topic, key, condition)
        {
            _id = id;
            _condition = condition;
        }

        public override Type Aggregate => typeof(T);

        public override void CheckUse(ClusterCalls calls)
        {
            AggregateGuard.CheckId<T>(_id);
            AggregateGuard.CheckUse<T>(calls, Topic);
        }

        public override IAsyncEnumerable<PassedState> ReadAsync(ClusterCalls calls, long? seen, CancellationToken cancellation) =>
            new StreamStates<T>(calls.Bound(), Topic, Key).ReadAsync(seen, cancellation);

        protected override bool IsMetBy(object? state) => _condition((T?)state);
    }
}
