using System.Text;
using System.Text.Unicode;
using ActorCluster.Core.Workflows;

namespace ActorCluster.Timelines;

/// <summary>The beginnings of users' values, which keep a timeline small.</summary>
internal static class Excerpts
{
    private const int MaxLength = 500;

    public static string Of(string text) => PlainText.Cut(text, MaxLength);

    /// <summary>Bytes that are not UTF-8 are shown in hexadecimal.</summary>
    public static string Of(ReadOnlyMemory<byte> bytes)
    {
        var beginning = bytes.Span[..Math.Min(bytes.Length, 4 * MaxLength)];
        return Of(Utf8.IsValid(bytes.Span) ? Encoding.UTF8.GetString(beginning) : $"0x{Convert.ToHexStringLower(beginning)}");
    }

    public static string? Of(WorkflowFailure? failure) => failure is null ? null : Of($"{failure.Type}: {failure.Message}");

    /// <summary>For example "Paid, key 1050"; null for an event with neither.</summary>
    public static string? OfEvent(string type, string key) => Join(Of(type), key == "" ? null : $"key {Of(key)}");

    /// <summary>Joins the parts that are not empty; null if there are none.</summary>
    public static string? Join(params string?[] parts) =>
        string.Join(", ", parts.Where(part => !string.IsNullOrEmpty(part))) is { Length: > 0 } joined ? joined : null;
}
