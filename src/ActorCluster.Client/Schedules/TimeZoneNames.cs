using System.Text.RegularExpressions;

namespace ActorCluster.Client.Schedules;

/// <summary>
/// The names of the time zones that a node accepts: those of its built-in copy, and those of the system's database. The client has only
/// the list of the built-in names, so that applications need not depend on the library that has their rules.
/// </summary>
internal static partial class TimeZoneNames
{
    /// <summary>The system's compiled zones; null if it has none.</summary>
    public static string? SystemFolder { get; } = OperatingSystem.IsWindows() ? null
        : Environment.GetEnvironmentVariable("TZDIR") is { Length: > 0 } given ? given
        : "/usr/share/zoneinfo";

    public static bool IsKnown(string name, string? folder) =>
        FileOf(name, folder) is not null || FixedOffset().IsMatch(name) || ReadBuiltIn().Contains(name);

    /// <summary>Null if the folder has no such zone.</summary>
    public static string? FileOf(string name, string? folder) =>
        folder is not null && IanaName().IsMatch(name) && File.Exists(Path.Combine(folder, name)) ? Path.Combine(folder, name) : null;

    /// <summary>IANA's names, and those of Windows.</summary>
    public static IEnumerable<string> ReadBuiltIn()
    {
        using var list = new StreamReader(typeof(TimeZoneNames).Assembly.GetManifestResourceStream("time-zones.txt")!);
        while (list.ReadLine() is { } name)
        {
            yield return name;
        }
    }

    /// <summary>A name must mean the same at every node. That excludes "localtime", which is a link to the machine's own zone.</summary>
    [GeneratedRegex(@"\A[A-Z][A-Za-z0-9_+-]*(/[A-Z][A-Za-z0-9_+-]*)*\z")]
    private static partial Regex IanaName();

    /// <summary>The nodes' library also takes an offset of up to 18 hours, such as UTC+05:30.</summary>
    [GeneratedRegex(@"\AUTC[+-]((0[0-9]|1[0-7])(:[0-5][0-9]){0,2}|18(:00){0,2})\z")]
    private static partial Regex FixedOffset();
}
