namespace ActorCluster.Hosting.Dashboard;

internal static class LastHour
{
    public const int Steps = 360;

    public static readonly TimeSpan Step = TimeSpan.FromSeconds(10);
}

/// <summary>The samples of the last hour, which arrive about a step apart. Thread-safe.</summary>
internal sealed class LastHour<T>(TimeProvider time)
    where T : class
{
    /// <summary>A late timer leaves no gap in a chart, but a stopped process does.</summary>
    private static readonly TimeSpan SampleLasts = 3 * LastHour.Step;

    private readonly Lock _gate = new();
    private readonly Queue<(long At, T Value)> _samples = [];

    public void Add(T value)
    {
        using var held = _gate.EnterScope();
        if (_samples.Count == LastHour.Steps)
        {
            _samples.Dequeue();
        }

        _samples.Enqueue((time.GetTimestamp(), value));
    }

    /// <summary>
    /// Item i is the sample that was the latest i steps ago, or null for a gap. Members can add up these lists without equal clocks.
    /// </summary>
    public List<T?> Read()
    {
        using var held = _gate.EnterScope();
        List<T?> steps = [];
        foreach (var (at, value) in _samples.Reverse())
        {
            var age = time.GetElapsedTime(at);
            for (var ago = steps.Count * LastHour.Step; ago <= age && steps.Count < LastHour.Steps; ago += LastHour.Step)
            {
                steps.Add(age - ago < SampleLasts ? value : null);
            }
        }

        return steps;
    }
}
