using System.Text.RegularExpressions;

namespace ActorCluster.Client.Schedules;

/// <summary>
/// The names of the time zones that a node accepts. The client has only their list, so that applications need not depend on the library
/// that has their rules.
/// </summary>
internal static partial class TimeZoneNames
{
    public static bool IsKnown(string name) => FixedOffset().IsMatch(name) || ReadBuiltIn().Contains(name);

    /// <summary>IANA's names, and those of Windows.</summary>
    public static IEnumerable<string> ReadBuiltIn()
    {
        using var list = new StreamReader(typeof(TimeZoneNames).Assembly.GetManifestResourceStream("time-zones.txt")!);
        while (list.ReadLine() is { } name)
        {
            yield return name;
        }
    }

    /// <summary>The nodes' library also takes an offset of up to 18 hours, such as UTC+05:30.</summary>
    [GeneratedRegex(@"\AUTC[+-]((0[0-9]|1[0-7])(:[0-5][0-9]){0,2}|18(:00){0,2})\z")]
    private static partial Regex FixedOffset();
}
