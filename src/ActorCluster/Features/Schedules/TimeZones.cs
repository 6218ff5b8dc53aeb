using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using NodaTime;
using NodaTime.TimeZones;

namespace ActorCluster.Schedules;

/// <summary>
/// Finds time zones in the system's database, which operators keep up to date, and otherwise in the copy that Noda Time includes.
/// <see cref="TimeZoneInfo"/> is not used: on Unix it misplaces negative daylight saving time, as in Dublin, and on Windows it knows
/// IANA's names only with ICU.
/// </summary>
/// <param name="folder">The system's compiled zones; null if it has none.</param>
internal sealed partial class TimeZones(string? folder)
{
    private readonly ConcurrentDictionary<string, ITimeZone> _found = [];

    public static ITimeZone Utc { get; } = ZoneRule.Parse("UTC0");

    public static string? SystemFolder { get; } = OperatingSystem.IsWindows() ? null
        : Environment.GetEnvironmentVariable("TZDIR") is { Length: > 0 } given ? given
        : "/usr/share/zoneinfo";

    public static TimeZones OfSystem { get; } = new(SystemFolder);

    /// <param name="name">IANA's name, or the name on Windows.</param>
    /// <returns>Null if the zone is unknown.</returns>
    /// <exception cref="FormatException">The zone's file cannot be read.</exception>
    public ITimeZone? Find(string name)
    {
        if (_found.TryGetValue(name, out var known))
        {
            return known;
        }

        var zone = FromFile(name) ?? FromLibrary(name);
        return zone is null ? null : _found.GetOrAdd(name, zone);
    }

    /// <summary>A name must mean the same at every node. That excludes "localtime", which is a link to the machine's own zone.</summary>
    [GeneratedRegex(@"\A[A-Z][A-Za-z0-9_+-]*(/[A-Z][A-Za-z0-9_+-]*)*\z")]
    private static partial Regex IanaName();

    private ITimeZone? FromFile(string name)
    {
        if (folder is null || !IanaName().IsMatch(name) || !File.Exists(Path.Combine(folder, name)))
        {
            return null;
        }

        try
        {
            return ZoneFile.Read(File.ReadAllBytes(Path.Combine(folder, name)));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new FormatException($"this node cannot read its file for the time zone '{name}': {cause.Message}", cause);
        }
    }

    private ITimeZone? FromLibrary(string name)
    {
        if (DateTimeZoneProviders.Tzdb.GetZoneOrNull(name) is { } zone)
        {
            return new LibraryZone(zone);
        }

        return TzdbDateTimeZoneSource.Default.WindowsToTzdbIds.TryGetValue(name, out var ianaName) ? Find(ianaName) : null;
    }

    private sealed class LibraryZone(DateTimeZone zone) : ITimeZone
    {
        public ZonePeriod PeriodAt(long unixMs)
        {
            var period = zone.GetZoneInterval(Instant.FromUnixTimeMilliseconds(unixMs));
            return new(
                period.HasStart ? period.Start.ToUnixTimeMilliseconds() : ZonePeriod.DistantPast,
                period.HasEnd ? period.End.ToUnixTimeMilliseconds() : ZonePeriod.DistantFuture,
                period.WallOffset.Milliseconds);
        }
    }
}
