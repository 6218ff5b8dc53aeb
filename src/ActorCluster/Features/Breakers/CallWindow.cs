namespace ActorCluster.Breakers;

/// <summary>Counts the calls of the last while. It has ten parts, and the oldest is forgotten as a whole.</summary>
internal sealed class CallWindow(TimeSpan length)
{
    private const int Parts = 10;

    private readonly Part[] _parts = new Part[Parts];
    private readonly long _ticks = Math.Max(1, length.Ticks / Parts);

    /// <summary>Counts a call that ends now.</summary>
    public void Add(TimeSpan now, bool isFailure, bool isSlow)
    {
        var number = now.Ticks / _ticks;
        ref var part = ref _parts[number % Parts];
        if (part.Number != number)
        {
            part = new Part { Number = number };
        }

        part.Calls++;
        part.Failures += isFailure ? 1 : 0;
        part.Slow += isSlow ? 1 : 0;
    }

    /// <summary>What was counted within the window that ends now.</summary>
    public (int Calls, int Failures, int Slow) Sum(TimeSpan now)
    {
        var oldest = (now.Ticks / _ticks) - Parts + 1;
        var (calls, failures, slow) = (0, 0, 0);
        foreach (var part in _parts)
        {
            if (part.Number >= oldest)
            {
                (calls, failures, slow) = (calls + part.Calls, failures + part.Failures, slow + part.Slow);
            }
        }

        return (calls, failures, slow);
    }

    private struct Part
    {
        public long Number;
        public int Calls;
        public int Failures;
        public int Slow;
    }
}
