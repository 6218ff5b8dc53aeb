using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits.Batching;

/// <summary>One stream of one space.</summary>
internal readonly record struct StreamName(string? Space, string Topic, string Key);

/// <summary>
/// Lines up a client's commits, stream by stream. Those that arrive during a batch share a later one, so each one's load begins after its
/// arrival. A commit with several parts holds its streams alone from its first conflict on: otherwise 100 commits that load one product
/// would each lose 50 times on average. The expected version keeps them correct in any case, so a hold may end early. Thread-safe.
/// </summary>
internal sealed class StreamQueues
{
    /// <summary>A commit's code that hangs holds up the others only for this long.</summary>
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<StreamName, Line> _lines = [];

    /// <summary>The batches that have not begun. Work that is bound to one incarnation of a space shares none with other callers.</summary>
    private readonly Dictionary<(AggregateKey Stream, Incarnation? Required), object> _open = [];

    public static StreamQueues Of(ClusterCalls calls) => calls.State.Get<StreamQueues>();

    /// <summary>Adds a commit to its stream's next batch, which begins at once if the stream is idle. The calls must be pinned.</summary>
    public void Join<T>(ClusterCalls calls, string topic, string key, Ticket ticket)
        where T : class
    {
        var lane = (AggregateKey.Of<T>(calls, topic, key), calls.Required);
        CommitBatch<T> batch;
        lock (_gate)
        {
            if (_open.GetValueOrDefault(lane) is CommitBatch<T> open)
            {
                open.Add(ticket);
                return;
            }

            _open[lane] = batch = new(calls, topic, key);
            batch.Add(ticket);
        }

        // A batch's requests belong to the flow of its first commit.
        _ = RunAsync(Join(new(calls.Space, topic, key), commits: 0));

        async Task RunAsync(Line line)
        {
            await line.Head.WaitAsync().ConfigureAwait(false);
            lock (_gate)
            {
                _open.Remove(lane);
            }

            await batch.RunAsync(line.Pace, () => line.Members > 1).ConfigureAwait(false);
            Leave(line, commits: 0).Release();
        }
    }

    /// <summary>Whether commits hold one of these streams now, or wait to.</summary>
    public bool IsBusy(List<StreamName> streams)
    {
        lock (_gate)
        {
            return streams.Exists(stream => _lines.GetValueOrDefault(stream) is { Commits: > 0 });
        }
    }

    /// <summary>Waits until a commit holds each stream. All commits take their streams in one order, so they cannot deadlock.</summary>
    /// <param name="streams">The streams.</param>
    /// <param name="clock">Ends the hold of each stream after <see cref="MaxHold"/>.</param>
    /// <param name="end">Ends the wait and the hold.</param>
    public async Task EnterAsync(IEnumerable<StreamName> streams, TimeProvider clock, CancellationToken end)
    {
        var ordered = streams.Distinct()
            .OrderBy(each => each.Topic, StringComparer.Ordinal).ThenBy(each => each.Key, StringComparer.Ordinal);
        foreach (var stream in ordered)
        {
            var line = Join(stream, commits: 1);
            try
            {
                await line.Head.WaitAsync(end).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                Leave(line, commits: 1);
                throw;
            }

            var held = new CancellationTokenSource(MaxHold, clock);
            held.Token.Register(() => Leave(line, commits: 1).Release());
            end.Register(held.Cancel);
        }
    }

    private Line Join(StreamName stream, int commits)
    {
        lock (_gate)
        {
            var line = _lines.GetValueOrDefault(stream) ?? (_lines[stream] = new(stream));
            line.Members++;
            line.Commits += commits;
            return line;
        }
    }

    /// <returns>The head of the line, which the member must release if it holds it.</returns>
    private SemaphoreSlim Leave(Line line, int commits)
    {
        lock (_gate)
        {
            line.Commits -= commits;
            if (--line.Members == 0)
            {
                _lines.Remove(line.Stream);
            }

            return line.Head;
        }
    }

    private sealed class Line(StreamName stream)
    {
        public StreamName Stream => stream;

        public SemaphoreSlim Head { get; } = new(initialCount: 1);

        public AppendPace Pace { get; } = new();

        /// <summary>The running batch or commit, and those that wait.</summary>
        public int Members { get; set; }

        /// <summary>How many of them hold the stream alone.</summary>
        public int Commits { get; set; }
    }
}
