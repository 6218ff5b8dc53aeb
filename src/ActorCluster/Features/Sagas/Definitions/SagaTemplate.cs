using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorCluster.Core.Records;

namespace ActorCluster.Sagas;

/// <summary>
/// Fills <c>{input.path}</c>, <c>{outputs.step.path}</c> and <c>{saga.id}</c> in the texts of a JSON definition. A text that is one
/// placeholder and nothing else becomes the JSON value itself; inside a longer text a value stands as text. <c>{brace.open}</c> and
/// <c>{brace.close}</c> are braces. All others stand for themselves; <see cref="SagaCallCheck"/> refuses those that look like a placeholder.
/// </summary>
internal static partial class SagaTemplate
{
    private const string OpenBrace = "brace.open";
    private const string CloseBrace = "brace.close";

    /// <summary>Fills a URL: values are escaped, except one with which the URL begins.</summary>
    /// <exception cref="SagaStepFailedException">A value is missing, or changes the path of the URL.</exception>
    public static string FillUrl(string url, SagaStepContext context) => FillUrl(url, match => Value(match, context));

    /// <summary>Fills a text.</summary>
    /// <exception cref="SagaStepFailedException">A value is missing.</exception>
    public static string FillText(string text, SagaStepContext context) =>
        Placeholder().Replace(text, match => Text(Value(match, context)));

    /// <summary>Fills the name of a key.</summary>
    /// <exception cref="SagaStepFailedException">A value is missing or null.</exception>
    public static string FillKey(string key, SagaStepContext context) =>
        Placeholder().Replace(key, match => Name(match, Value(match, context)));

    /// <summary>Fills a text that tells sagas apart. With "pay-null", a service would take the payments of several for one.</summary>
    /// <exception cref="SagaStepFailedException">A value is missing, or all are null or empty.</exception>
    public static string FillIdentity(string text, SagaStepContext context) =>
        IdentityProblem(text, match => Value(match, context)) is { } problem
            ? throw SagaStepFailedException.Uncallable(problem)
            : FillText(text, context);

    /// <summary>Why <see cref="FillIdentity"/> must fail with an input that has all its values; null if it need not.</summary>
    public static string? IdentityProblem(string text, string? input) => IdentityProblem(text, match => Known(match, input, "1"));

    /// <summary>Fills a text: each value is escaped for its position, except one that is the whole text.</summary>
    /// <exception cref="SagaStepFailedException">A value is missing.</exception>
    public static string FillEscaped(string text, SagaStepContext context, Func<string, int, string> escape) => Placeholder().Replace(
        text, match => match.Length == text.Length ? Text(Value(match, context)) : escape(Text(Value(match, context)), match.Index));

    /// <summary>Fills all texts in a JSON value.</summary>
    /// <exception cref="SagaStepFailedException">A value is missing.</exception>
    public static JsonNode? FillJson(JsonNode? template, SagaStepContext context)
    {
        switch (template)
        {
            case JsonObject fields:
                return new JsonObject(fields.Select(field => KeyValuePair.Create(field.Key, FillJson(field.Value, context))));
            case JsonArray items:
                return new JsonArray([.. items.Select(item => FillJson(item, context))]);
            case JsonValue value when value.GetValueKind() == JsonValueKind.String:
                var text = value.GetValue<string>();
                var match = Placeholder().Match(text);
                return match.Success && match.Length == text.Length ? Node(Value(match, context)) : FillText(text, context);
            default:
                return template?.DeepClone();
        }
    }

    /// <summary>Whether a text without placeholders can be called.</summary>
    public static bool IsHttpUrl(string text, [NotNullWhen(true)] out Uri? url) =>
        Uri.TryCreate(text, UriKind.Absolute, out url) && (url.Scheme == Uri.UriSchemeHttp || url.Scheme == Uri.UriSchemeHttps);

    /// <summary>What can be filled: the first group is the name.</summary>
    [GeneratedRegex(@"\{(saga\.id|brace\.open|brace\.close|input(?:[.\[][^{}]*)?|outputs\.[^{}]+)\}")]
    public static partial Regex Placeholder();

    /// <summary>Whether a placeholder's way into its value can be read: <c>.name</c> and <c>[0]</c>, with nothing around them.</summary>
    public static bool HasReadablePath(Match placeholder) => Path().IsMatch(placeholder.Groups[1].Value);

    /// <summary>Whether an input has a value for a placeholder that takes no step's output.</summary>
    public static bool HasValue(Match placeholder, string input)
    {
        using var document = JsonDocument.Parse(input);
        var name = placeholder.Groups[1].Value;
        return !IsInput(name) || JsonPath.Parse(name["input".Length..]).Find(document.RootElement) is not null;
    }

    /// <summary>Fills a URL with what an input has; the rest with a text that stands for what is not known yet.</summary>
    /// <exception cref="SagaStepFailedException">A value changes the path of the URL.</exception>
    public static string FillKnownUrl(string url, string? input, string unknown) => FillUrl(url, match => Known(match, input, unknown));

    /// <summary>Fills a text with what an input has; the rest with a text that stands for what is not known yet.</summary>
    public static string FillKnownText(string text, string? input, string unknown) =>
        Placeholder().Replace(text, match => Text(Known(match, input, unknown)));

    /// <summary>Why the name of a key cannot be filled from an input that has all its values; null if it can.</summary>
    public static string? KeyProblem(string key, string? input) =>
        Placeholder().Matches(key).FirstOrDefault(match => Known(match, input, "").ValueKind == JsonValueKind.Null) is { } found
            ? NamesNothing(found)
            : FillKnownText(key, input, "1").Length == 0 ? $"the key '{key}' is empty" : null;

    /// <summary>The name of the step whose output a placeholder takes; null where it takes none.</summary>
    public static string? StepOf(Match placeholder)
    {
        var name = placeholder.Groups[1].Value;
        return name.StartsWith("outputs.", StringComparison.Ordinal) ? name["outputs.".Length..].Split('.', '[')[0] : null;
    }

    public static bool UsesOutputs(string text) => Placeholder().Matches(text).Any(match => StepOf(match) is not null);

    private static string FillUrl(string url, Func<Match, JsonElement> valueOf)
    {
        var endOfPath = url.IndexOfAny(['?', '#']) is >= 0 and var at ? at : url.Length;
        var filled = Placeholder().Replace(url, match => match.Index == 0 ? TextOf(match) : Uri.EscapeDataString(TextOf(match)));

        // No escape keeps these from being taken for the folder above.
        if (HasDotSegment(filled) && !HasDotSegment(url))
            throw OtherPath("a value of '.' or '..'");

        // DELETE /payments/ may mean all of them.
        var withValues = Placeholder().Replace(url, match => match.Index == 0 ? TextOf(match) : "1");
        return EmptySegments(filled) > EmptySegments(withValues) ? throw OtherPath("an empty value") : filled;

        SagaStepFailedException OtherPath(string cause) =>
            SagaStepFailedException.Uncallable($"'{SagaText.WithoutLogin(filled)}' has {cause}, which would make it another path");

        string TextOf(Match match) => match.Index < endOfPath ? Name(match, valueOf(match)) : Text(valueOf(match));
    }

    /// <summary>A value that names something. DELETE /payments/null would be answered as if a payment had been undone.</summary>
    private static string Name(Match match, JsonElement value) => value.ValueKind == JsonValueKind.Null
        ? throw SagaStepFailedException.Uncallable(NamesNothing(match))
        : Text(value);

    private static string? IdentityProblem(string text, Func<Match, JsonElement> valueOf) =>
        Placeholder().Matches(text) is [var first, ..] all && all.All(match => valueOf(match).GetRawText() is "null" or "\"\"")
            ? $"{first.Value} is null or empty, so other sagas could have the same key"
            : null;

    private static string NamesNothing(Match match) => $"{match.Value} is null, which names nothing";

    private static bool HasDotSegment(string url) => Segments(url).Any(segment => segment is "." or "..");

    private static int EmptySegments(string url) => Segments(url).Count(segment => segment.Length == 0);

    private static string[] Segments(string url) => url.Split('?', '#')[0].Split('/');

    private static JsonElement Known(Match match, string? input, string unknown)
    {
        var name = match.Groups[1].Value;
        if (IsInput(name) ? input is null : !IsBrace(name))
            return JsonSerializer.SerializeToElement(unknown);
        return Value(match, new SagaStepContext(unknown, "", 1, "", input ?? "", new Dictionary<string, string>()));
    }

    private static bool IsInput(string name) => name.StartsWith("input", StringComparison.Ordinal);

    private static bool IsBrace(string name) => name is OpenBrace or CloseBrace;

    private static JsonElement Value(Match match, SagaStepContext context)
    {
        var name = match.Groups[1].Value;
        if (name == "saga.id")
            return JsonSerializer.SerializeToElement(context.SagaId);
        if (IsBrace(name))
            return JsonSerializer.SerializeToElement(name == OpenBrace ? "{" : "}");
        if (IsInput(name))
            return Find(context.Input, name["input".Length..], name);
        var step = StepOf(match)!;
        var output = context.Outputs.GetValueOrDefault(step)
            ?? throw SagaStepFailedException.Uncallable($"there is no value for {{{name}}}: no output of step '{step}' is known");
        return Find(output, name[("outputs.".Length + step.Length)..], name);
    }

    private static JsonElement Find(string json, string path, string name)
    {
        using var document = JsonDocument.Parse(json.Length == 0 ? "null" : json);
        var found = JsonPath.Parse(path).Find(document.RootElement);
        var why = document.RootElement.ValueKind == JsonValueKind.String && !IsInput(name) ? ": the output is a text, or was cut" : "";
        return found?.Clone() ?? throw SagaStepFailedException.Uncallable($"there is no value for {{{name}}}{why}");
    }

    private static string Text(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText();

    private static JsonNode? Node(JsonElement value) => JsonNode.Parse(value.GetRawText());

    [GeneratedRegex(@"^[^.\[]+(?:\.[^\s.\[\]](?:[^.\[\]]*[^\s.\[\]])?|\[[0-9]+\])*$")]
    private static partial Regex Path();
}
