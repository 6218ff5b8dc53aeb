using System.Globalization;
using System.Text.Json;
using ActorCluster.Audit;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;

namespace ActorCluster.Events;

/// <summary>The details of the audit records of topics and groups.</summary>
internal static class EventDetails
{
    /// <summary>The details of a redrive that names no offsets.</summary>
    public const string AllOffsets = Offsets + "all";

    private const string Offsets = "offsets=";

    /// <param name="options">The options of a topic or a group.</param>
    /// <param name="only">The options that change. Null for all: the details then name those that differ from their defaults.</param>
    public static string OfOptions<T>(T options, ChangedOptions? only)
        where T : new()
    {
        var changed =
            from property in typeof(T).GetProperties()
            let value = property.GetValue(options)
            where only?.HasFlag(Enum.Parse<ChangedOptions>(property.Name)) ?? !Equals(value, property.GetValue(new T()))
            from setting in SettingsOf(JsonNamingPolicy.CamelCase.ConvertName(property.Name), value)
            select setting;
        return AuditDetails.Of(only is null ? changed.Append(AuditDetails.OthersAreReset) : changed);
    }

    /// <summary>Like an option, the start is left out if it has its default, the first event.</summary>
    public static string Of(ConfigureGroup group)
    {
        var start = group.From.Kind switch
        {
            StartKind.First => "",
            StartKind.Offset => AuditDetails.Of(("from", group.From.Value)),
            StartKind.Time => AuditDetails.Of(("fromUnixMs", group.From.Value)),
            var kind => AuditDetails.Of(("from", kind)),
        };
        string[] parts = [start, OfOptions(group.Options, group.Only)];
        return string.Join(", ", parts.Where(part => part != ""));
    }

    public static string Of(SeekGroup seek) => AuditDetails.Of(seek.To.Kind switch
    {
        StartKind.Offset => ("offset", seek.To.Value),
        StartKind.Time => ("unixMs", seek.To.Value),
        var kind => ("to", (object?)kind),
    });

    public static string Of(RedriveGroup redrive) =>
        redrive.Offsets.Count == 0 ? AllOffsets : Offsets + string.Join(' ', redrive.Offsets);

    /// <summary>Whether details such as "offsets=3 7" or "offset=7" name an offset.</summary>
    public static bool NameOffset(string details, long offset) =>
        details.Split('=', ' ').Contains(offset.ToString(CultureInfo.InvariantCulture));

    /// <summary>Kafka's settings are named as its client has given them. Every reader of the topic can see those.</summary>
    public static string Of(ShapeTopic shape)
    {
        List<(string, object?)> settings = [("partitions", shape.Partitions)];
        foreach (var (name, value) in shape.Given?.Settings ?? [])
        {
            var (added, removed, _, _, _) = shape.Cleanup;
            var withoutValue = name == "cleanup.policy" ? $"remove {Words.Of(removed)} and add {Words.Of(added)}" : "default";
            settings.Add((name, value ?? withoutValue));
        }

        return AuditDetails.Of(shape is { IsNew: false, Given.ReplacesAll: true } ? [.. settings, AuditDetails.OthersAreReset] : settings);
    }

    /// <summary>A webhook's path and query can be as secret as its key.</summary>
    private static (string Name, object? Value)[] SettingsOf(string name, object? value) => value switch
    {
        Webhook hook when Uri.TryCreate(hook.Url, UriKind.Absolute, out var url) =>
            [(name, $"{url.Scheme}://{url.Authority}"), ("cloudEvents", hook.CloudEvents)],
        Webhook => [(name, "invalid")],
        GroupFilter filter => [("filter.types", filter.Types), ("filter.keyPrefix", filter.KeyPrefix), ("filter.where", filter.Where)],
        _ => [(name, value ?? "none")],
    };
}
