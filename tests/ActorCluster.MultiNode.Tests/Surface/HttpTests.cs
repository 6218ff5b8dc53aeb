using System.Text;
using System.Text.Json;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Surface;

/// <summary>The HTTP interface: each route with each of its parameters, and each field of its answer.</summary>
public sealed class HttpTests
{
    private const string ReadModel =
        """
        actorcluster.read-models.orders {
          topic = "orders", table = "orders", key = "id"
          columns.id { path = "$.id", type = "TEXT" }
        }
        """;

    /// <summary>A saga whose only step the node itself refuses.</summary>
    private const string Refused =
        """{"name": "s", "steps": [{"name": "a", "action": {"url": "http://NODE/v1/nothing", "breaker": "b"}}]}""";

    private const string Report = """
        "build": "1", "release": "0.10.0", "defaults": "0.10", "silenceTimeoutMs": 30000, "parts": [{"kind": "worker", "name": "w"}]
        """;

    private const string Data = "data: ";

    /// <summary>Fields that are other each time: only their kind is held.</summary>
    private static readonly string[] Changing =
    [
        "name", "role", "leader", "clusterId", "memberId", "term", "index", "last", "commit", "applied", "revision", "base", "snapshot",
        "at", "until", "busyUntil", "ageMs", "atUnixMs", "dueUnixMs", "startedUnixMs", "changedUnixMs", "error", "node", "nodes", "ballot", "accepted",
        "reportAgeMs",
    ];

    private static readonly (string Request, string? Body, string? Header)[] Requests =
    [
        ("GET /livez", null, null),
        ("GET /readyz", null, null),
        ("POST /v1/topics/t/events", """{"type": "created", "key": "k", "data": {"id": 1}}""", null),
        ("POST /v1/topics/t/events", """{"events": [{"data": 2}, {"type": "changed", "data": "3"}]}""", null),
        ("POST /v1/topics/t/events", """[4, "any other JSON"]""", null),
        ("GET /v1/topics/t/events", null, "Accept: application/json"),
        ("GET /v1/topics/t/events?from=2&max=1", null, "Accept: application/json"),
        ("GET /v1/topics/t/events", null, null),
        ("GET /v1/topics/t/events?from=3", null, null),
        ("GET /v1/topics/t/events", null, "Last-Event-ID: 1"),
        ("GET /v1/topics", null, null),
        ("GET /v1/topics", null, "actorcluster-consistency: local"),
        ("GET /v1/topics", null, "actorcluster-max-age: 1m"),
        ("GET /v1/topics", null, "actorcluster-min-revision: 1"),
        ("POST /v1/topics/t/groups/g/fetch", """{"member": "m", "max": 2, "waitMs": 30000, "redeliverAfterMs": 600000}""", null),
        ("POST /v1/topics/t/groups/g/fetch", """{"member": "other"}""", null),
        ("GET /v1/topics/t/groups/g", null, null),
        ("POST /v1/topics/t/groups/g/ack", """{"member": "m", "offset": 2}""", null),
        ("POST /v1/sagas", $$$"""{"id": "s-1", "definition": {{{Refused}}}, "input": {"a": 1}}""", null),
        ("GET /v1/sagas/s-1", null, null),
        ("GET /v1/sagas/s-1?wait=20s", null, null),
        ("GET /v1/sagas?limit=1", null, null),
        ("GET /v1/sagas?status=stuck", null, null),
        ("GET /v1/sagas?definition=none", null, null),
        ("GET /v1/sagas/nothing", null, null),
        ("GET /v1/schemas/saga.json", null, null),
        ("POST /v1/sagas/s-1/retry", null, null),
        ("POST /v1/sagas/s-1/retry?undone=a", null, null),
        ("POST /v1/sagas/s-1/skip?step=a", "{}", null),
        ("POST /v1/sagas/s-1/cancel?reason=b", null, null),
        ("GET /status", null, null),
        ("GET /metrics", null, null),
        ("GET /v1/breakers", null, null),
        ("POST /v1/breakers/b/isolate", null, null),
        ("POST /v1/breakers/b/reset", null, null),
        ("POST /v1/breakers/none/reset", null, null),
        ("GET /v1/query?sql=select%20count(*)%20as%20n%20from%20orders", null, null),
        ("PUT /v1/registers/r", "v", null),
        ("PUT /v1/registers/r?version=0", "v", null),
        ("GET /v1/registers/r", null, null),
        ("DELETE /v1/registers/r?version=1", null, null),
        ("GET /v1/registers/r", null, null),
        ("POST /v1/commands", """{"operations": [{"put": {"key": "aw==", "value": "dg=="}}]}""", null),
        ("POST /v1/commands", """{"operations": [{"publish": {"topic": "t2", "events": [{"data": "e30="}]}}]}""", null),
        ("POST /v1/shared/counters/c", """{"add": 5}""", null),
        ("GET /v1/shared/counters/c", null, null),
        ("POST /v1/shared/flags/f", null, null),
        ("GET /v1/shared/flags/f", null, null),
        ("POST /v1/shared/sets/s", """{"add": ["a", "b"], "remove": ["a"]}""", null),
        ("GET /v1/shared/sets/s", null, null),
        ("POST /v1/shared/maps/m", """{"set": {"k": "v"}, "remove": ["l"]}""", null),
        ("GET /v1/shared/maps/m?level=all&within=20s", null, null),
        ("GET /v1/shared", null, null),
        ("POST /v1/sagas?wait=20s", """{"id": "s-2", "like": "s-1", "input": {"a": 2}}""", null),
        ("POST /v1/sagas/s-2/signal?name=a", "{}", null),
        ("POST /v1/sagas/s-2/mend", """{"input": {"a": 2}}""", null),
        ("DELETE /v1/sagas/s-2", null, null),
        ("PUT /v1/topics/t/groups/g/owner", """{"service": "a"}""", null),
        ("PUT /v1/topics/t/groups/g/owner", """{"service": "b", "agreements": [{"service": "a", "isTakeover": true, "names": []}]}""",
            null),
        ("PUT /v1/services/b/instances/i", $$"""{"stage": "running", {{Report}}}""", null),
        ("GET /v1/services", null, null),
        ("PUT /v1/services/b/instances/i", $$"""{"stage": "stopped", {{Report}}}""", null),
        ("PUT /v1/services/b/contract", """{"version": 1, "history": "h"}""", null),
        ("GET /v1/services/b/contract", null, null),
        ("PUT /v1/contracts/b", """{"version": 2, "history": "i"}""", null),
        ("GET /v1/contracts/b", null, null),
        ("DELETE /v1/services/b?reason=c", null, null),
    ];

    [Fact]
    public async Task Every_route_takes_what_it_took_and_answers_what_it_answered()
    {
        await using var cluster = await LocalCluster.StartAsync(SteadyCluster.Settings + ReadModel);
        var node = (await cluster.LeaderAsync()).Http; // Sagas and their breakers are there.
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        List<string> lines = [];
        foreach (var (request, body, header) in Requests)
        {
            if (request.StartsWith("GET /v1/sagas", StringComparison.Ordinal))
            {
                await Eventually.HoldsAsync("the saga ends", async () =>
                    (await http.GetStringAsync($"http://{node}/v1/sagas/s-1")).Contains("\"compensated\"", StringComparison.Ordinal));
            }

            var words = request.Split(' ');
            using var message = new HttpRequestMessage(new HttpMethod(words[0]), $"http://{node}{words[1]}");
            if (body?.Replace("NODE", node, StringComparison.Ordinal) is { } text)
            {
                message.Content = new StringContent(text, Encoding.UTF8, "application/json");
            }

            if (header?.Split(": ") is [var name, var value])
            {
                message.Headers.Add(name, value);
            }

            using var response = await http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead);
            var asked = string.Join(' ', new[] { request, header, body }.OfType<string>());
            var proof = response.Headers.Select(each => each.Key).Where(each => each.StartsWith("actorcluster-", StringComparison.Ordinal));
            var answer = proof.Select(each => $"header {each}").Concat(await AnswerAsync(response));
            lines.AddRange(answer.Select(line => $"{asked} -> {(int)response.StatusCode} {line}"));
        }

        SurfaceRecord.Check("http.txt", lines);
    }

    private static async Task<IEnumerable<string>> AnswerAsync(HttpResponseMessage response)
    {
        switch (response.Content.Headers.ContentType?.MediaType)
        {
            case "application/schema+json":
                return ["a schema"];
            case "application/json":
                return LinesOf("", "", JsonDocument.Parse(await response.Content.ReadAsStringAsync()).RootElement);
            case "text/event-stream":
                using (var reader = new StreamReader(await response.Content.ReadAsStreamAsync()))
                {
                    return await FirstEventAsync(reader);
                }

            default:
                var text = await response.Content.ReadAsStringAsync();
                return text.StartsWith("# ", StringComparison.Ordinal) ? text.Split('\n').Where(line => line.StartsWith("# TYPE", StringComparison.Ordinal)) : [text.Trim()];
        }
    }

    /// <summary>The stream goes on until its reader leaves.</summary>
    private static async Task<IEnumerable<string>> FirstEventAsync(StreamReader reader)
    {
        List<string> lines = [];
        while (await reader.ReadLineAsync() is { Length: > 0 } line)
        {
            var isData = line.StartsWith(Data, StringComparison.Ordinal);
            lines.AddRange(isData ? LinesOf("data", "", JsonDocument.Parse(line[Data.Length..]).RootElement) : [line]);
        }

        return lines;
    }

    private static IEnumerable<string> LinesOf(string path, string name, JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => json.EnumerateObject().SelectMany(field => LinesOf($"{path}.{field.Name}", field.Name, field.Value)),
        JsonValueKind.Array => json.EnumerateArray().SelectMany((item, i) => LinesOf($"{path}[{i}]", name, item)).Prepend($"{path}[]"),
        _ when Changing.Contains(name) => [path],
        _ => [$"{path} {json.GetRawText()}"],
    };
}
