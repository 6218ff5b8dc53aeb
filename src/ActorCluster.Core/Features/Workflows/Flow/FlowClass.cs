using System.Globalization;
using System.Text.Json;
using ActorCluster.Core.Records;
using ActorCluster.Core.Workflows.Reading;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>The key and the priority of an instance or an activity.</summary>
/// <param name="Key">Whose work it is, such as a customer's ID; empty for none.</param>
/// <param name="Priority">Higher ones go first.</param>
internal readonly record struct FlowClass(string Key, int Priority)
{
    public const int MaxPriority = 100;

    /// <summary>As <see cref="LimitSettings.KeyFrom"/>: the input itself is the key.</summary>
    private const string WholeInput = "$";

    public static FlowClass Default => new("", 0);

    public static Rejection InvalidPriority { get; } =
        new(RejectionReason.Invalid, $"a priority must be a whole number from -{MaxPriority} to {MaxPriority}");

    public static Rejection? CheckTags(IReadOnlyDictionary<string, string>? tags)
    {
        if (tags?.GetValueOrDefault(WorkflowTags.Priority) is { } priority && ParsePriority(priority) is null)
        {
            return InvalidPriority;
        }

        return tags?.GetValueOrDefault(WorkflowTags.Key) is { } key ? WorkflowNames.CheckName("key", key) : null;
    }

    /// <summary>Each value comes from the tag of the start or call, or else from its limit, or else from the calling instance.</summary>
    public static FlowClass Of(WorkflowEvent call, FlowLimit? limit, FlowClass inherited)
    {
        var settings = limit?.Effective;
        var key = call.Tags?.GetValueOrDefault(WorkflowTags.Key) ?? KeyIn(call, settings?.KeyFrom) ?? inherited.Key;
        var priority = ParsePriority(call.Tags?.GetValueOrDefault(WorkflowTags.Priority)) ?? settings?.Priority ?? inherited.Priority;
        return new(WaitText.Cut(key, WorkflowNames.MaxLength), priority);
    }

    public static FlowClass Read(ref CompactReader reader) => new(reader.Text(), (sbyte)reader.Octet());

    public void Write(RecordWriter writer)
    {
        writer.Text(Key);
        writer.Octet((byte)Priority);
    }

    private static int? ParsePriority(string? text) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var priority)
        && priority is >= -MaxPriority and <= MaxPriority
            ? priority
            : null;

    /// <summary>Null unless the input has a string or a number at the path.</summary>
    private static string? KeyIn(WorkflowEvent call, string? path)
    {
        if (string.IsNullOrEmpty(path) || string.IsNullOrEmpty(call.Data))
        {
            return null;
        }

        try
        {
            // The .NET SDK puts an activity's input into an array.
            var json = JsonElement.Parse(call.Data);
            json = json.ValueKind == JsonValueKind.Array && json.GetArrayLength() == 1 ? json[0] : json;
            json = path == WholeInput ? json : path.Split('.').Aggregate(json, MemberOf);
            return json.ValueKind is JsonValueKind.String or JsonValueKind.Number ? json.ToString() : null;
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            return null; // Workers choose the format of inputs, and may encrypt them.
        }
    }

    private static JsonElement MemberOf(JsonElement json, string name) => json.ValueKind == JsonValueKind.Object
        ? json.EnumerateObject().FirstOrDefault(member => member.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Value
        : default;
}
