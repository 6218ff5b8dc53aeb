using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Workflows.Waits;

/// <summary>One condition in a <see cref="StreamPass"/>.</summary>
/// <param name="condition">The condition.</param>
/// <param name="seen">The states up to this version are passed over, but never the current one. Null for all but the current one.</param>
/// <param name="select">Gets the first state that meets the condition.</param>
internal sealed class Look(StateCondition condition, long? seen, Action<object?>? select = null)
{
    public StateCondition Condition => condition;

    public long? Seen => seen;

    public bool IsMet { get; private set; }

    /// <summary>The exception of the application's function.</summary>
    public Exception? Thrown { get; private set; }

    public bool IsUnmet => !IsMet && Thrown is null;

    public void Test(object? state)
    {
        try
        {
            IsMet = condition.Test(state, select);
        }
        catch (Exception thrown) when (thrown is not OutOfMemoryException)
        {
            ExceptionOrigins.Note(thrown, ExceptionOrigin.Decision);
            Thrown = thrown;
        }
    }
}

/// <summary>Loads a stream once, and shows each of its states to the looks that have not seen it.</summary>
internal sealed class StreamPass
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isInCondition;

    /// <summary>All of one stream and one class. None may be added once the pass runs.</summary>
    public List<Look> Looks { get; } = [];

    /// <summary>It never fails.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Whether it waits for an application's function, and not for the cluster.</summary>
    public bool IsInCondition => _isInCondition;

    /// <summary>The version of the current state.</summary>
    public long Version { get; private set; }

    /// <summary>Why the stream could not be loaded; null if it could.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Several turns await it, so none of them can cancel it. Each call has its own timeout.</summary>
    public async Task RunAsync(ClusterCalls calls)
    {
        try
        {
            var seen = Looks.Min(look => look.Seen);
            PassedState current = default;
            await foreach (var state in Looks[0].Condition.ReadAsync(calls, seen, CancellationToken.None).ConfigureAwait(false))
            {
                current = state;
                Test(state, look => look.Seen < state.Version);
            }

            Test(current, look => !(look.Seen < current.Version));
            Version = current.Version;
        }
        catch (Exception failure)
        {
            Failure = failure;
        }

        _ended.SetResult();
    }

    private void Test(PassedState state, Func<Look, bool> isWanted)
    {
        _isInCondition = true;
        foreach (var look in Looks.Where(look => look.IsUnmet && isWanted(look)))
        {
            look.Test(state.Make());
        }

        _isInCondition = false;
    }
}
