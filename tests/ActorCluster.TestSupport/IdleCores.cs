using System.Globalization;

namespace ActorCluster.TestSupport;

/// <summary>Measures the whole machine's idle time, because most of a test's load can be in its child processes.</summary>
internal static class IdleCores
{
    private const string Statistics = "/proc/stat";
    private const double MinIdleShare = 1.0 / 3;

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(2);

    /// <summary>In a container with a limit, the file also counts cores that this process cannot use.</summary>
    private static readonly bool CanMeasure = OperatingSystem.IsLinux()
        && File.ReadLines(Statistics).Count(line => line.StartsWith("cpu", StringComparison.Ordinal)) == Environment.ProcessorCount + 1;

    /// <summary>Completes after a window in which the cores had room for more work. Where that is unknown, it never completes.</summary>
    public static async Task WhenIdleAsync(CancellationToken stop)
    {
        if (!CanMeasure)
        {
            await Task.Delay(Timeout.Infinite, stop);
        }

        using var windows = new PeriodicTimer(Window);
        var before = ReadTicks();
        while (await windows.WaitForNextTickAsync(stop))
        {
            var after = ReadTicks();
            if (after.Idle - before.Idle > MinIdleShare * (after.All - before.All))
            {
                return;
            }

            before = after;
        }
    }

    /// <summary>The first line is "cpu user nice system idle iowait irq softirq steal …". Waiting for a disk counts as busy.</summary>
    private static (long Idle, long All) ReadTicks()
    {
        var fields = File.ReadLines(Statistics).First().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        long[] ticks = [.. fields[1..9].Select(text => long.Parse(text, CultureInfo.InvariantCulture))];
        return (ticks[3], ticks.Sum());
    }
}
