using ActorCluster.Client.Topics.Streams.Caching;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Streams.Commands;

/// <summary>
/// Lines up a client's commands, stream by stream. A command on an idle stream begins a turn at once. Those that arrive during a turn form
/// the next one, so each command's load begins after its arrival. Thread-safe.
/// </summary>
internal sealed class StreamTurns<T>
    where T : class
{
    private readonly Lock _gate = new();

    /// <summary>The streams that have a running turn, with the commands for their next one.</summary>
    private readonly Dictionary<Lane, Line> _busy = [];

    /// <param name="calls">Pinned to the stream's space.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key.</param>
    /// <param name="ticket">Gets the state to decide on.</param>
    public void Join(ClusterCalls calls, string topic, string key, Ticket<T> ticket)
    {
        var lane = new Lane(AggregateKey.Of<T>(calls, topic, key), calls.Required);
        Line line;
        lock (_gate)
        {
            if (_busy.TryGetValue(lane, out var known) && known.Next is { } next)
            {
                next.Add(ticket);
                return;
            }

            line = known ?? (_busy[lane] = new());
            line.Next = new(calls, topic, key);
            line.Next.Add(ticket);
        }

        // A turn's requests belong to the flow of its first command.
        _ = RunNextAsync(lane, line);
    }

    private async Task RunNextAsync(Lane lane, Line line)
    {
        await line.Running.WaitAsync().ConfigureAwait(false);
        Turn<T> turn;
        lock (_gate)
        {
            turn = line.Next!;
            line.Next = null;
        }

        await turn.RunAsync(line.Pace, () => line.Next is not null).ConfigureAwait(false);
        lock (_gate)
        {
            if (line.Next is null)
            {
                _busy.Remove(lane);
            }
        }

        line.Running.Release();
    }

    /// <summary>Work that is bound to one incarnation of a space must not read or write for other callers.</summary>
    private readonly record struct Lane(AggregateKey Stream, Incarnation? Required);

    private sealed class Line
    {
        public SemaphoreSlim Running { get; } = new(initialCount: 1);

        public TurnPace Pace { get; } = new();

        public Turn<T>? Next { get; set; }
    }
}
