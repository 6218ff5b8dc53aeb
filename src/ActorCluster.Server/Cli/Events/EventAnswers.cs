using System.Text.Json;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Events;

/// <summary>How the commands for topics and groups print their responses.</summary>
internal static class EventAnswers
{
    public static void PrintConfigured(JsonElement answer) => PrintChanged(answer, "it exists; its options were replaced");

    public static void PrintUpdated(JsonElement answer) => PrintChanged(answer, "updated");

    private static void PrintChanged(JsonElement answer, string ifExisting)
    {
        Stdio.Out.WriteLine(answer.GetProperty("created").GetBoolean() ? "created" : ifExisting);
        if (answer.TryGetProperty("warnings", out var warnings))
        {
            Stdio.Error.WriteLine($"warning: {string.Join("; ", warnings.EnumerateArray().Select(TextOf))}");
        }
    }

    /// <summary>A row for each object; of a list its length.</summary>
    public static void PrintTable(JsonElement rows, params string[] fields) =>
        Tables.Print(fields, rows.EnumerateArray(), row => fields.Select(field => row.GetProperty(field))
            .Select(cell => cell.ValueKind == JsonValueKind.Array ? $"{cell.GetArrayLength()}" : TextOf(cell)));

    /// <summary>A line for each of these fields that is there, and for each option.</summary>
    public static void PrintFields(JsonElement json, params string[] fields)
    {
        var given = fields.Where(field => json.TryGetProperty(field, out _)).Select(field => (field, json.GetProperty(field)));
        var options = json.GetProperty("options").EnumerateObject().Select(option => (option.Name, option.Value));
        foreach (var (name, value) in json.TryGetProperty("kafka", out _) ? given : given.Concat(options))
        {
            Stdio.Out.WriteLine($"{name,-18} {TextOf(value)}");
        }
    }

    private static string TextOf(JsonElement json) =>
        PlainText.OneLine(
            json.ValueKind switch { JsonValueKind.String => json.GetString()!, JsonValueKind.Null => "-", _ => json.GetRawText() });
}
