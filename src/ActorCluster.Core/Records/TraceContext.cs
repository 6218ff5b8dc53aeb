using System.Diagnostics;

namespace ActorCluster.Core;

/// <summary>A position in a distributed trace, as given by the W3C Trace Context headers.</summary>
internal sealed record TraceContext
{
    /// <summary>The maximum length of <c>tracestate</c>, in characters. A longer value is dropped.</summary>
    public const int MaxStateLength = 512;

    private const int ParentLength = 55;

    private TraceContext(string parent, string state) => (Parent, State) = (parent, state);

    /// <summary>The header <c>traceparent</c>, in version 00.</summary>
    public string Parent { get; }

    /// <summary>The header <c>tracestate</c>; empty if there is none.</summary>
    public string State { get; }

    /// <summary>Reads both headers.</summary>
    /// <returns>
    /// Null if <paramref name="traceparent"/> is missing or malformed. A malformed <paramref name="tracestate"/> is only dropped.
    /// </returns>
    public static TraceContext? Parse(string? traceparent, string? tracestate) =>
        traceparent is not null && IsParent(traceparent)
            ? new TraceContext(Version00(traceparent), IsState(tracestate) ? tracestate! : "")
            : null;

    /// <summary>Converts this context for use with <see cref="ActivitySource"/>.</summary>
    public ActivityContext ToActivityContext() =>
        ActivityContext.TryParse(Parent, State.Length == 0 ? null : State, isRemote: true, out var context) ? context : default;

    /// <summary>
    /// Whether the text is a valid <c>traceparent</c>. Versions after 00 may append fields:
    /// <code>
    /// 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01
    /// cc-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-what later versions add
    /// </code>
    /// </summary>
    private static bool IsParent(string text) =>
        text.Length >= ParentLength
        && IsHex(text.AsSpan(0, 2)) && !text.StartsWith("ff", StringComparison.Ordinal)
        && text[2] == '-' && IsId(text.AsSpan(3, 32))
        && text[35] == '-' && IsId(text.AsSpan(36, 16))
        && text[52] == '-' && IsHex(text.AsSpan(53, 2))
        && (text.Length == ParentLength || (text[ParentLength] == '-' && !text.StartsWith("00", StringComparison.Ordinal)));

    private static bool IsId(ReadOnlySpan<char> text) => IsHex(text) && text.ContainsAnyExcept('0');

    private static bool IsHex(ReadOnlySpan<char> text) => !text.ContainsAnyExcept("0123456789abcdef");

    private static bool IsState(string? text) => text is { Length: <= MaxStateLength } && !text.AsSpan().ContainsAnyExceptInRange(' ', '~');

    /// <summary>Converts a <c>traceparent</c> to version 00. Of a later version's flags, only "sampled" is known and kept.</summary>
    private static string Version00(string parent)
    {
        if (parent.StartsWith("00", StringComparison.Ordinal))
        {
            return parent;
        }

        var isSampled = Convert.ToByte(parent.Substring(53, 2), 16) % 2 == 1;
        return $"00{parent.AsSpan(2, 51)}{(isSampled ? "01" : "00")}";
    }
}
