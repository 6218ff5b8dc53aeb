using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Sagas.Definitions;
using ActorCluster.Sagas.HttpCalls;
using static ActorCluster.Sagas.Definitions.SagaFields;

namespace ActorCluster.Sagas;

/// <summary>
/// Reads a saga definition from JSON:
/// <code>
/// { "name": "order", "topic": "orders", "maxAttempts": 5, "backoff": { "min": "200ms", "max": "10s" }, "stepTimeout": "5s",
///   "steps": [ { "name": "reserve",
///                "action":       { "method": "POST", "url": "http://stock/reservations/{saga.id}", "body": { "sku": "{input.sku}" },
///                                  "headers": { "X-Customer": "{input.customer}" }, "breaker": "stock" },
///                "compensation": { "method": "DELETE", "url": "http://stock/reservations/{saga.id}", "breaker": "stock" } } ] }
/// </code>
/// Only name, steps, a step's name and action, and a call's url are needed. <see cref="JsonSagaStep"/> reads the steps.
/// </summary>
internal static class JsonSagaDefinition
{
    /// <summary>Where the schema is by which editors complete a definition: nothing that a saga needs.</summary>
    private const string Schema = "$schema";

    private const int MaxUnrolled = 32;

    private static readonly string[] TopFields =
        ["name", "topic", "maxAttempts", "backoff", "stepTimeout", "steps", "version", "limits", "runAs"];

    /// <summary>Reads a definition.</summary>
    /// <param name="json">The text; kept.</param>
    /// <param name="http">Makes its calls.</param>
    /// <exception cref="FormatException">It is no definition; the message says where and why.</exception>
    public static SagaDefinition Parse(ReadOnlyMemory<byte> json, HttpSteps http)
    {
        var definition = ParseRunning(WithoutSchema(json), http);
        try
        {
            return definition.ProblemWith(input: null) is { } problem ? throw new FormatException(problem) : definition;
        }
        catch (ArgumentException cause)
        {
            // An object has a field twice, which shows when it is looked into.
            throw new FormatException(cause.Message, cause);
        }
    }

    /// <summary>Reads the definition of a saga that has begun: what it calls is not checked any more.</summary>
    /// <param name="json">The text; kept.</param>
    /// <param name="http">Makes its calls.</param>
    /// <param name="counts">The lengths of the lists of its loops; null before an input is known.</param>
    /// <exception cref="FormatException">It is no definition; the message says where and why.</exception>
    public static SagaDefinition ParseRunning(ReadOnlyMemory<byte> json, HttpSteps http, int[]? counts = null)
    {
        try
        {
            var root = Object(JsonNode.Parse(SagaText.Mend(json).Span), "the definition", TopFields);
            var definition = SagaDefinition.Named(Text(root, "name", "the definition")) with { Json = json };
            if (root["runAs"] is not null)
            {
                definition = definition.RunningAs(Text(root, "runAs", "the definition"));
            }

            if (root["topic"] is not null)
                definition = definition.PublishingTo(Text(root, "topic", "the definition"));
            definition = WithRetries(definition, Retries(root, "the definition", "backoff", "stepTimeout"))
                .WithVersion(Count(root, "version", "the definition") ?? 1);
            if (root["limits"] is { } limits)
                definition = WithLimits(definition, Object(limits, "limits", ["running", "perKey", "key"]));
            var stages = Items(root["steps"], "steps", "step").Select(each => StageOf(each.Item, each.Place)).ToList();
            var loops = SagaLoops.In(stages.SelectMany(stage => stage.Steps));
            foreach (var (steps, isParallel) in stages)
            {
                PlacedStep[] all = loops is null ? steps : [.. steps.SelectMany(step => loops.Unroll(step, counts ?? loops.SampleCounts))];
                definition = isParallel
                    ? AddStage(definition, all, http)
                    : all.Aggregate(definition, (before, step) => AddStage(before, [step], http));
            }

            var unroll = loops is not null && counts is null ? Unroller(json, http, loops) : null;
            return definition with { HasLoops = loops is not null, Unroll = unroll };
        }
        catch (JsonException cause)
        {
            throw new FormatException($"it is not JSON: {JsonText.ProblemIn(json.Span) ?? JsonText.ProblemOf(cause)}", cause);
        }
        catch (Exception cause) when (cause is ArgumentException or InvalidOperationException)
        {
            // What .NET adds for programmers is no help here.
            throw new FormatException(cause.Message.Split(" (Parameter '")[0], cause);
        }
    }

    private static ReadOnlyMemory<byte> WithoutSchema(ReadOnlyMemory<byte> json)
    {
        if (json.Span.IndexOf("\"$schema\""u8) < 0 || !SagaJson.IsJson(json))
        {
            return json;
        }

        using var document = JsonDocument.Parse(json);
        if (document.RootElement.ValueKind != JsonValueKind.Object || !document.RootElement.TryGetProperty(Schema, out _))
        {
            return json;
        }

        // The other fields stay as they are, byte by byte.
        var fields = document.RootElement.EnumerateObject().Where(field => !field.NameEquals(Schema)).Select(field => field.ToString());
        return Encoding.UTF8.GetBytes($"{{{string.Join(',', fields)}}}");
    }

    private static SagaDefinition WithRetries(SagaDefinition definition, SagaRetries retries)
    {
        definition = retries.MaxAttempts is { } attempts ? definition.WithMaxAttempts(attempts) : definition;
        definition = retries.Backoff is var (min, max) ? definition.WithBackoff(min, max).WithJitter(retries.Jitter ?? 0) : definition;
        return retries.Timeout is { } timeout ? definition.WithStepTimeout(timeout) : definition;
    }

    private static SagaDefinition WithLimits(SagaDefinition definition, JsonObject limits)
    {
        definition = Count(limits, "running", "limits") is { } running ? definition.WithLimit(running) : definition;
        if (limits["key"] is null && limits["perKey"] is null)
        {
            return definition;
        }

        var key = Text(limits, "key", "limits");
        if (!SagaTemplate.Placeholder().IsMatch(key))
        {
            throw new FormatException("limits: 'key' needs a placeholder, such as {input.customer}");
        }

        return definition.WithLimitPerKey(Count(limits, "perKey", "limits") ?? 1, context => SagaTemplate.FillText(key, context)) with
        {
            Checks = [.. definition.Checks, input => SagaCallCheck.Problem(key, "limits.key", [], input)],
        };
    }

    private static (PlacedStep[] Steps, bool IsParallel) StageOf(JsonNode? node, string place)
    {
        var stage = Object(node, place, null);
        if (!stage.ContainsKey("parallel"))
        {
            return ([new(stage, place)], false);
        }

        var steps = Items(Object(stage, place, ["parallel"])["parallel"], $"{place}.parallel", "step");
        return ([.. steps.Select(step => new PlacedStep(Object(step.Item, step.Place, null), step.Place))], true);
    }

    private static SagaDefinition AddStage(SagaDefinition definition, PlacedStep[] steps, HttpSteps http)
    {
        string[] done = [.. definition.Steps.Select(step => step.Name)];
        return definition.Parallel(
            before => steps.Aggregate(before, (all, step) => new JsonSagaStep(step.Fields, step.Place, done, http).AddTo(all)));
    }

    /// <summary>Inputs whose lists have the same lengths share one definition.</summary>
    private static Func<string, SagaDefinition> Unroller(ReadOnlyMemory<byte> json, HttpSteps http, SagaLoops loops)
    {
        var unrolled = new ConcurrentDictionary<string, SagaDefinition>();
        return input =>
        {
            var counts = loops.CountsIn(input);
            return unrolled.GetOrAdd(string.Join(' ', counts), _ =>
            {
                if (unrolled.Count >= MaxUnrolled)
                {
                    unrolled.Clear();
                }

                return ParseRunning(json, http, counts);
            });
        };
    }
}
