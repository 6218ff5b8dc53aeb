using System.Text.Json;
using System.Text.Unicode;

namespace ActorCluster.Client.Values;

/// <summary>Checks JSON that is passed on unchanged, in the same way in a client and in a node.</summary>
internal static class JsonSyntax
{
    public const int MaxDepth = 1000;

    /// <summary>The JSON without white space between its tokens; null if the bytes are not JSON in UTF-8.</summary>
    public static ReadOnlyMemory<byte>? OneLine(ReadOnlyMemory<byte> json)
    {
        if (!Utf8.IsValid(json.Span) || !IsValid(json.Span))
        {
            return null;
        }

        return json.Span.ContainsAny(" \t\r\n"u8) ? WithoutWhiteSpace(json.Span) : json;
    }

    public static bool IsValid(ReadOnlySpan<byte> json, int maxDepth = MaxDepth) => ProblemOf(json, maxDepth) is null;

    public static string? ProblemOf(ReadOnlySpan<byte> json, int maxDepth = MaxDepth)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = maxDepth });
        try
        {
            while (reader.Read())
            {
            }

            return null;
        }
        catch (JsonException cause)
        {
            return cause.Message;
        }
    }

    private static byte[] WithoutWhiteSpace(ReadOnlySpan<byte> json)
    {
        var kept = new byte[json.Length];
        var length = 0;
        var isInString = false;
        for (var i = 0; i < json.Length; i++)
        {
            var octet = json[i];
            if (!isInString && octet is (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n')
            {
                continue;
            }

            kept[length++] = octet;
            if (octet == '"')
            {
                isInString = !isInString;
            }
            else if (isInString && octet == '\\')
            {
                kept[length++] = json[++i];
            }
        }

        return kept[..length];
    }
}
