using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics.Files;

/// <summary>Reads the input of an import: one event on each line. A line that could mean two things is refused, with its cause.</summary>
internal static partial class EventLines
{
    /// <summary>Stands for bytes that are not UTF-8, so that their line is known. JSON cannot hold this character unescaped.</summary>
    private const char NotUtf8 = '\u0001';
    private const int BufferSize = 64 << 10;
    private const int MaxShown = 40;

    private const string DoubledBackslashes =
        "its backslashes are doubled, as by PostgreSQL's COPY. Run the query with psql --tuples-only --no-align instead";

    /// <summary>Joined files have byte order marks inside, and Windows' copy ends them with Ctrl-Z.</summary>
    private static readonly char[] Padding = [' ', '\t', '\uFEFF', '\u001A'];

    private static readonly NewEvent NoDefaults = new("", "", default);

    private static readonly Encoding Utf8 =
        Encoding.GetEncoding("utf-8", EncoderFallback.ExceptionFallback, new DecoderReplacementFallback($"{NotUtf8}"));

    /// <param name="source">UTF-8, or what its byte order mark says.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="ActorClusterException">A line is no event.</exception>
    public static async IAsyncEnumerable<P.ImportedEvent> ReadAsync(Stream source, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var reader = new StreamReader(source, Utf8, detectEncodingFromByteOrderMarks: true, BufferSize, leaveOpen: true);
        for (long number = 1; await reader.ReadLineAsync(cancellation).ConfigureAwait(false) is { } line; number++)
        {
            if (line.Trim(Padding) is { Length: > 0 } text)
            {
                yield return Parse(text, number);
            }
        }
    }

    private static P.ImportedEvent Parse(string text, long number)
    {
        try
        {
            return EventOf(JsonElement.Parse(text, NodeCalls.AnyDepth), number);
        }
        catch (Exception cause) when (cause is JsonException or FormatException or InvalidOperationException)
        {
            var why = cause is JsonException syntax ? WhyNotJson(text, syntax) : cause.Message;
            throw new ActorClusterException(ErrorCodes.Invalid, $"line {number}: {why}");
        }
    }

    private static P.ImportedEvent EventOf(JsonElement json, long number)
    {
        if (json.ValueKind == JsonValueKind.String)
        {
            throw new FormatException("it is a quoted text, not an event. Leave out the header and the quotes of a CSV file");
        }

        var read = EventEnvelope.Read(json, NoDefaults, "at", "version", "pendingFor");

        // Data with doubled backslashes can still be JSON, with another meaning. A query adds this field to reveal that.
        if (EventEnvelope.TextAt(json, "backslash") is not (null or "\\"))
        {
            throw new FormatException(DoubledBackslashes);
        }

        var data = read.IsBinary ? read.Data.Memory : JsonSyntax.OneLine(read.Data.Memory);
        if (data is null)
        {
            throw new FormatException($"its data is more than {JsonSyntax.MaxDepth} levels deep");
        }

        return new()
        {
            Line = number,
            Event = EventWire.WireOf(read with { Data = data.Value, Headers = WithOriginalTime(read.Headers, json) }, copies: false),
            Traceparent = EventEnvelope.TextAt(json, "traceparent") ?? "",
            Tracestate = EventEnvelope.TextAt(json, "tracestate") ?? "",
            Version = VersionOf(json, read.Key),
            IsAfterErasure = json.Optional("afterErasure")?.ValueKind == JsonValueKind.True,
            PendingFor = { PendingIn(json) },
        };
    }

    /// <summary>Other readers than an export print the time of an earlier import as "at", and the original one as a header.</summary>
    private static Dictionary<string, string> WithOriginalTime(IReadOnlyDictionary<string, string>? given, JsonElement json)
    {
        var headers = given?.ToDictionary() ?? [];

        // This header names an offset of the source topic, which means nothing in the target.
        headers.Remove(ReturnedEvents.Header);
        var isInHeader = headers.Remove(OriginalTime.Header, out var header);
        if ((header ?? EventEnvelope.TextAt(json, "at")) is not { } text)
        {
            return headers;
        }

        if (!TimeWithZone().IsMatch(text) || !DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var time))
        {
            var source = isInHeader ? $"the header \"{OriginalTime.Header}\"" : "\"at\"";
            throw new FormatException($"{source} is '{Shown(text)}': give a time with its zone, like 2030-01-31T12:00:00Z");
        }

        headers[OriginalTime.Header] = OriginalTime.TextOf(time);
        return headers;
    }

    private static long VersionOf(JsonElement json, string key) => EventEnvelope.TextAt(json, "version") switch
    {
        null => 0,
        _ when key.Length == 0 => throw new FormatException("it has a \"version\", but no \"key\""),
        var text when long.TryParse(text, CultureInfo.InvariantCulture, out var version) && version > 0 => version,
        var text => throw new FormatException($"\"version\" is '{Shown(text)}': versions are whole numbers that count from 1"),
    };

    private static IEnumerable<string> PendingIn(JsonElement json) => json.Optional("pendingFor") switch
    {
        null => [],
        { ValueKind: JsonValueKind.Array } names when names.EnumerateArray().All(name => name.ValueKind == JsonValueKind.String) =>
            names.EnumerateArray().Select(name => name.GetString()!),
        _ => throw new FormatException("\"pendingFor\" must be an array of the names of groups"),
    };

    private static string WhyNotJson(string text, JsonException syntax) => text switch
    {
        _ when text.Contains('\0') => "it has a zero byte: the input is compressed, or UTF-16 without a byte order mark. Save it as UTF-8",
        _ when text.Contains(NotUtf8) => "it is not UTF-8, but perhaps Windows-1252 (\"ANSI\"). Save it as UTF-8",
        "{" or ['[', ..] => "the input is formatted JSON or an array, but each event needs a line of its own. jq -c writes that",
        ['"', ..] => "it is quoted, as in a CSV file. Save the lines without quotes",
        not ['{', ..] =>
            $"'{Shown(text)}' is not an event. If it is a header or footer of psql, run that with --quiet --tuples-only --no-align",
        _ when JsonSyntax.IsValid(Encoding.UTF8.GetBytes(text.Replace(@"\\", @"\", StringComparison.Ordinal))) => DoubledBackslashes,
        _ => $"it is not JSON, or is cut off, at byte {syntax.BytePositionInLine + 1}: {syntax.Message.Split(" LineNumber:")[0]}",
    };

    private static string Shown(string text) => text.Length <= MaxShown ? text : $"{string.Concat(text.EnumerateRunes().Take(MaxShown))}…";

    [GeneratedRegex(@"^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)? ?(Z|[+-]\d\d(:?\d\d)?)$", RegexOptions.ExplicitCapture)]
    private static partial Regex TimeWithZone();
}
