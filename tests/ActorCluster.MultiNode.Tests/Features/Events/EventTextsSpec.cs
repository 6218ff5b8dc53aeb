using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using ActorCluster.Core.Events;
using ActorCluster.Events.Routes;
using ActorCluster.Http;
using ActorCluster.Server.Cli;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Events;

/// <summary>Events with the texts that users have, in the encodings that they save them in, on every way in and out.</summary>
public sealed class EventTextsSpec(EventTextsSpec.WithReadModel shared) : IClassFixture<EventTextsSpec.WithReadModel>, IDisposable
{
    private const string Half = """{"id":"Great \ud83d"}""";

    private readonly HttpClient http = new();

    public void Dispose() => http.Dispose();

    [Fact]
    public async Task HalfAnEmojiIsHandedOutAsItCameOnEveryWay()
    {
        Assert.Equal(HttpStatusCode.Created, (await PostAsync("half", Encoding.UTF8.GetBytes(Half))).Status);
        Assert.Equal(0, (await RunAsync("", "publish", "half", Half)).ExitCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await PostAsync("half", """{"type":"\ud83d","data":1}"""u8.ToArray())).Status);

        using var page = new HttpRequestMessage(HttpMethod.Get, Url("half/events"));
        page.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("application/json"));
        Assert.Equal(2, Count(await (await http.SendAsync(page)).Content.ReadAsStringAsync()));
        var fetch = new StringContent("""{"member":"m"}""");
        Assert.Equal(2, Count(await (await http.PostAsync(Url("half/groups/fetched/fetch"), fetch)).Content.ReadAsStringAsync()));
        Assert.Equal(2, Count((await RunAsync("", "subscribe", "half", "--count", "2")).Output));
        Assert.Equal(2, Count((await RunAsync("", "subscribe", "half", "--count", "2", "--group", "printed")).Output));

        static int Count(string text) => text.Split($"\"data\":{Half}").Length - 1;
    }

    [Fact]
    public async Task ABodyIsDecodedAsItSaysOrRefusedWithTheEncodingNamed()
    {
        const string json = """{"name":"Jürgen"}""";
        Assert.Equal(HttpStatusCode.Created, (await PostAsync("bodies", [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(json)])).Status);
        Assert.Equal(HttpStatusCode.Created, (await PostAsync("bodies", [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(json)])).Status);
        Assert.Equal(HttpStatusCode.Created, (await PostAsync("bodies", Encoding.Latin1.GetBytes(json), "windows-1252")).Status);
        var undeclared = await PostAsync("bodies", Encoding.Latin1.GetBytes(json));
        Assert.Equal(HttpStatusCode.BadRequest, undeclared.Status);
        Assert.Contains("the byte 0xFC is not UTF-8", undeclared.Body);
        var unknown = await PostAsync("bodies", Encoding.UTF8.GetBytes(json), "klingon");
        Assert.Equal(HttpStatusCode.UnsupportedMediaType, unknown.Status);
        Assert.Contains("'klingon'", unknown.Body);
        var read = await RunAsync("", "subscribe", "bodies", "--count", "3");
        Assert.Equal(3, read.Output.Split($"\"data\":{json}").Length - 1);
    }

    [Fact]
    public async Task PublishReadsLinesAsEditorsSaveThem()
    {
        var published = await RunAsync("\uFEFF{\"id\":1}\r\n\r\n{\"id\":2}\n  \n", "publish", "lines");
        Assert.Equal("1\n2\n", published.Output);
        var read = await RunAsync("", "subscribe", "lines", "--count", "2");
        Assert.Contains("\"data\":{\"id\":1}", read.Output);
        Assert.Contains("\"data\":{\"id\":2}", read.Output);
    }

    [Fact]
    public async Task ALineThatIsRefusedKeepsNoneBeforeItBack()
    {
        var published = await RunAsync($"1\n2\n\"{new string('x', 1_600_000)}\"\n3\n", "publish", "refused");
        Assert.Equal((2, "1\n2\n"), (published.ExitCode, published.Output));
        var deep = $"{new string('[', 62)}{new string(']', 62)}";
        Assert.Equal("3\n4\n5\n", (await RunAsync($"1\n{deep}\n3\n", "publish", "refused")).Output);
    }

    [Fact]
    public async Task ATopicThatIsNoNameIsRefusedWithTheReason()
    {
        using var stream = await http.GetAsync(Url("a%20b/events"), HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.BadRequest, stream.StatusCode);
        Assert.Contains("a name has 1 to 200 characters", await stream.Content.ReadAsStringAsync());
        var subscribe = await RunAsync("", "subscribe", "a b");
        Assert.Equal(2, subscribe.ExitCode);
        Assert.StartsWith("error: topic 'a b': a name has", subscribe.Error);
    }

    [FactNeeding("linux")]
    public async Task AGroupAcknowledgesOnlyWhatTheReaderOfItsOutputTook()
    {
        await PostAsync("seen", """{"events":[{"data":1},{"data":2},{"data":3},{"data":4}]}"""u8.ToArray());
        var own = OwnProcess.Command("subscribe", "seen", "--group", "g", "--endpoints", Endpoints);
        var head = await Tool.RunInShellAsync("\"$@\" | head -n 2", own);
        Assert.Equal(2, head.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        using var group = JsonDocument.Parse(await http.GetStringAsync(Url("seen/groups/g")));
        Assert.Equal(2, group.RootElement.GetProperty("position").GetInt64());
        var next = await RunAsync("", "subscribe", "seen", "--group", "g", "--count", "1");
        Assert.Contains("\"offset\":3", next.Output);
    }

    [Fact]
    public async Task AQueryAtAnyNodeSeesWhatWasAcknowledgedBefore()
    {
        for (var i = 1; i <= 20; i++)
        {
            await PostAsync("orders", Encoding.UTF8.GetBytes($$"""{"id":"{{i}}","total":{{i}}.0}"""));
            var node = shared.Cluster.Nodes[i % 3];
            var answer = await http.GetStringAsync($"http://{node.Http}/v1/query?sql=select+*+from+orders+order+by+total+desc+limit+1");
            Assert.StartsWith($$"""{"columns":["total","id"],"rows":[[{{i}},"{{i}}"]],"truncated":false,"proof":{"level":"linearizable",""", answer);
        }

        var printed = await RunAsync("", "query", "select count(*) from orders", "--consistency", "local", "--output", "json");
        Assert.Contains("\"rows\":[[20]]", printed.Output);
        Assert.Contains("\"level\":\"local\"", printed.Output);
    }

    [Fact]
    public async Task AQueryPrintsAPartOnlyIfThatIsAccepted()
    {
        const string numbers = "with recursive n(i) as (select 1 union all select i + 1 from n where i < {0}) select i, 9e999 from n";
        var whole = await RunAsync("", "query", numbers.Replace("{0}", "10000"), "--output", "json");
        Assert.Equal((0, ""), (whole.ExitCode, whole.Error));
        Assert.Contains("[10000,\"Infinity\"]", whole.Output);
        var refused = await RunAsync("", "query", numbers.Replace("{0}", "10001"), "--output", "csv");
        Assert.Equal((2, ""), (refused.ExitCode, refused.Output));
        Assert.Contains("the result is incomplete: the query has more than 10000 rows", refused.Error);
        var part = await RunAsync("", "query", numbers.Replace("{0}", "10001"), "--output", "json", "--accept-incomplete");
        Assert.StartsWith("only the first 10000 rows are shown; there are more", part.Error);
        Assert.Equal(0, part.ExitCode);
    }

    [Fact]
    public void ALineBreakInATypeBeginsNoFieldOfTheStream()
    {
        var paid = new Event(new Offset(7), 0, "paid\r\nid: 99\ndata: x", "a\nb", "{\n \"a\": 1 }"u8.ToArray());
        var body = new System.Buffers.ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(body);
        EventStream.WriteFrame(body, json, new EventReply(paid));
        var frame = Encoding.UTF8.GetString(body.WrittenSpan);
        Assert.Equal(
            """
            id: 7
            event: paid\r\nid: 99\ndata: x
            data: {"offset":7,"at":"1970-01-01T00:00:00+00:00","type":"paid\r\nid: 99\ndata: x","key":"a\nb","data":{"a":1}}


            """,
            frame);
    }

    private string Endpoints => string.Join(',', shared.Cluster.Nodes.Select(node => node.Client));

    private string Url(string path) => $"http://{shared.Cluster.Nodes[0].Http}/v1/topics/{path}";

    private Task<ToolResult> RunAsync(string input, params string[] arguments) =>
        CommandLine.RunAsync([.. arguments, "--endpoints", Endpoints], input);

    private async Task<(HttpStatusCode Status, string Body)> PostAsync(string topic, byte[] body, string? charset = null)
    {
        using var content = new ByteArrayContent(body);
        content.Headers.ContentType = new MediaTypeHeaderValue("application/json", charset);
        using var response = await http.PostAsync(Url($"{topic}/events"), content);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>One cluster for all of them.</summary>
    public sealed class WithReadModel : IAsyncLifetime
    {
        internal LocalCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() => Cluster = await LocalCluster.StartAsync("""
            actorcluster.read-models.orders {
              topic = orders, table = orders, key = id
              columns { total { path = "$.total", type = INTEGER }, id { path = "$.id", type = TEXT } }
            }
            """);

        public async Task DisposeAsync() => await Cluster.DisposeAsync();
    }
}
