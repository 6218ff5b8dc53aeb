using System.Runtime.InteropServices;

namespace ActorCluster.Runtime;

/// <summary>
/// The machine's clocks, with timestamps that go on while it sleeps. Those of .NET do that only on Windows, so elsewhere a night's sleep
/// would look like a wall clock that was set ahead.
/// </summary>
internal sealed unsafe class BootTime : TimeProvider
{
    private const int LinuxBootTime = 7;
    private const int MacMonotonic = 6;

    private static readonly int ClockId = OperatingSystem.IsLinux() ? LinuxBootTime : MacMonotonic;

    // A DllImport would bypass a preloaded library such as libfaketime, from which .NET gets the time of day.
#pragma warning disable RS0030 // This calls a public function of libc. Nothing is patched.
    private static readonly delegate* unmanaged<int, TimeSpec*, int> ClockGetTime =
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "clock_gettime", out var address)
            ? (delegate* unmanaged<int, TimeSpec*, int>)address
            : null;
#pragma warning restore RS0030

    private BootTime()
    {
    }

    public static TimeProvider OfMachine { get; } =
        (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()) && Read() is not null ? new BootTime() : System;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Read() ?? throw new InvalidOperationException("the system's clock can no longer be read");

    private static long? Read()
    {
        TimeSpec now = default;
        return ClockGetTime is not null && ClockGetTime(ClockId, &now) == 0
            ? (now.Seconds * TimeSpan.TicksPerSecond) + (now.Nanoseconds / TimeSpan.NanosecondsPerTick)
            : null;
    }

    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
