using System.Collections.Concurrent;
using ActorCluster.Client.Schedules;
using NodaTime;
using NodaTime.TimeZones;

namespace ActorCluster.Schedules;

/// <summary>
/// Finds time zones in the system's database, which operators keep up to date, and otherwise in the copy that Noda Time includes.
/// <see cref="TimeZoneInfo"/> is not used: on Unix it misplaces negative daylight saving time, as in Dublin, and on Windows it knows
/// IANA's names only with ICU.
/// </summary>
/// <param name="folder">The system's compiled zones; null if it has none.</param>
internal sealed class TimeZones(string? folder)
{
    private readonly ConcurrentDictionary<string, ITimeZone> _found = [];

    public static ITimeZone Utc { get; } = ZoneRule.Parse("UTC0");

    public static TimeZones OfSystem { get; } = new(TimeZoneNames.SystemFolder);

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

    private ITimeZone? FromFile(string name)
    {
        if (TimeZoneNames.FileOf(name, folder) is not { } file)
        {
            return null;
        }

        try
        {
            return ZoneFile.Read(File.ReadAllBytes(file));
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
