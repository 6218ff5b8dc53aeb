using ActorCluster.Health;
using ActorCluster.Telemetry;

namespace ActorCluster.Hosting.Dashboard;

/// <summary>Clients' requests in the last seconds. Without requests there are no latencies.</summary>
internal sealed record Traffic(double PerSecond, double FailedPerSecond, double? P50Ms, double? P99Ms)
{
    /// <summary>The sum over members; null if none has rates yet.</summary>
    public static Traffic? Of(IEnumerable<RecentActivity?> members)
    {
        var all = members.OfType<RecentActivity>().ToList();
        if (all.Count == 0)
        {
            return null;
        }

        double[] buckets = [.. all[0].PerSecond.Select((_, i) => all.Sum(each => each.PerSecond[i]))];
        var failed = all.Sum(each => each.FailedPerSecond);
        return new(Math.Round(buckets.Sum(), 1), Math.Round(failed, 1), QuantileMs(buckets, 0.5), QuantileMs(buckets, 0.99));
    }

    /// <summary>Takes the durations in a bucket to be evenly spread. Those above all bounds count as the last bound.</summary>
    private static double? QuantileMs(double[] buckets, double quantile)
    {
        var bounds = DurationHistogram.UpperBounds;
        var left = buckets.Sum() * quantile;
        if (left == 0)
        {
            return null;
        }

        for (var i = 0; i < bounds.Count; i++)
        {
            if (left <= buckets[i])
            {
                return Math.Round(double.Lerp(i == 0 ? 0 : bounds[i - 1], bounds[i], left / buckets[i]) * 1000, 2);
            }

            left -= buckets[i];
        }

        return bounds[^1] * 1000;
    }
}
