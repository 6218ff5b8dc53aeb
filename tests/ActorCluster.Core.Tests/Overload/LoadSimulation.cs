using ActorCluster.Core.Overload;

namespace ActorCluster.Core.Tests.Overload;

/// <summary>Clients at several queues compete for one processor, which applies writes in the order of their admission.</summary>
internal sealed class LoadSimulation(int seed, double writesPerSecond, params LoadSimulation.Source[] sources)
{
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);

    private readonly Random _random = new(seed);
    private readonly Queue<Write> _log = [];
    private TimeSpan _now;
    private double _credit;

    public bool IsStalled { get; set; }

    /// <summary>The time that a write takes in an idle log.</summary>
    public TimeSpan RoundTrip { get; init; }

    public TimeSpan LongestInLog { get; private set; }

    /// <summary>Resets the counts first.</summary>
    public void Run(double seconds)
    {
        foreach (var source in sources)
        {
            source.Acknowledged = 0;
            source.Refused = 0;
        }

        for (var end = _now + TimeSpan.FromSeconds(seconds); _now < end; _now += Step)
        {
            _random.Shuffle(sources);
            Array.ForEach(sources, Serve);
            Apply();
        }
    }

    private void Serve(Source source)
    {
        var queue = source.Queue;
        for (var left = (int)((source.PerSecond * Step.TotalSeconds) + _random.NextDouble()); left > 0; left--)
        {
            var write = new Write(source, _now + source.Deadline);
            source.Sent.Enqueue(write);
            if (queue.Enter(write, _now))
            {
                _log.Enqueue(write);
            }
        }

        while (source.Sent.TryPeek(out var oldest) && (oldest.Place is null || _now >= oldest.GivesUpAt))
        {
            if (source.Sent.Dequeue().Place is not null)
            {
                queue.Leave(oldest, isApplied: false, _now);
            }
        }

        Admit(queue);
        while (queue.ExpireNext(_now) is not null)
        {
            source.Refused++;
        }
    }

    private void Admit(WriteQueue queue)
    {
        while (queue.AdmitNext(_now) is Write next)
        {
            _log.Enqueue(next);
        }
    }

    private void Apply()
    {
        _credit = IsStalled ? 0 : Math.Min(_credit, 1) + (2 * _random.NextDouble() * writesPerSecond * Step.TotalSeconds);
        for (; _credit >= 1 && _log.TryPeek(out var write) && _now - write.Since >= RoundTrip; _credit--)
        {
            var origin = _log.Dequeue().Origin;
            LongestInLog = _now - write.Since > LongestInLog ? _now - write.Since : LongestInLog;
            origin.Acknowledged += _now < write.GivesUpAt ? 1 : 0;
            origin.Queue.Leave(write, isApplied: true, _now);
            Admit(origin.Queue);
            foreach (var other in sources.Where(each => each != origin))
            {
                other.Queue.CountForeign(write.EntryBytes, _now);
            }
        }
    }

    /// <summary>The clients of one space at one node. They send at their rate, whatever the responses.</summary>
    internal sealed class Source(double perSecond, int bytes = 100, RateLimit limit = default)
    {
        public WriteQueue Queue { get; } = new(RequestTimeout) { Limit = limit };

        public Queue<Write> Sent { get; } = [];

        public double PerSecond { get; set; } = perSecond;

        public int Bytes => bytes;

        public TimeSpan Deadline { get; init; } = TimeSpan.FromHours(1);

        public int Acknowledged { get; set; }

        public int Refused { get; set; }
    }

    internal sealed class Write(Source origin, TimeSpan givesUpAt = default) : QueuedWrite
    {
        public Source Origin => origin;

        public TimeSpan GivesUpAt => givesUpAt;

        public override int EntryBytes => origin.Bytes;

        public override bool IsBulk => origin.Bytes > 64 << 10;
    }
}
