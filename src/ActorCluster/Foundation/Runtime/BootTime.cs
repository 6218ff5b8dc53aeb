using System.Runtime.InteropServices;

namespace ActorCluster.Runtime;

/// <summary>
/// The machine's clocks, with timestamps that go on while it sleeps. Those of .NET do that only on Windows, so elsewhere a night's sleep
/// would look like a wall clock that was set ahead.
/// </summary>
internal sealed class BootTime : TimeProvider
{
    private const int LinuxBootTime = 7;
    private const int MacMonotonic = 6;

    private static readonly int ClockId = OperatingSystem.IsLinux() ? LinuxBootTime : MacMonotonic;

    private BootTime()
    {
    }

    public static TimeProvider OfMachine { get; } =
        (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()) && ReadClock(ClockId, out _) == 0 ? new BootTime() : System;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp()
    {
        if (ReadClock(ClockId, out var now) != 0)
        {
            throw new InvalidOperationException("the system's clock can no longer be read");
        }

        return (now.Seconds * TimeSpan.TicksPerSecond) + (now.Nanoseconds / TimeSpan.NanosecondsPerTick);
    }

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int ReadClock(int clockId, out TimeSpec now);

    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
