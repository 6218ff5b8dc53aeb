using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Client.Values;

namespace ActorCluster;

/// <summary>
/// Handles JSON that is passed through unchanged. If text was cut inside an emoji, JavaScript writes a lone surrogate, such as
/// <c>"\ud83d"</c>. That is valid JSON, but .NET cannot read or write it as a string.
/// </summary>
internal static class JsonText
{
    /// <summary>The maximum nesting depth of JSON that is passed through. Readers allow this depth plus a few enclosing levels.</summary>
    public const int MaxDepth = JsonSyntax.MaxDepth;

    private static readonly string[] s_messageSuffixes = [" Path: ", " LineNumber: ", " Change the reader options."];

    private static readonly JsonSerializerOptions Compact =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = MaxDepth };

    /// <summary>
    /// Returns the JSON on one line: removes the white space between tokens and changes nothing else. Returns null if the bytes are not
    /// valid JSON in UTF-8.
    /// </summary>
    public static ReadOnlyMemory<byte>? OneLine(ReadOnlyMemory<byte> json) => JsonSyntax.OneLine(json);

    /// <summary>Describes a JSON syntax error and its location. Lines and bytes count from 1.</summary>
    /// <param name="cause">The exception that a JSON reader threw.</param>
    public static string ProblemOf(JsonException cause)
    {
        // A message from .NET has the problem first, then hints for programmers, then the location. Keep only the problem.
        var text = cause.Message;
        foreach (var suffix in s_messageSuffixes)
        {
            var at = text.IndexOf(suffix, StringComparison.Ordinal);
            text = at < 0 ? text : text[..at];
        }

        return text.StartsWith("The input does not contain any JSON tokens", StringComparison.Ordinal) ? "it is empty"
            : cause.LineNumber is { } line && cause.BytePositionInLine is { } position
                ? $"{text.TrimEnd('.')} (line {line + 1}, byte {position + 1})"
            : text;
    }

    /// <summary>
    /// Explains in plain words why a text is not valid JSON, and gives the line, the position in the line and the field. Returns null if
    /// the text is valid.
    /// </summary>
    /// <param name="json">The text in UTF-8.</param>
    /// <param name="maxDepth">The maximum nesting depth.</param>
    public static string? ProblemIn(ReadOnlySpan<byte> json, int maxDepth = 64) => JsonProblem.Of(json, maxDepth);

    /// <summary>JSON for the log. .NET's default writes each letter outside ASCII as six bytes, and an emoji as twelve.</summary>
    internal static string Of(JsonNode? json) => JsonEmoji.Unescape(json?.ToJsonString(Compact) ?? "null");

    /// <inheritdoc cref="JsonSurrogates.EscapeHalves"/>
    internal static ReadOnlyMemory<byte> EscapeHalves(ReadOnlyMemory<byte> json) => JsonSurrogates.EscapeHalves(json);

    internal static bool IsJson(ReadOnlySpan<byte> json, int maxDepth = MaxDepth) => JsonSyntax.IsValid(json, maxDepth);
}
