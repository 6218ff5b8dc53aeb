using System.Text;
using System.Text.Json.Nodes;
using ActorCluster.Core;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Sagas.Running;
using static ActorCluster.Sagas.Definitions.SagaFields;

namespace ActorCluster.Sagas.Definitions;

/// <summary>Reads one step of a definition in JSON, and notes what must be checked before a saga starts.</summary>
/// <param name="fields">The step.</param>
/// <param name="place">Where it stands.</param>
/// <param name="done">The steps whose outputs it can use.</param>
/// <param name="http">Makes its calls.</param>
internal sealed class JsonSagaStep(JsonObject fields, string place, IReadOnlyList<string> done, HttpSteps http)
{
    /// <summary>The field that makes a kind of step, and the further ones of that kind.</summary>
    private static readonly Dictionary<string, string[]> s_kinds = new()
    {
        ["action"] = ["compensation", "pivot", "maxAttempts", "backoff", "timeout"],
        ["sleep"] = [],
        ["sleepUntil"] = [],
        ["signal"] = ["timeout", "onTimeout"],
        ["event"] = ["timeout", "onTimeout"],
        ["saga"] = ["timeout"],
    };

    private readonly List<Func<string?, string?>> _checks = [];

    private string Name => Text(fields, "name", place);

    /// <exception cref="FormatException">It is no step.</exception>
    public SagaDefinition AddTo(SagaDefinition definition)
    {
        var kind = s_kinds.Keys.FirstOrDefault(fields.ContainsKey);
        if (s_kinds.Keys.LastOrDefault(fields.ContainsKey) is var other && other != kind)
        {
            throw new FormatException($"{place}: '{kind}' and '{other}' need a step each");
        }

        string[] own = kind is null ? [.. s_kinds.Keys, .. s_kinds["action"]] : [kind, .. s_kinds[kind]];
        Object(fields, place, ["name", "when", "forEach", .. own]);
        definition = kind switch
        {
            "sleep" => definition.Add(SagaStep.Waiting(Name, SagaWait.Timer) with { Duration = Duration(kind) }),
            "sleepUntil" => definition.SleepUntil(Name, Value(kind, TimeText.Parse, "a time such as 2030-01-31T12:00:00Z")),
            "signal" => definition.Add(Waiting(SagaWait.Signal) with { Subject = ("", Text(fields, kind, place), _ => "") }),
            "event" => definition.Add(Event($"{place}.event")),
            "saga" => definition.Add(Child($"{place}.saga")),
            _ => definition.Add(Action()).Retrying(Retries(fields, place, $"{place}.backoff", "timeout")),
        };
        if (fields["when"] is not { } when)
        {
            return definition with { Checks = [.. definition.Checks, .. _checks] };
        }

        // The input need not have the values of a step that may not run.
        Check(when, $"{place}.when", done);
        return definition.When(SagaCondition.Parse(when, $"{place}.when")) with
        {
            OutputsInConditions = [.. definition.OutputsInConditions, .. SagaCallCheck.OutputsIn(when)],
            Checks =
                [.. definition.Checks, .. _checks.Select(check => (Func<string?, string?>)(input => input is null ? check(null) : null))],
        };
    }

    private static bool IsWrite(JsonNode? node) => node is JsonObject call && (call.ContainsKey("keys") || call.ContainsKey("publish"));

    private static HttpStepRequest Request(JsonNode? node, string place)
    {
        var call = Object(node, place, ["method", "url", "body", "headers", "breaker"]);
        var headers = call["headers"] is { } given ? Object(given, $"{place}.headers", null) : [];
        var method = OptionalText(call, "method", place) ?? "POST";
        return new HttpStepRequest(
            method.All(char.IsAsciiLetter)
                ? HttpMethod.Parse(method)
                : throw new FormatException($"{place}.method: '{method}' is no HTTP method"),
            Text(call, "url", place),
            call["body"],
            headers.ToDictionary(header => header.Key, header => Text(headers, header.Key, $"{place}.headers")),
            OptionalText(call, "breaker", place));
    }

    private SagaStep Action()
    {
        var (action, write) = Call("action", done, null);
        var (compensation, undoWrite) = fields["compensation"] is null ? default : Call("compensation", [.. done, Name], action);
        var undo = compensation is not null ? http.CompensationOf(compensation) : undoWrite is null ? null : SagaStep.NoCall;
        return new SagaStep(Name, action is null ? SagaStep.NoCall : http.ActionOf(action), undo)
        {
            Write = write,
            UndoWrite = undoWrite,
            IsPivot = fields["pivot"] is not null && Flag(fields, "pivot", place),
        };
    }

    private (HttpStepRequest? Request, SagaWrite? Write) Call(string name, IReadOnlyList<string> known, HttpStepRequest? undoes)
    {
        var (node, at) = (fields[name], $"{place}.{name}");
        if (IsWrite(node))
        {
            Check(node, at, known);
            var write = new SagaWrite(node!, at);
            _checks.Add(input => write.ProblemWith(input) is { } problem ? $"{at}: {problem}" : null);
            return (null, write);
        }

        var call = new HttpStepCall(at, Request(node, at), known) { Undoes = undoes };
        _checks.Add(input => SagaCallCheck.Problem(call, input) ?? http.Secrets.Problem(call, input));
        return (call.Request, null);
    }

    private SagaStep Waiting(SagaWait wait) => SagaStep.Waiting(Name, wait) with
    {
        Duration = fields["timeout"] is null ? null : Duration("timeout"),
        ContinuesOnTimeout = OptionalText(fields, "onTimeout", place) switch
        {
            not null when fields["timeout"] is null => throw new FormatException($"{place}: 'onTimeout' needs a 'timeout'"),
            null or "fail" => false,
            "continue" => true,
            _ => throw new FormatException($"{place}: 'onTimeout' must be fail or continue"),
        },
    };

    private SagaStep Event(string at)
    {
        var wanted = Object(fields["event"], at, ["topic", "type", "key"]);
        var (type, key) = (Text(wanted, "type", at), OptionalText(wanted, "key", at) ?? "{saga.id}");
        if (SagaTemplate.Placeholder().IsMatch(type))
        {
            throw new FormatException($"{at}.type: the type of an event cannot have a placeholder, as '{type}' has");
        }

        if (SagaTemplate.UsesOutputs(key))
        {
            throw new FormatException($"{at}.key: a saga listens from its start, when there are no outputs; use {{saga.id}} or the input");
        }

        Check(key, $"{at}.key", []);
        var topic = Text(wanted, "topic", at);
        return Waiting(SagaWait.Event) with { Subject = (topic, type, context => SagaTemplate.FillIdentity(key, context)) };
    }

    private SagaStep Child(string at)
    {
        var child = Object(fields["saga"], at, ["definition", "input"]);
        var input = child["input"] ?? "{input}";
        Check(input, $"{at}.input", done);
        var inline = child["definition"] is JsonObject json ? Inline(json, input, $"{at}.definition") : null;
        var name = inline?.Name ?? Text(child, "definition", at);
        return Waiting(SagaWait.Child) with { Child = (name, inline, context => ChildInput(input, context)) };
    }

    private static string ChildInput(JsonNode template, SagaStepContext context)
    {
        LostOutputs.RequireNoneIn(template, context, "its child");
        return JsonText.Of(SagaTemplate.FillJson(template, context));
    }

    /// <returns>Null if it is not known before the parent's first step.</returns>
    private static string? KnownChildInput(JsonNode template, string? input) =>
        input is null || SagaTemplate.UsesOutputs(template.ToJsonString())
            ? null
            : ChildInput(template, new SagaStepContext("1", "", 1, "", input, new Dictionary<string, string>()));

    private SagaDefinition Inline(JsonObject json, JsonNode childInput, string at)
    {
        try
        {
            var inline = JsonSagaDefinition.ParseRunning(Encoding.UTF8.GetBytes(json.ToJsonString()), http);
            _checks.Add(input => inline.ProblemWith(KnownChildInput(childInput, input)) is { } problem ? $"{at}: {problem}" : null);
            return inline;
        }
        catch (FormatException cause)
        {
            throw new FormatException($"{at}: {cause.Message}", cause);
        }
    }

    private Func<SagaStepContext, TimeSpan> Duration(string name) =>
        Value(name, DurationText.ParseWithTimeSpans, "a duration such as 30s, 1h30m or 7d");

    /// <summary>A field whose text may come from placeholders. It is checked as early as its value is known.</summary>
    private Func<SagaStepContext, T> Value<T>(string name, Func<string, T?> parse, string what)
        where T : struct
    {
        if (fields[name] is JsonValue number && number.TryGetValue(out double _))
        {
            throw new FormatException(Problem(number.ToJsonString()));
        }

        var template = Text(fields, name, place);
        Check(template, $"{place}.{name}", done);
        _checks.Add(input =>
        {
            var isKnown = input is null ? !SagaTemplate.Placeholder().IsMatch(template) : !SagaTemplate.UsesOutputs(template);
            return isKnown && SagaTemplate.FillKnownText(template, input, "") is var text && parse(text) is null ? Problem(text) : null;
        });
        return context =>
        {
            var text = SagaTemplate.FillText(template, context);
            return parse(text) ?? throw new SagaStepFailedException(Problem(text));
        };

        string Problem(string text) => $"{place}.{name}: '{text}' is not {what}";
    }

    private void Check(JsonNode? template, string at, IReadOnlyList<string> known) =>
        _checks.Add(input => SagaCallCheck.Problem(template, at, known, input));
}
