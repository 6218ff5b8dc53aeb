using System.Text;
using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Events;

/// <content>Requests as proxies, generated clients and the libraries of other languages make them.</content>
public sealed partial class EventRoutesSpec
{
    private const string ThreeTypes = """
        {"events": [{"type": "a", "key": "k", "data": 1}, {"type": "b", "data": 2}, {"type": "error", "key": "k", "data": 3}]}
        """;

    [Fact]
    public async Task A_stream_tells_a_proxy_not_to_buffer_it()
    {
        using var stream = await node.Http.GetAsync("proxied/events", HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(["no"], stream.Headers.GetValues("X-Accel-Buffering"));
    }

    [Fact]
    public async Task A_reason_that_is_larger_than_a_request_is_cut_by_both_receivers()
    {
        var reason = new string('x', 999) + "🍵" + new string('x', 3_000_000);
        await node.CallAsync(201, "POST wordy/events", "1");
        await using var embedded = node.Node.Api.Topics.ReceiveAsync("wordy", "a").GetAsyncEnumerator();
        await using var remote = node.Client.Topics.ReceiveAsync("wordy", "b").GetAsyncEnumerator();
        Assert.True(await embedded.MoveNextAsync() && await remote.MoveNextAsync());

        await embedded.Current.DeadLetterAsync(reason);
        await remote.Current.DeadLetterAsync(reason);

        var letters = (await PageAsync("wordy.a.dead/events")).Concat(await PageAsync("wordy.b.dead/events"));
        var reasons = letters.Select(letter => letter.GetProperty("headers").GetProperty("dead-letter-reason").GetString());
        Assert.Equal([reason[..500], reason[..500]], reasons);
    }

    [Fact]
    public async Task A_reason_that_is_cut_inside_an_emoji_reaches_the_dead_letter()
    {
        await node.CallAsync(201, "POST halved/events", "1");
        var generation = (await node.CallAsync(200, "POST halved/groups/g/receive", """{"member": "m"}""")).GetProperty("generation");

        var body = $$"""{"member": "m", "generation": {{generation}}, "offsets": [1], "reason": "cut \ud83d"}""";
        await node.CallAsync(200, "POST halved/groups/g/dead-letter", body);

        var headers = Assert.Single(await PageAsync("halved.g.dead/events")).GetProperty("headers");
        Assert.Equal(@"cut \ud83d", headers.GetProperty("dead-letter-reason").GetString());
    }

    [Fact]
    public async Task Options_that_would_lose_a_web_hook_or_its_secret_say_so()
    {
        const string Put = "PUT unhooked/groups/g";
        await node.CallAsync(201, Put, """{"webhook": {"url": "http://127.0.0.1:9/", "secret": "s"}}""");
        var shown = (await node.CallAsync(200, "GET unhooked/groups/g")).GetProperty("options").GetRawText();

        Assert.Contains("give it with each change", (await node.CallAsync(400, Put, shown)).GetRawText());
        Assert.Contains("web hook is removed", (await node.CallAsync(200, Put, """{"maxAttempts": 20}""")).GetRawText());
        Assert.Contains("reset maxAttempts (was 20)", (await node.CallAsync(200, Put, "{}")).GetRawText());
        Assert.False((await node.CallAsync(200, Put, "{}")).TryGetProperty("warnings", out _));
    }

    [Fact]
    public async Task A_client_that_accepts_anything_can_ask_for_a_page()
    {
        using var page = await node.Http.GetAsync("paged/events?stream=false", HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal("application/json", page.Content.Headers.ContentType!.MediaType);
    }

    [Theory]
    [InlineData("types", "type=a&type=b", "1 2", 4)]
    [InlineData("both", "type=a&type=b&key=k", "1", 4)]
    [InlineData("first", "key=k&max=1", "1", 2)]
    [InlineData("later", "type=b&max=1", "2", 3)]
    [InlineData("none", "type=A", "", 4)]
    [InlineData("ahead", "from=9", "", 9)]
    public async Task A_page_has_the_wanted_events_and_says_where_the_next_one_begins(string topic, string query, string offsets, int next)
    {
        await node.CallAsync(201, $"POST {topic}/events", ThreeTypes);
        var page = await node.CallAsync(200, $"GET {topic}/events?{query}");
        Assert.Equal(offsets, string.Join(' ', page.GetProperty("events").EnumerateArray().Select(each => each.GetProperty("offset"))));
        Assert.Equal(next, page.GetProperty("nextOffset").GetInt32());
    }

    [Theory]
    [InlineData("filtered", "type=b", "id: 2|event: b|data: {\"||id: 3|")]
    [InlineData("unnamed", "from=2&named=false", "id: 2|data: {\"||id: 3|data: {\"|")]
    public async Task A_stream_leaves_out_events_or_their_names_on_request(string topic, string query, string beginnings)
    {
        await node.CallAsync(201, $"POST {topic}/events", ThreeTypes);
        using var reader = new StreamReader(await node.Http.GetStreamAsync($"{topic}/events?{query}"));
        foreach (var beginning in beginnings.Split('|'))
        {
            Assert.Equal(beginning, string.Concat((await reader.ReadLineAsync().WaitAsync(LocalCluster.Patience))!.Take(8)));
        }
    }

    [Theory]
    [InlineData("latin1", "Müller")]
    [InlineData("utf-8", "Müller in 東京")]
    public async Task An_attribute_that_is_not_percent_encoded_keeps_its_letters(string encoding, string subject)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.RequestHeaderEncodingSelector = (_, _) => Encoding.GetEncoding(encoding);
        using var http = new HttpClient(handler) { BaseAddress = node.Http.BaseAddress };
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{encoding}/events")
        {
            Headers = { { "ce-specversion", "1.0" }, { "ce-id", "1" }, { "ce-source", "/" }, { "ce-type", "t" } },
        };
        request.Headers.Add("Ce-Subject", subject);
        using var response = (await http.SendAsync(request)).EnsureSuccessStatusCode();
        Assert.Equal(subject, Assert.Single(await PageAsync($"{encoding}/events")).GetProperty("key").GetString());
    }

    [Fact]
    public async Task Null_is_a_field_left_out_and_a_whole_number_may_have_a_point()
    {
        await node.CallAsync(201, "PUT loose", """{"maxAgeMs": 8.64e7, "maxEvents": null}""");
        await node.CallAsync(201, "POST loose/events?envelope=true", """
            {"type": null, "key": null, "headers": {"a": null, "b": ""}, "data": [1.0,null], "expectedLastOffset": 0.0}
            """);
        var received = await node.CallAsync(200, "POST loose/groups/g/receive", """{"member": "m", "max": 1.0, "create": null}""");
        Assert.Contains("""type":"","key":"","data":[1.0,null],"headers":{"b":""}""", $"{received}");
        await node.CallAsync(200, "POST loose/groups/g/complete", """{"member": "m", "generation": 1, "offsets": [1.0], "upTo": null}""");
        Assert.Contains("\"maxAgeMs\":86400000,", $"{await node.CallAsync(200, "GET loose")}");
    }

    [Theory]
    [InlineData("POST x/groups/g/fetch", "[]", "must be a JSON object")]
    [InlineData("POST x/groups/g/ack", "7", "must be a JSON object")]
    [InlineData("POST /v1/sagas", "\"order\"", "must be a JSON object")]
    [InlineData("PUT x", """{"maxEvents": 1.5}""", "must be a whole number")]
    [InlineData("PUT x", """{"maxEvent": null}""", "is not known")]
    [InlineData("POST x/groups/g/seek", """{"to": null}""", "\"to\"")]
    [InlineData("POST /v1/events", """{"batches": [{"topic": "..", "events": [1]}]}""", "path cannot hold")]
    [InlineData("PUT dots/groups/g", """{"deadLetterTopic": "."}""", "path cannot hold")]
    public async Task A_body_of_the_wrong_form_is_told_its_cause(string request, string body, string cause) =>
        Assert.Contains(cause, (await node.CallAsync(400, request, body)).GetProperty("error").GetString());

    [Fact]
    public async Task The_client_publishes_a_saved_file_without_a_key_as_JSON()
    {
        NewEvent saved = new(null!, null!, "\uFEFF[1]\r\n") { Headers = new Dictionary<string, string> { ["a"] = null! } };
        await node.Client.Topics.PublishAsync("saved", saved);
        await node.Client.Topics.PutAndPublishAsync("saved", "", 0, [new("saved", [saved])]);
        Assert.Equal(["\"data\":[1]", "\"data\":[1]"], (await PageAsync("saved/events")).Select(e => $"{e.EnumerateObject().Last()}"));
    }
}
