using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorCluster.Sagas.HttpCalls;

namespace ActorCluster.Sagas;

/// <summary>An HTTP call, as a definition has it.</summary>
/// <param name="Place">Where it stands there.</param>
/// <param name="Request">The call.</param>
/// <param name="Done">The steps whose outputs it can use.</param>
internal sealed record HttpStepCall(string Place, HttpStepRequest Request, IReadOnlyList<string> Done)
{
    /// <summary>The action that this call undoes; null where it is an action itself.</summary>
    public HttpStepRequest? Undoes { get; init; }
}

/// <summary>
/// Finds out before the first step what would fail in a later one, or go out as it was not meant: placeholders that name nothing, and
/// methods, URLs and headers that are none.
/// </summary>
internal static partial class SagaCallCheck
{
    /// <summary>Stands for a character of a placeholder where only the text around it is looked at.</summary>
    private const char Filled = '\0';

    /// <summary>Those of HTTP itself, of WebDAV, and the one with which caches are emptied.</summary>
    private static readonly string[] s_methods =
    [
        "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "QUERY", "COPY", "LINK", "LOCK", "MKCOL", "MOVE", "PROPFIND",
        "PROPPATCH", "REPORT", "SEARCH", "UNLINK", "UNLOCK", "PURGE",
    ];

    /// <summary>What is wrong with a call, with its place; null where nothing is.</summary>
    /// <param name="call">The call.</param>
    /// <param name="input">The saga's input, JSON; null where it is not known yet.</param>
    public static string? Problem(HttpStepCall call, string? input)
    {
        var request = call.Request;
        if (!s_methods.Contains(request.Method.Method, StringComparer.OrdinalIgnoreCase))
        {
            return $"{call.Place}.method: '{request.Method}' is no HTTP method; there are {string.Join(", ", s_methods)}";
        }

        if (request.Breaker is { } breaker && SagaTemplate.Placeholder().IsMatch(breaker))
        {
            return $"{call.Place}.breaker: the name of a breaker cannot have a placeholder, as '{breaker}' has";
        }

        var headers =
            request.Headers.Select(header => (Place: $"headers.{header.Key}", SagaSecrets.Placeholder().Replace(header.Value, "*")));
        foreach (var (place, text) in headers.Concat(Texts(request.Body, "body")).Prepend(("url", request.Url)))
        {
            if ((Unknown(text, place == "url") ?? Missing(text, call.Done, input)) is { } problem)
            {
                return $"{call.Place}.{place}: {problem}";
            }
        }

        return UrlProblem(request.Url, input) is { } wrong ? $"{call.Place}.url: {wrong}"
            : FieldProblem(request.Body, "body") is { } field ? $"{call.Place}.{field}"
            : request.Headers.Select(header => HeaderProblem(header.Key, header.Value, input)).FirstOrDefault(each => each is not null) is { } bad
                ? $"{call.Place}.headers.{bad}"
            : KeyOf(request) is { } key && call.Undoes is { } action && KeyOf(action) == key
                ? $"{call.Place}.headers.{HttpStepHeader.IdempotencyKey}: the action has '{key}' too, so that its service would take the "
                    + "compensation for the same call again, and not undo anything; give it another one"
            : null;
    }

    /// <summary>What is wrong with the placeholders in any other part of a step, with its place; null where nothing is.</summary>
    public static string? Problem(JsonNode? template, string place, IReadOnlyList<string> done, string? input) => Texts(template, place)
        .Select(each => (Unknown(each.Text, isUrl: false) ?? Missing(each.Text, done, input)) is { } why ? $"{each.Place}: {why}" : null)
        .FirstOrDefault(problem => problem is not null) ?? FieldProblem(template, place);

    /// <summary>The placeholders that read outputs.</summary>
    public static IEnumerable<string> OutputsIn(JsonNode? template) => Texts(template, "")
        .SelectMany(each => SagaTemplate.Placeholder().Matches(each.Text))
        .Where(match => SagaTemplate.StepOf(match) is not null).Select(match => match.Value);

    private static string? KeyOf(HttpStepRequest request) =>
        request.Headers.FirstOrDefault(header => HttpStepHeader.IsIdempotencyKey(header.Key)).Value;

    private static IEnumerable<(string Place, string Text)> Texts(JsonNode? json, string place) => json switch
    {
        JsonObject fields => fields.SelectMany(field => Texts(field.Value, $"{place}.{field.Key}")),
        JsonArray items => items.SelectMany((item, at) => Texts(item, $"{place}[{at}]")),
        JsonValue value when value.TryGetValue(out string? text) => [(place, text)],
        _ => [],
    };

    /// <summary>Names of fields are sent as they are: a placeholder in one was meant otherwise.</summary>
    private static string? FieldProblem(JsonNode? json, string place) => json switch
    {
        JsonObject fields => fields.Select(field => SagaTemplate.Placeholder().IsMatch(field.Key)
            ? $"{place}: the name of a field cannot have a placeholder, as '{field.Key}' has"
            : FieldProblem(field.Value, $"{place}.{field.Key}")).FirstOrDefault(problem => problem is not null),
        JsonArray items => items.Select((item, at) => FieldProblem(item, $"{place}[{at}]")).FirstOrDefault(problem => problem is not null),
        _ => null,
    };

    private static string? HeaderProblem(string name, string value, string? input) =>
        (HttpStepHeader.NameProblem(name) ?? HttpStepHeader.ValueProblem(SagaTemplate.FillKnownText(value, input, ""))
            ?? (HttpStepHeader.IsIdempotencyKey(name) ? SagaTemplate.IdentityProblem(value, input) : null)) is { } problem
            ? $"{name}: {problem}"
            : null;

    /// <summary>
    /// Braces mean nothing in a URL, so there all are meant as placeholders. Elsewhere those are that hold a name or a path, and those around
    /// a placeholder; JSON and code in a text have others.
    /// </summary>
    private static string? Unknown(string text, bool isUrl)
    {
        if (SagaSecrets.Placeholder().Match(text) is { Success: true } secret)
        {
            return $"{secret.Value} can stand only in the value of a header";
        }

        var rest = SagaTemplate.Placeholder().Replace(text, match => new string(Filled, match.Length));
        var unknown = (isUrl ? AnyBraces() : MeantAsPlaceholder()).Match(rest);
        if (!unknown.Success && !isUrl)
        {
            unknown = BraceTooMany().Match(WithoutPairs(rest));
        }

        return unknown.Success
            ? $"{text.Substring(unknown.Index, unknown.Length).Trim()} names nothing; there are {{saga.id}}, {{input.…}} and {{outputs.STEP.…}}, "
                + "and {brace.open} and {brace.close} for braces"
            : null;
    }

    /// <summary>The text with braces that belong together taken for other characters.</summary>
    private static string WithoutPairs(string text)
    {
        for (var before = ""; before != text;)
        {
            (before, text) = (text, Pair().Replace(text, pair => $"({pair.Groups[1].Value})"));
        }

        return text;
    }

    private static string? Missing(string text, IReadOnlyList<string> done, string? input)
    {
        foreach (Match placeholder in SagaTemplate.Placeholder().Matches(text))
        {
            if (!SagaTemplate.HasReadablePath(placeholder))
            {
                return $"{placeholder.Value} has a path that cannot be read; write it like {{input.items[0].sku}}";
            }

            if (SagaTemplate.StepOf(placeholder) is { } step)
            {
                if (!done.Contains(step))
                {
                    return $"{placeholder.Value} is not known there: step '{step}' is not done before";
                }
            }
            else if (input is not null && !SagaTemplate.HasValue(placeholder, input))
            {
                return $"there is no value for {placeholder.Value}";
            }
        }

        return null;
    }

    /// <summary>What is not known yet counts as 1, which can stand for a host, a port and anything after them.</summary>
    private static string? UrlProblem(string url, string? input)
    {
        var first = SagaTemplate.Placeholder().Match(url);
        if (first is { Success: true, Index: 0 } && (input is null || SagaTemplate.StepOf(first) is not null))
        {
            return null;
        }

        try
        {
            var filled = SagaTemplate.FillKnownUrl(url, input, "1");
            return SagaTemplate.IsHttpUrl(filled, out _) ? null : $"'{SagaText.WithoutLogin(filled)}' is not an http or https URL";
        }
        catch (SagaStepFailedException cause)
        {
            return cause.Message;
        }
    }

    [GeneratedRegex(@"\{[^{}]*\}?|\}")]
    private static partial Regex AnyBraces();

    /// <summary>
    /// <code>
    /// {{input.sku}}                      a placeholder in braces of its own
    /// { input.sku }  {outputs}  {input   one that is written wrongly, or not closed
    /// {sku}  { customer.name }           a name that means nothing, or a path into it
    /// </code>
    /// </summary>
    [GeneratedRegex(
        @"\{\s*\0+\s*\}?"
        + @"|\{\s*(?i:saga|inputs?|outputs?|brace)\s*(?:[.\[][^{}\0]*\}?|\}|$)"
        + @"|\{[A-Za-z_][\w-]*\}"
        + @"|\{\s*[A-Za-z_][\w-]*[.\[][^{}\s]*\s*\}")]
    private static partial Regex MeantAsPlaceholder();

    [GeneratedRegex(@"\0+\s*\}")]
    private static partial Regex BraceTooMany();

    [GeneratedRegex(@"\{([^{}]*)\}")]
    private static partial Regex Pair();
}
