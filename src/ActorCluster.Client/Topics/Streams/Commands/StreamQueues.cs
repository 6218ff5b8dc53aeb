namespace ActorCluster.Client.Topics.Streams.Commands;

/// <summary>One stream of one space.</summary>
internal readonly record struct StreamName(string? Space, string Topic, string Key);

/// <summary>
/// Lets a client's commits take turns at a stream that they compete for. Without that, 100 commits that load one product would each win
/// once and lose 50 times on average. The expected version keeps them correct in any case, so a turn may end early. Thread-safe.
/// </summary>
/// <remarks>A stream has a queue from its first conflict until no commit waits. Other streams pay nothing.</remarks>
internal sealed class StreamQueues
{
    /// <summary>A decision that hangs holds up the others only for this long.</summary>
    private static readonly TimeSpan MaxTurn = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<StreamName, Line> _lines = [];

    /// <summary>Whether commits take turns at one of these streams now.</summary>
    public bool IsBusy(IEnumerable<StreamName> streams)
    {
        lock (_gate)
        {
            return _lines.Count > 0 && streams.Any(_lines.ContainsKey);
        }
    }

    /// <summary>Waits for a turn at each stream. All callers take their streams in the same order, so they cannot deadlock.</summary>
    /// <returns>Ends the turn.</returns>
    public async Task<IDisposable> EnterAsync(IEnumerable<StreamName> streams, TimeProvider clock, CancellationToken cancellation)
    {
        var turn = new HeldTurn(this);
        var ordered = streams.Distinct()
            .OrderBy(each => each.Topic, StringComparer.Ordinal).ThenBy(each => each.Key, StringComparer.Ordinal);
        foreach (var stream in ordered)
        {
            var line = Join(stream);
            try
            {
                await line.Head.WaitAsync(cancellation).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                Leave(line);
                turn.Dispose();
                throw;
            }

            turn.Add(line);
        }

        turn.EndAfter(MaxTurn, clock);
        return turn;
    }

    private Line Join(StreamName stream)
    {
        lock (_gate)
        {
            var line = _lines.GetValueOrDefault(stream) ?? (_lines[stream] = new(stream));
            line.Members++;
            return line;
        }
    }

    private void Leave(Line line)
    {
        lock (_gate)
        {
            line.Members--;
            if (line.Members == 0)
            {
                _lines.Remove(line.Stream);
            }
        }
    }

    private sealed class Line(StreamName stream)
    {
        public StreamName Stream => stream;

        public SemaphoreSlim Head { get; } = new(initialCount: 1);

        /// <summary>The commit that has the turn, and those that wait.</summary>
        public int Members { get; set; }
    }

    private sealed class HeldTurn(StreamQueues queues) : IDisposable
    {
        private List<Line> _held = [];
        private ITimer? _timer;

        public void Add(Line line) => _held.Add(line);

        public void EndAfter(TimeSpan time, TimeProvider clock) =>
            _timer = clock.CreateTimer(_ => Dispose(), state: null, time, Timeout.InfiniteTimeSpan);

        public void Dispose()
        {
            _timer?.Dispose();
            foreach (var line in Interlocked.Exchange(ref _held, []))
            {
                queues.Leave(line);
                line.Head.Release();
            }
        }
    }
}
