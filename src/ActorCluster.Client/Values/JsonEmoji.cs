using System.Text;
using System.Text.RegularExpressions;

namespace ActorCluster.Client.Values;

/// <summary>Even .NET's relaxed JSON encoder escapes every character above U+FFFF, so an emoji takes twelve bytes, not four.</summary>
internal static partial class JsonEmoji
{
    /// <summary>Replaces the escaped surrogate pairs in JSON that .NET has written with their characters.</summary>
    public static string Unescape(string json) =>
        EscapedPairs().Replace(json, match => match.Length == 2 ? match.Value : Regex.Unescape(match.Value));

    /// <inheritdoc cref="Unescape(string)"/>
    public static byte[] Unescape(byte[] json) =>
        json.AsSpan().IndexOf(@"\uD"u8) < 0 ? json : Encoding.UTF8.GetBytes(Unescape(Encoding.UTF8.GetString(json)));

    /// <summary>An escaped backslash matches too, so that the text behind it is not taken for an escape.</summary>
    [GeneratedRegex(@"\\\\|\\uD[89AB]..\\uD[C-F]..")]
    private static partial Regex EscapedPairs();
}
