using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorCluster.Core.Events;
using ActorCluster.Core.Records;
using OriginalTime = ActorCluster.Client.Topics.OriginalTime;

namespace ActorCluster.ReadModels;

/// <summary>Where a value stands in an event: in its JSON, in an element of a list, or beside the data.</summary>
/// <param name="text">A path that the settings have found well-formed.</param>
internal sealed class EventPath(string text)
{
    private readonly JsonPath _path = JsonPath.Parse(text.IndexOfAny(['.', '[']) is > 0 and var steps ? text[steps..] : "");

    /// <summary>Whether it is the same for all elements of an event's list.</summary>
    public bool IsOfEvent { get; } = text is ['$', ..] or "@data";

    /// <summary>A long, a string or a <see cref="JsonElement"/>; null if the event has nothing there.</summary>
    /// <exception cref="UnfitValueException">The event's data cannot be read.</exception>
    public object? Find(ParsedEvent view, bool wantsText = false) => text switch
    {
        ['$', ..] => _path.Find(view.Json),
        "" => 1L,
        "@offset" => view.Event.Offset.Value,
        "@at" when view.Event.AtUnixMs == 0 => null,
        "@at" => wantsText ? TimeText(view.OriginalUnixMs) : view.OriginalUnixMs,
        "@type" => view.Event.Type,
        "@key" => view.Event.Key,
        "@data" => Encoding.UTF8.GetString(view.Text.Span),
        "@index" => view.Index,
        _ when IsOfHeader(text) => view.Event.Headers.GetValueOrDefault(_path.OnlyName!),
        _ => _path.Find(view.Item),
    };

    public static bool IsOfHeader(string path) => path.StartsWith("@headers", StringComparison.Ordinal);

    public static string TimeText(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString("O", CultureInfo.InvariantCulture);

    public override string ToString() => text;
}

/// <summary>An event whose JSON is parsed when a path first needs it.</summary>
internal sealed class ParsedEvent(Event source) : IDisposable
{
    private static readonly JsonDocumentOptions AnyDepth = new() { MaxDepth = JsonText.MaxDepth };

    private JsonDocument? _json;

    public Event Event => source;

    public long OriginalUnixMs => OriginalTime.In(source.Headers)?.ToUnixTimeMilliseconds() ?? source.AtUnixMs;

    public JsonElement Item { get; set; }

    public long Index { get; set; }

    /// <summary>By column, the values that all rows of the event share.</summary>
    public object?[]? SharedValues { get; set; }

    public ReadOnlyMemory<byte> Text =>
        Utf8.IsValid(source.Data.Span) ? WithoutMark(source.Data) : throw new UnfitValueException("its data is not UTF-8");

    public JsonElement Json => (_json ??= Parse(Text)).RootElement;

    /// <summary>A value that came from a file may begin with a byte order mark.</summary>
    public static ReadOnlyMemory<byte> WithoutMark(ReadOnlyMemory<byte> data) => data.Span.StartsWith("\uFEFF"u8) ? data[3..] : data;

    public void Dispose() => _json?.Dispose();

    private static JsonDocument Parse(ReadOnlyMemory<byte> text)
    {
        try
        {
            return JsonDocument.Parse(JsonText.EscapeHalves(text), AnyDepth);
        }
        catch (JsonException malformed)
        {
            throw new UnfitValueException(
                $"its data is not JSON: {JsonText.ProblemIn(text.Span, JsonText.MaxDepth) ?? JsonText.ProblemOf(malformed)}");
        }
    }
}
