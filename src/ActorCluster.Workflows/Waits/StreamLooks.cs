using ActorCluster.Client.Wire;

namespace ActorCluster.Workflows.Waits;

/// <summary>
/// Lets a worker's looks at one stream share their loads. A look never joins a load that has begun, which might return a state from before
/// its wait or its deadline. So the looks that come during one pass form the next. Thread-safe.
/// </summary>
internal sealed class StreamLooks
{
    /// <summary>A condition that hangs holds up later looks only for this long.</summary>
    private static readonly TimeSpan MaxQueueTime = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>The streams that have a pass running, and their next one if any.</summary>
    private readonly Dictionary<LookedStream, StreamPass?> _next = [];

    public HeldConditions Held { get; } = new();

    /// <param name="calls">The client, in the worker's space.</param>
    /// <param name="defaults">The number of the instance's rules, by which a fold checks the aggregate's class.</param>
    /// <param name="looks">At least one, all of one stream and one class.</param>
    public StreamPass Join(ClusterCalls calls, int defaults, List<Look> looks)
    {
        var condition = looks[0].Condition;
        var stream = new LookedStream(calls, condition.Topic, condition.Key, condition.Aggregate, defaults);
        StreamPass pass;
        bool isFirst;
        lock (_gate)
        {
            isFirst = !_next.TryGetValue(stream, out var next);
            pass = next ?? new();
            pass.Looks.AddRange(looks);
            _next[stream] = isFirst ? null : pass;
        }

        if (isFirst)
        {
            _ = RunAsync(stream, pass);
        }

        return pass;
    }

    private async Task RunAsync(LookedStream stream, StreamPass? pass)
    {
        while (pass is { } running)
        {
            await Task.Run(() => running.RunAsync(stream.Calls)).WaitAsync(MaxQueueTime, stream.Calls.Clock)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_gate)
            {
                _next.Remove(stream, out pass);
                if (pass is not null)
                {
                    _next[stream] = null;
                }
            }
        }
    }

    private readonly record struct LookedStream(ClusterCalls Calls, string Topic, string Key, Type Aggregate, int Defaults);
}
