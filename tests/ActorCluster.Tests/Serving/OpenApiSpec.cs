using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorCluster.Tests.Duties;
using ActorCluster.Tests.Events;
using Json.Schema;
using Xunit;

namespace ActorCluster.Tests.Http;

/// <summary>Holds the OpenAPI document against real requests and answers. A field that the document lacks fails too.</summary>
public sealed partial class OpenApiSpec(EventNode node) : IClassFixture<EventNode>
{
    /// <summary>Status, method, path and body. A route that is not among them is tried with its <see cref="RouteCase"/>.</summary>
    private const string Calls = """
        201 PUT /v1/topics/kept {"maxEvents": 2}
        201 POST /v1/topics/kept/events?envelope=true {"events": [{"data": {"id": "a"}}, {"data": {"id": "b"}, "messageId": "b"}]}
        201 POST /v1/events {"batches": [{"topic": "kept", "events": [{"data": 1, "messageId": "b"}, {"data": 2, "headers": {"a": "b"}}]}]}
        200 GET /v1/topics/kept/events?stream=false&max=2
        200 GET /v1/topics/kept/events?stream=false&format=cloudevents
        410 GET /v1/topics/kept/events?stream=false&from=1
        200 GET /v1/topics/kept/offset?from=now
        201 PUT /v1/topics/kept/groups/g?from=first {"maxAttempts": 2, "redeliverAfterMs": 600000, "sessionTimeoutMs": 600000}
        200 PATCH /v1/topics/kept {"duplicateWindowMs": 600000}
        200 PATCH /v1/topics/kept/groups/g {"maxAttempts": 2}
        200 POST /v1/commit {"put": [{"key": "committed", "value": {"a": 1}}], "publish": [{"topic": "c", "events": [{"data": 1}]}]}
        409 POST /v1/commit {"conditions": [{"key": "committed", "exists": false}], "delete": [{"key": "committed"}]}
        200 POST /v1/topics/kept/groups/g/receive {"member": "m", "from": "first"}
        200 GET /v1/topics/kept/groups
        200 GET /v1/topics/kept/groups/none
        200 POST /v1/topics/kept/groups/g/extend {"member": "m", "generation": 1, "upTo": 3}
        200 POST /v1/topics/kept/groups/g/complete {"member": "m", "generation": 1, "offsets": [2]}
        200 POST /v1/topics/kept/groups/g/dead-letter {"member": "m", "generation": 1, "offsets": [3], "reason": "no"}
        200 POST /v1/topics/kept/groups/g/refuse {"member": "m", "generation": 1, "offsets": [3]}
        200 POST /v1/topics/kept/groups/g/release {"member": "m", "generation": 1, "offsets": [3]}
        200 POST /v1/topics/kept/groups/g/declare {"member": "m", "filter": {"keyPrefix": "k"}, "handledTypes": ["a"]}
        200 POST /v1/topics/kept/groups/g/leave {"member": "m"}
        200 POST /v1/topics/kept/groups/g/redrive {"discard": true}
        200 POST /v1/topics/kept/groups/g/pause
        200 POST /v1/topics/kept/groups/g/resume
        201 POST /v1/topics/indexed/events?envelope=true {"events": [{"key": "k", "data": 1}], "expectedVersions": {"k": 0}}
        201 POST /v1/topics/indexed/events?envelope=true {"events": [{"key": "k", "data": "/w==", "encoding": "base64"}]}
        200 GET /v1/topics/indexed/erasures
        200 PUT /v1/topics/indexed/stream/snapshot?key=k {"name": "s", "version": 1, "offset": 1, "data": "MQ=="}
        200 GET /v1/topics/indexed/stream?key=k
        200 GET /v1/topics/indexed/stream?key=k&snapshot=s
        200 DELETE /v1/topics/indexed/stream?key=k
        200 POST /v1/topics/kept/groups/g/seek {"to": 2}
        200 POST /v1/topics/kept/groups/g/fetch {"member": "m"}
        200 POST /v1/topics/kept/groups/g/ack {"member": "m", "offset": 2}
        200 GET /v1/topics
        200 GET /v1/topics/kept
        200 DELETE /v1/topics/kept/groups/g
        200 DELETE /v1/topics/kept.g.dead
        404 GET /v1/topics/none
        201 POST /v1/sagas {"id": "a", "definition": {"name": "d", "steps": [{"name": "s", "sleep": "1d"}]}}
        201 POST /v1/sagas?wait=1ms {"id": "b", "like": "a", "input": [1], "delay": "1d"}
        200 GET /v1/sagas?limit=1&status=running
        200 POST /v1/sagas/a/retry
        404 POST /v1/sagas/none/skip?step=s {}
        404 POST /v1/sagas/none/signal?name=n {}
        404 POST /v1/sagas/none/mend {"input": 1}
        200 POST /v1/sagas/a/cancel?reason=no
        200 GET /v1/sagas/a?wait=1m
        200 DELETE /v1/sagas/a
        201 POST /v1/workflows {"id": "w", "name": "order", "input": {"a": 1}}
        200 GET /v1/workflows?status=pending&limit=1
        200 GET /v1/workflows/w
        200 POST /v1/workflows/w/signal?name=n {}
        200 POST /v1/workflows/w/suspend?reason=no
        200 POST /v1/workflows/w/resume
        ANY POST /v1/workflows/w/retry
        ANY POST /v1/workflows/w/skip
        409 POST /v1/workflows/w/rewind
        200 GET /v1/workflows/w/parked
        ANY POST /v1/workflows/w/fail?reason=no
        200 GET /v1/workflows/w/export
        200 POST /v1/workflow-changes/retry?name=order&dryRun=true
        200 POST /v1/workflow-changes/rewind?name=order&dryRun=true
        200 POST /v1/workflow-changes/cancel?name=order&dryRun=true
        200 POST /v1/workflow-changes/terminate?name=order&dryRun=true
        201 POST /v1/workflows {"id": "canceled", "name": "order"}
        200 POST /v1/workflows/canceled/cancel?reason=no
        200 GET /v1/entities?limit=1
        404 GET /v1/entities/@counter@none
        200 POST /v1/workflows/w/terminate?reason=no
        200 GET /v1/workflows/w/history
        200 DELETE /v1/workflows/w
        200 PUT /v1/topics/carts/groups/g/workflow {"workflow": "order"}
        200 GET /v1/workflow-subscriptions
        200 DELETE /v1/topics/carts/groups/g/workflow
        200 PUT /v1/schedules/s {"cron": "0 6 29 2 *", "publish": {"topic": "ticks"}}
        200 POST /v1/schedules/s/trigger
        200 POST /v1/schedules/s/pause
        200 POST /v1/schedules/s/resume
        200 GET /v1/schedules/s?next=2
        200 GET /v1/schedules?prefix=s
        200 DELETE /v1/schedules/s
        200 GET /v1/query?sql=select+id,null,1.5+from+kept&maxRows=1&acceptIncomplete=true
        200 GET /v1/query?sql=select+1&format=csv
        200 POST /v1/query {"sql": "select $a", "parameters": {"a": 1}}
        200 GET /v1/read-models
        200 GET /v1/read-models/kept
        200 POST /v1/read-models/kept/pause
        200 POST /v1/read-models/kept/resume
        404 POST /v1/read-models/none/skip
        200 POST /v1/read-models/kept/rebuild?force=true
        200 PUT /v1/registers/r?version=0 text
        409 PUT /v1/registers/r?version=0 text
        200 GET /v1/registers/r
        200 DELETE /v1/registers/r
        404 GET /v1/registers/r
        200 POST /v1/shared/counters/c?level=all&within=20s {"add": 1}
        200 POST /v1/shared/flags/f
        200 POST /v1/shared/sets/s {"add": ["a"], "remove": ["b"]}
        200 POST /v1/shared/maps/m {"set": {"a": "b"}}
        200 GET /v1/shared/counters/c
        200 GET /v1/shared/flags/f
        200 GET /v1/shared/sets/s
        200 GET /v1/shared/maps/m
        200 GET /v1/shared
        200 POST /v1/breakers/b/isolate
        200 GET /v1/breakers
        200 GET /status
        200 POST /v1/breakers/b/reset
        200 POST /v1/commands {"operations": [{"put": {"key": "aw=="}}, {"publish": {"topic": "t", "events": [{"headers": {"a": "b"}}]}}]}
        200 POST /v3/kv/range {"key": "aw==", "range_end": "bA==", "limit": "1", "sort_order": "DESCEND"}
        200 POST /v3/kv/txn {"success": [{"request_txn": {"success": [{"request_put": {"key": "aw==", "prev_kv": true}}]}}]}
        400 POST /v3/kv/put {}
        200 POST /v3/lease/grant {"TTL": "600", "ID": "7"}
        200 POST /v3/lease/keepalive {"ID": "7"}
        200 POST /v3/cluster/member/list {}
        200 POST /v3/maintenance/status {}
        200 GET /v1/losses
        200 POST /v1/losses/accept
        409 POST /v1/time/reset {"nowUnixMs": 0}
        200 PUT /v1/spaces/s {"replicas": 3}
        200 PUT /v1/spaces/s/quota {"quotaBytes": 1000000}
        200 PUT /v1/spaces/s/rate-limit {"writesPerSecond": 1000000}
        200 GET /v1/spaces
        200 PUT /v1/topics/copy/forwards/s/source {"fromFirst": true}
        200 GET /v1/forwards
        200 DELETE /v1/topics/copy/forwards/s/source
        200 PUT /v1/topics/wide/spread {"partitions": 2, "spaces": ["s"]}
        409 PUT /v1/members/n1/drain
        200 DELETE /v1/members/n1/drain
        409 DELETE /v1/spaces/s
        200 GET /health?serializable=true
        """;

    private readonly List<string> _mistakes = [];
    private readonly Dictionary<string, JsonSchema> _built = [];
    private JsonObject _schemas = [];

    [Fact]
    public async Task Every_route_is_described_as_it_answers()
    {
        var document = await DocumentAsync();
        var routes = document["paths"]!.AsObject()
            .SelectMany(path => path.Value!.AsObject(), (path, method) => ($"{method.Key.ToUpperInvariant()} {path.Key}", method.Value!))
            .ToDictionary();
        Assert.All(routes, route => Assert.True(route.Value["operationId"] is not null, $"{route.Key} has no description"));
        Assert.Distinct(routes.Values.Select(operation => $"{operation["operationId"]}"));
        Assert.NotNull(_schemas["Event"]?["properties"]?["offset"]);

        var untried = routes.Keys.Where(route => !route.StartsWith("POST /v3/", StringComparison.Ordinal)).ToHashSet();
        foreach (var call in Calls.ReplaceLineEndings("\n").Split('\n').Select(line => line.Split(' ', 4)))
        {
            var route = routes.Keys.Single(pattern => Matches(pattern.Split('/'), $"{call[1]} {call[2].Split('?')[0]}".Split('/')));
            untried.Remove(route);
            await CheckAsync(routes[route], call[0], call[1], call[2], call.ElementAtOrDefault(3));
        }

        foreach (var sample in RouteCase.All.Where(sample => untried.Remove(sample.Name)))
        {
            var body = sample.Body == "{}" ? null : RouteCase.ToJson(sample.Body, _ => "1");
            await CheckAsync(routes[sample.Name], "ANY", sample.Request.Split(' ')[0], sample.Request.Split(' ')[1], body);
        }

        Assert.True(_mistakes.Count == 0, string.Join('\n', _mistakes));
        Assert.Empty(untried);
    }

    [Fact]
    public async Task A_body_is_required_where_the_route_refuses_a_request_without_one()
    {
        foreach (var (path, methods) in (await PathsAsync()).Where(path => path.Key.StartsWith("/v1/", StringComparison.Ordinal)))
        {
            foreach (var (method, operation) in methods!.AsObject().Where(each => each.Value!["requestBody"] is not null))
            {
                var query = operation!["parameters"]!.AsArray().Where(each => $"{each!["in"]}" == "query" && (bool)each["required"]!);
                var url = $"{path.Replace("{", "").Replace("}", "")}?{string.Join('&', query.Select(each => $"{each!["name"]}=true"))}";
                using var response = await node.Http.SendAsync(new(HttpMethod.Parse(method), url));
                Assert.Equal((url, (int)response.StatusCode == 400), (url, (bool?)operation["requestBody"]!["required"] ?? false));
            }
        }
    }

    [Theory]
    [InlineData("/v1/sagas", "status")]
    [InlineData("/v1/sagas", "waiting")]
    [InlineData("/v1/shared/flags/{name}", "level")]
    public async Task A_route_takes_every_choice_of_a_parameter(string path, string name)
    {
        var choices = (await ParameterAsync(path, "get", name))["schema"]!["enum"];
        foreach (var choice in Assert.IsType<JsonArray>(choices))
        {
            await node.CallAsync(200, $"GET {path.Replace("{name}", "choice")}?{name}={choice}");
        }
    }

    [Theory]
    [InlineData("post", "Idempotency-Key")]
    [InlineData("post", "ce-specversion")]
    [InlineData("get", "Last-Event-ID")]
    [InlineData("get", "hasleader")]
    public async Task The_headers_of_events_are_described(string method, string name) =>
        Assert.Equal("header", $"{(await ParameterAsync("/v1/topics/{topic}/events", method, name))["in"]}");

    [Theory]
    [InlineData("application/cloudevents+json", "EVENT")]
    [InlineData("application/cloudevents-batch+json", "[EVENT]")]
    public async Task CloudEvents_are_described_as_they_are_published(string mediaType, string form)
    {
        var operation = (await DocumentAsync())["paths"]!["/v1/topics/{topic}/events"]!["post"]!;
        var body = form.Replace("EVENT", """{"specversion": "1.0", "id": "1", "source": "/", "type": "t", "data": 1, "tenant": "a"}""");
        await node.CallAsync(201, "POST cloud/events", body, $"Content-Type: {mediaType}");

        Check(form, operation["requestBody"], mediaType, body);
        Assert.Empty(_mistakes);
    }

    [Fact]
    public async Task A_stream_of_the_gateway_can_end_with_an_error()
    {
        var line = (await PathsAsync())["/v3/watch"]!["post"]!["responses"]!["200"]!["content"]!["application/json"]!["schema"]!;
        Assert.Equal(["result", "error"], line["properties"]!.AsObject().Select(field => field.Key));
    }

    /// <summary>Also keeps its schemas for <see cref="Check"/>.</summary>
    private async Task<JsonNode> DocumentAsync()
    {
        var text = await node.Http.GetStringAsync("/v1/openapi.json");
        var document = JsonNode.Parse(text.Replace("#/components/schemas/", "#/$defs/", StringComparison.Ordinal))!;
        _schemas = document["components"]!["schemas"]!.AsObject();
        return document;
    }

    private async Task<JsonObject> PathsAsync() => JsonNode.Parse(await node.Http.GetStringAsync("/v1/openapi.json"))!["paths"]!.AsObject();

    private async Task<JsonNode> ParameterAsync(string path, string method, string name) =>
        Assert.Single((await PathsAsync())[path]![method]!["parameters"]!.AsArray(), each => $"{each!["name"]}" == name)!;

    private static bool Matches(string[] pattern, string[] path) =>
        pattern.Length == path.Length && pattern.Index().All(part => part.Item == path[part.Index] || part.Item.StartsWith('{'));

    [GeneratedRegex(@"#/\$defs/([\w.]+)")]
    private static partial Regex Reference();

    private async Task CheckAsync(JsonNode operation, string expected, string method, string path, string? body)
    {
        var known = operation["parameters"]!.AsArray().Select(parameter => $"{parameter!["name"]}");
        _mistakes.AddRange(path.Split('?', '&').Skip(1).Select(pair => pair.Split('=')[0]).Except(known).Select(name => $"{path}: {name}"));
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        if (body is not null)
        {
            request.Content = new StringContent(body);
            Check($"{method} {path}", operation["requestBody"], body[0] == '{' ? "application/json" : "application/octet-stream", body);
        }

        using var response = await node.Http.SendAsync(request);
        var (status, answer) = ($"{(int)response.StatusCode}", await response.Content.ReadAsStringAsync());
        if (expected != "ANY" && expected != status)
        {
            _mistakes.Add($"{method} {path} answers {status}: {answer}");
        }

        var described = operation["responses"]![status] ?? (response.IsSuccessStatusCode ? null : operation["responses"]!["default"]);
        Check($"{status} of {method} {path}", described, response.Content.Headers.ContentType?.MediaType ?? "no media type", answer);
    }

    private void Check(string what, JsonNode? described, string mediaType, string text)
    {
        if (described?["content"]?[mediaType]?["schema"] is not { } schema)
        {
            _mistakes.Add($"{what} has no schema for {mediaType}");
        }
        else if (mediaType.EndsWith("json", StringComparison.Ordinal) && !Closed(schema).Evaluate(JsonElement.Parse(text)).IsValid)
        {
            _mistakes.Add($"{what} does not fit {schema.ToJsonString()}: {text}");
        }
    }

    /// <summary>A schema with all that it refers to, in which objects have no other fields than the described ones.</summary>
    private JsonSchema Closed(JsonNode schema)
    {
        if (_built.TryGetValue(schema.ToJsonString(), out var built))
        {
            return built;
        }

        var (whole, parts) = (schema.DeepClone(), new JsonObject());
        AddPartsOf(schema);
        (whole["$defs"], whole["$schema"]) = (parts, "https://json-schema.org/draft/2020-12/schema");
        return _built[schema.ToJsonString()] = JsonSchema.FromText(whole.ToJsonString());

        void AddPartsOf(JsonNode user)
        {
            var names = Reference().Matches(user.ToJsonString()).Select(match => match.Groups[1].Value);
            foreach (var name in names.Where(name => !parts.ContainsKey(name)))
            {
                var part = parts[name] = _schemas[name]!.DeepClone();
                if (part["properties"] is not null && !name.StartsWith("SagaDefinition", StringComparison.Ordinal))
                {
                    part["additionalProperties"] ??= false;
                }

                AddPartsOf(part);
            }
        }
    }
}
