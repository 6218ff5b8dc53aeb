using System.Globalization;

namespace ActorCluster.Audit;

/// <summary>Writes the details of an audit record, such as "maxAgeMs=1000, compact=true".</summary>
internal static class AuditDetails
{
    /// <summary>Ends the details of a change that replaces all settings.</summary>
    public static (string, object?) OthersAreReset => ("others", "default");

    /// <summary>Leaves out the values that are null or empty.</summary>
    public static string Of(params IEnumerable<(string Name, object? Value)> settings) => string.Join(", ",
        from setting in settings
        let text = TextOf(setting.Value)
        where text != ""
        select $"{setting.Name}={text}");

    private static string TextOf(object? value) => value switch
    {
        bool or Enum => $"{value}".ToLowerInvariant(),
        DateTimeOffset time => time.ToString("u", CultureInfo.InvariantCulture),
        IEnumerable<string> texts => string.Join(" | ", texts),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
    };
}
