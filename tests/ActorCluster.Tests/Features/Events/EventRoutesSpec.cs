using System.Text.Json;
using Xunit;

namespace ActorCluster.Tests.Events;

public sealed partial class EventRoutesSpec(EventNode node) : IClassFixture<EventNode>
{
    private const string Structured = "Content-Type: application/cloudevents+json";

    [Fact]
    public async Task A_publish_carries_its_ID_its_headers_and_its_condition()
    {
        const string Event = "\uFEFF{\"messageId\": \"a\",\r\n\"headers\": {\"Größe\": \"ä\\n\"}, \"data\": 1, \"expectedLastOffset\": 0}";
        await node.CallAsync(201, "POST ids/events?envelope=true", Event);
        var again = await node.CallAsync(201, "POST ids/events", "2", "Idempotency-Key: a");
        Assert.Equal("""{"firstOffset":1,"lastOffset":1,"duplicates":1,"offsets":[1]}""", again.GetRawText());
        await node.CallAsync(409, "POST ids/events?expectedLastOffset=0", "3");
        Assert.EndsWith(
            "\"data\":1,\"messageId\":\"a\",\"headers\":{\"Größe\":\"ä\\n\"}}", $"{Assert.Single(await PageAsync("ids/events"))}");
    }

    [Theory]
    [InlineData("POST bare/events?envelope=true", """{"events": [{"data": 1}, {"key": "a", "value": 2}]}""", "was stored whole")]
    [InlineData("POST bare/events?envelope=true", """{"key": "a"}""", "was stored whole")]
    [InlineData("PUT pasted/groups/g", """{"webhook": {"url": "http://127.0.0.1:1", "secret": "v1,whsec_c2Vj"}}""", "as plain text")]
    public async Task The_answer_warns_of_input_that_is_probably_meant_otherwise(string request, string body, string warning) =>
        Assert.Contains(warning, $"{await node.CallAsync(201, request, body)}");

    [Fact]
    public async Task A_long_back_off_raises_the_longest_one_unless_that_is_given()
    {
        await node.CallAsync(201, "PUT patient/groups/g", """{"backoffMs": 300000}""");
        var options = (await node.CallAsync(200, "GET patient/groups/g")).GetProperty("options");
        Assert.Equal(300_000, options.GetProperty("maxBackoffMs").GetInt64());
        await node.CallAsync(400, "PUT patient/groups/g", """{"backoffMs": 300000, "maxBackoffMs": 60000}""");
    }

    [Theory]
    [InlineData("paged-", "/v1/topics?prefix=paged-", "topics", "topic")]
    [InlineData("with-groups/groups/paged-", "with-groups/groups?prefix=paged-", "groups", "group")]
    public async Task A_list_comes_in_pages(string path, string list, string field, string name)
    {
        foreach (var each in new[] { path[..^1], $"{path}b", $"{path}a", $"{path}a.", $"{path}B", $"{path[..^1]}s" })
        {
            await node.CallAsync(201, $"PUT {each}", "{}");
        }

        Assert.Equal("paged-B paged-a paged-a. paged-b", await ListAsync(""));
        Assert.Equal("paged-B paged-a, next paged-a", await ListAsync("&limit=2"));
        Assert.Equal("paged-a. paged-b", await ListAsync("&limit=2&after=paged-a"));
        Assert.Equal("", await ListAsync("&limit=99999999999&after=paged-b"));
        await node.CallAsync(400, $"GET {list}&limit=0");

        async Task<string> ListAsync(string query)
        {
            var page = await node.CallAsync(200, $"GET {list}{query}");
            var names = string.Join(' ', page.GetProperty(field).EnumerateArray().Select(each => each.GetProperty(name).GetString()));
            return page.TryGetProperty("next", out var next) ? $"{names}, next {next}" : names;
        }
    }

    [Fact]
    public async Task A_media_type_of_JSON_keeps_all_parameters_but_its_charset()
    {
        const string Type = "Content-Type: application/x+json; charset=utf-8; v=\"2;a\"";
        await node.CallAsync(201, "POST versioned/events", "1", "ce-specversion: 1.0", "ce-id: 1", "ce-source: /s", "ce-type: t", Type);
        var stored = Assert.Single(await PageAsync("versioned/events?format=cloudevents"));
        Assert.Equal("application/x+json; v=\"2;a\"", stored.GetProperty("datacontenttype").GetString());
    }

    [Theory]
    [InlineData("", "{'key':'k','messageId':'a','data':1}", true)]
    [InlineData("", "{'events':[1,{'headers':{},'data':1}]}", true)]
    [InlineData("", "{'events':[1],'expectedLastOffset':0}", true)]
    [InlineData("", "{'messageId':'a','data':1,'own':2}", false)]
    [InlineData("", "{'data':{'messageId':'a','data':1}}", false)]
    [InlineData("?envelope=false", "{'messageId':'a','data':1}", false)]
    [InlineData("?envelope=true", "{'messageId':'a','data':{'data':1}}", false)]
    public async Task An_envelope_that_is_taken_for_data_is_published_with_a_warning(string query, string body, bool warns)
    {
        var answer = await node.CallAsync(201, $"POST unasked/events{query}", body.Replace('\'', '"'));
        Assert.Equal(warns, $"{answer}".Contains("envelope=true"));
    }

    [Fact]
    public async Task An_idempotency_key_names_the_events_of_all_batches()
    {
        const string Body = """{"batches": [{"topic": "once-a", "events": [1, 2]}, {"topic": "once-b", "events": [3]}]}""";
        await node.CallAsync(201, "POST /v1/events", Body, "Idempotency-Key: k");
        await node.CallAsync(201, "POST /v1/events", Body, "Idempotency-Key: k");
        JsonElement[] stored = [.. await PageAsync("once-a/events"), .. await PageAsync("once-b/events")];
        Assert.Equal(["k", "k#2", "k#3"], stored.Select(each => each.GetProperty("messageId").GetString()));
    }

    [Theory]
    [InlineData("""{"key": "a", "data": 1, "messageID": "x"}""", "messageID")]
    [InlineData("""{"events": [{"data": 1, "header": {}}]}""", "header")]
    [InlineData("""{"events": [1], "expectedLastOfset": 7}""", "expectedLastOfset")]
    public async Task A_misspelt_field_of_an_envelope_is_refused(string body, string field)
    {
        var refusal = await node.CallAsync(400, "POST misspelt/events?envelope=true", body);
        Assert.Contains($"has \"{field}\", which is not known", refusal.GetProperty("error").GetString());
    }

    [Theory]
    [InlineData("own-id", """{"messageId":"m1","type":"sent","data":1}""")]
    [InlineData("own-headers", """{"headers":["a"],"data":1}""")]
    [InlineData("own-offset", """{"expectedLastOffset":7,"data":1}""")]
    [InlineData("own-list", """{"expectedLastOffset":7,"events":[1]}""")]
    public async Task Data_that_look_like_an_envelope_are_stored_whole(string topic, string data)
    {
        await node.CallAsync(201, $"POST {topic}/events", data);
        await node.CallAsync(201, $"POST {topic}/events", $$"""{"events":[{{data}}]}""");
        await node.CallAsync(400, $"POST {topic}/events?envelope=yes", data);
        Assert.Equal([data, data], (await PageAsync($"{topic}/events")).Select(each => each.GetProperty("data").GetRawText()));
    }

    [Fact]
    public async Task A_command_fetches_no_more_events_than_the_settings_allow()
    {
        var most = node.Node.Settings.Events.MaxFetchEvents;
        await node.CallAsync(201, "POST many/events", JsonSerializer.Serialize(new { events = new int[most + 1] }));
        var fetch = new { topic = "many", group = "g", member = "m", maxEvents = int.MaxValue, redeliverAfterMs = 1000 };
        var answer = await node.CallAsync(200, "POST /v1/commands", JsonSerializer.Serialize(new { operations = new[] { new { fetch } } }));
        Assert.Equal(most, answer.GetProperty("results")[0].GetProperty("fetched").GetProperty("events").GetArrayLength());
    }

    [Theory]
    [InlineData("""{"put": {"key": "a b!"}}""", "operations[1].put.key is not base64")]
    [InlineData("""{"startSaga": {"id": "s", "definition_json": {"name": "x"}}}""", "startSaga.definition_json is not base64")]
    [InlineData("""{"publish": {"topic": "t", "events": [{"data": "MQ=="}, {"data": 1}]}}""", "publish.events[1].data is not base64")]
    [InlineData("""{"put": {"key": "YQ==", "lease": "soon"}}""", "operations[1].put.lease: ")]
    [InlineData("""{"put": {"kye": "YQ=="}}""", "operations[1].put: Unknown field: kye")]
    [InlineData("""{"publish": {"events": {"data": "MQ=="}}}""", "operations[1].publish.events: ")]
    [InlineData("""{"put": {"\ud83d": 1}}""", "the body is not a command: operations[1].put: ")]
    public async Task A_wrong_field_of_a_command_is_named(string operation, string message)
    {
        var refusal = await node.CallAsync(400, "POST /v1/commands", $$$"""{"operations": [{"put": {"key": "YQ=="}}, {{{operation}}}]}""");
        Assert.Contains(message, refusal.GetProperty("error").GetString());
    }

    [Fact]
    public async Task An_ignored_parameter_or_field_is_named_in_the_answer()
    {
        var published = await node.CallAsync(201, "POST typos/events?expectedLastOfset=7&envelope=true", "1");
        Assert.Contains("'expectedLastOfset' is ignored", Assert.Single(published.GetProperty("warnings").EnumerateArray()).GetString());
        var page = await node.CallAsync(200, "GET typos/events?form=now&max=1");
        Assert.Contains("'form' is ignored", Assert.Single(page.GetProperty("warnings").EnumerateArray()).GetString());
        Assert.False((await node.CallAsync(200, "GET typos/events?from=1")).TryGetProperty("warnings", out _));

        var fetched = await node.CallAsync(200, "POST typos/groups/g/fetch", """{"member": "m", "from": "now"}""");
        Assert.Contains("'from' is ignored", Assert.Single(fetched.GetProperty("warnings").EnumerateArray()).GetString());

        using var stream = new StreamReader(await node.Http.GetStreamAsync("typos/events?fo%0Arm=now"));
        Assert.StartsWith(@": the query parameter 'fo\nrm' is ignored", await stream.ReadLineAsync());
    }

    [Fact]
    public async Task Completing_up_to_the_first_event_of_an_answer_covers_no_redriven_event_behind_it()
    {
        const string Three = """{"events": [{"key": "k", "data": 1}, {"key": "k", "data": 2}, {"key": "k", "data": 3}]}""";
        await node.CallAsync(201, "POST behind/events", Three);
        await ReceiveAsync();
        await node.CallAsync(200, "POST behind/groups/g/dead-letter", """{"member": "m", "generation": 1, "offsets": [1]}""");
        await node.CallAsync(200, "POST behind/groups/g/redrive");
        foreach (var offset in new long[] { 2, 3, 1 })
        {
            Assert.Equal(offset, (await ReceiveAsync())[0]);
            var upTo = $$"""{"member": "m", "generation": 1, "upTo": {{offset}}}""";
            Assert.Equal(1, (await node.CallAsync(200, "POST behind/groups/g/complete", upTo)).GetProperty("count").GetInt32());
        }

        await node.CallAsync(201, "POST behind/events", Three);
        Assert.Equal([4, 5, 6], await ReceiveAsync());

        async Task<List<long>> ReceiveAsync() =>
            [.. (await node.CallAsync(200, "POST behind/groups/g/receive", """{"member": "m"}""")).GetProperty("events").EnumerateArray()
                .Select(each => each.GetProperty("offset").GetInt64())];
    }

    [Fact]
    public async Task A_member_that_asks_for_several_events_of_a_key_gets_them_also_after_a_redrive()
    {
        await node.CallAsync(201, "POST several/events", """{"events": [{"key": "k", "data": 1}, {"key": "k", "data": 2}]}""");
        await node.CallAsync(200, "POST several/groups/g/receive", """{"member": "m"}""");
        await node.CallAsync(200, "POST several/groups/g/dead-letter", """{"member": "m", "generation": 1, "offsets": [1]}""");
        await node.CallAsync(200, "POST several/groups/g/redrive");
        var answer = await node.CallAsync(200, "POST several/groups/g/receive", """{"member": "m", "onePerKey": false}""");
        Assert.Equal([2, 1], answer.GetProperty("events").EnumerateArray().Select(each => each.GetProperty("offset").GetInt32()));
    }

    [Fact]
    public async Task An_idempotency_key_names_a_saga_that_has_no_ID()
    {
        const string Start = """{"definition": {"name": "waiting", "steps": [{"name": "wait", "signal": "go"}]}}""";
        var first = $"{await node.CallAsync(201, "POST /v1/sagas", Start, "Idempotency-Key: order 1/0")}";
        Assert.Equal(first, $"{await node.CallAsync(201, "POST /v1/sagas", Start, "Idempotency-Key: order 1/0")}");
        Assert.NotEqual(first, $"{await node.CallAsync(201, "POST /v1/sagas", Start, "Idempotency-Key: order 2/0")}");
        var other = await node.CallAsync(409, "POST /v1/sagas", $$"""{"input": 2, {{Start[1..]}}""", "Idempotency-Key: order 1/0");
        Assert.EndsWith("the header Idempotency-Key decides the id", other.GetProperty("error").GetString());
    }

    [Fact]
    public async Task A_name_with_other_letters_is_told_to_use_ASCII() =>
        Assert.EndsWith("all in ASCII", (await node.CallAsync(400, "POST K%C3%B6ln/events", "1")).GetProperty("error").GetString());

    [Fact]
    public async Task A_redrive_counts_dead_letters_of_which_no_copy_is_left()
    {
        await node.CallAsync(201, "PUT gone", """{"removeConsumed": true}""");
        await node.CallAsync(201, "POST gone/events", "1");
        await node.CallAsync(200, "POST gone/groups/g/receive", """{"member": "m"}""");
        await node.CallAsync(200, "POST gone/groups/g/dead-letter", """{"member": "m", "generation": 1, "offsets": [1]}""");
        await node.CallAsync(200, "DELETE gone.g.dead");
        Assert.Equal("""{"count":0,"gone":1}""", $"{await node.CallAsync(200, "POST gone/groups/g/redrive")}");
        Assert.StartsWith("""{"count":0,"unchanged":"none was left""", $"{await node.CallAsync(200, "POST gone/groups/g/redrive")}");
    }

    [Theory]
    [InlineData("PUT x", """{"maxAge": 1}""", "has \"maxAge\", which is not known; there are maxAgeMs")]
    [InlineData("PUT x", """{"maxAgeMs": "7d"}""", "\"maxAgeMs\" must be a whole number")]
    [InlineData("PUT x", """{"maxEvents": -1}""", "maxEvents is -1: give 0 or more")]
    [InlineData("PUT x", "null", "must be a JSON object")]
    [InlineData("PUT x", """{"\ud83d": 1}""", "half of a surrogate pair")]
    [InlineData("PUT x/groups/g", """{"deadLetterTopic": "x"}""", "cannot take its own dead letters")]
    [InlineData("PUT x/groups/g", """{"webhook": {"url": "hook", "secret": "s"}}""", "must begin with http://")]
    [InlineData("PUT x/groups/g", """{"webhook": {"url": "hook"}}""", "needs \"secret\"")]
    [InlineData("PUT x/groups/g?form=now", null, "form is not known")]
    [InlineData("PUT x/groups/g?from=9", null, "is 9: give 1 to 1")]
    [InlineData("POST x/groups/g/receive", null, "needs \"member\"")]
    [InlineData("POST x/groups/g/complete", """{"member": "m", "generation": 1}""", "give offsets or upTo")]
    [InlineData("POST x/groups/g/seek", """{"to": "01/02/2030"}""", "or a time like")]
    [InlineData("POST /v1/events", """{"batches": []}""", "at least one event")]
    [InlineData("POST /v1/events", """{"batches": [{"topic": "x", "events": [{"data": 1, "kee": "a"}]}]}""", "has \"kee\"")]
    [InlineData("PUT x/groups/g", """{"webhook": {"url": "http://127.0.0.1:1", "secret": "{secret.f}"}}""", "{secrets.NAME}")]
    [InlineData("PUT x/groups/g", """{"webhook": {"url": "http://127.0.0.1:1", "secret": "{secrets.f} "}}""", "{secrets.NAME}")]
    public async Task A_wrong_request_is_told_its_cause(string request, string? body, string cause) =>
        Assert.Contains(cause, (await node.CallAsync(400, request, body)).GetProperty("detail").GetString());

    [Fact]
    public async Task Readers_and_read_models_are_told_what_retention_has_removed()
    {
        await node.CallAsync(201, "PUT kept", """{"maxEvents": 1}""");
        await node.CallAsync(201, "POST kept/events", """{"events": [{"id": "a"}, {"id": "b"}, {"id": "c"}]}""");
        Assert.Equal(3, (await node.CallAsync(410, "GET kept/events?from=2")).GetProperty("firstOffset").GetInt64());
        using var stream = await node.Http.GetAsync("kept/events?from=2", HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(410, (int)stream.StatusCode);
        Assert.Single(await PageAsync("kept/events"));
        Assert.Equal("""[["c",2]]""", await RowsAsync());
        await node.CallAsync(200, "DELETE kept");
        using var missing = await node.Http.GetAsync("kept");
        Assert.Equal((404, "application/problem+json"), ((int)missing.StatusCode, missing.Content.Headers.ContentType!.MediaType));
        await node.CallAsync(201, "POST kept/events", """{"id": "d"}""");
        Assert.Equal("""[["c",2],["d",2]]""", await RowsAsync());

        async Task<string> RowsAsync()
        {
            const string Query = "GET /v1/query?sql=select+id,events+from+kept,_skipped+order+by+id&acceptIncomplete=true";
            return $"{(await node.CallAsync(200, Query)).GetProperty("rows")}";
        }
    }

    [Fact]
    public async Task Keys_count_for_the_size_of_a_page()
    {
        var large = $$"""{"key": "{{new string('k', 600_000)}}", "data": 1}""";
        await node.CallAsync(201, "POST keyed/events", $$"""{"events": [{{large}}, {{large}}]}""");
        Assert.Single(await PageAsync("keyed/events"));
    }

    [Fact]
    public Task An_empty_condition_is_refused() => node.CallAsync(400, "POST unset/events?expectedLastOffset=", "1");

    [Fact]
    public async Task A_command_cannot_store_a_mistyped_secret()
    {
        var refusal = await node.CallAsync(400, "POST /v1/commands", """
            {"operations": [{"topicChange": {"topic": "t", "group": "g", "configureGroup": {
                "redeliverAfterMs": 1000, "sessionTimeoutMs": 10000, "backoffMs": 1000, "maxBackoffMs": 1000,
                "webhook": {"url": "http://127.0.0.1:1/", "secret": "{secret.mail}"}}}}]}
            """);
        Assert.Contains("secrets.", refusal.GetProperty("error").GetString());
    }

    [Fact]
    public async Task The_leader_makes_a_dead_letter_although_no_member_asks_any_more()
    {
        await node.CallAsync(201, "PUT idle/groups/g", """{"maxAttempts": 1, "redeliverAfterMs": 1}""");
        await node.CallAsync(201, "POST idle/events", "1");
        await node.CallAsync(200, "POST idle/groups/g/receive", """{"member": "m"}""");
        var dead = await node.Client.Topics.SubscribeAsync("idle.g.dead").FirstAsync().AsTask().WaitAsync(LocalCluster.Patience);
        Assert.Equal("not acknowledged in time", dead.Headers["dead-letter-reason"]);
    }

    [Fact]
    public async Task An_older_route_answers_with_problem_details_on_request()
    {
        Assert.Equal(2, (await node.CallAsync(400, "POST x/events", "{")).GetPropertyCount());
        var problem = await node.CallAsync(400, "POST x/events", "{", "Accept: application/problem+json");
        Assert.Equal(("Bad Request", "invalid"), (problem.GetProperty("title").GetString(), problem.GetProperty("code").GetString()));
    }

    private async Task<JsonElement[]> PageAsync(string path, params string[] headers) =>
        [.. (await node.CallAsync(200, $"GET {path}", null, headers)).GetProperty("events").EnumerateArray()];
}
