using System.Diagnostics.Metrics;

namespace ActorCluster.Telemetry;

/// <summary>
/// Counts durations by their length. Safe for use by many threads at once: a record adds to two fields, takes no lock and makes no object.
/// </summary>
internal sealed class DurationHistogram
{
    private static readonly double[] Bounds = [0.0001, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.5, 2.5, 10];

    private readonly long[] _counts = new long[Bounds.Length + 1];
    private Histogram<double>? _instrument;
    private KeyValuePair<string, object?>[] _tags = [];
    private long _ticks;

    /// <summary>The upper bounds of all buckets but the last, in seconds.</summary>
    public static IReadOnlyList<double> UpperBounds => Bounds;

    /// <summary>The sum of all durations.</summary>
    public TimeSpan Sum => new(Volatile.Read(ref _ticks));

    /// <summary>How many durations are in each bucket; the last one has those above all bounds.</summary>
    public long[] Counts() => [.. _counts.Select((_, i) => Volatile.Read(ref _counts[i]))];

    public void Record(TimeSpan duration)
    {
        var seconds = duration.TotalSeconds;
        var bucket = 0;
        while (bucket < Bounds.Length && seconds > Bounds[bucket])
        {
            bucket++;
        }

        Interlocked.Increment(ref _counts[bucket]);
        Interlocked.Add(ref _ticks, duration.Ticks);
        if (Volatile.Read(ref _instrument) is { Enabled: true } instrument)
        {
            try
            {
                instrument.Record(seconds, _tags);
            }
            catch (Exception cause)
            {
                ObserverFailures.Report("a MeterListener", cause);
            }
        }
    }

    /// <summary>From now on an instrument hears of each duration, too.</summary>
    public void TellTo(Histogram<double> instrument, KeyValuePair<string, object?>[] tags)
    {
        _tags = tags;
        Volatile.Write(ref _instrument, instrument);
    }
}
