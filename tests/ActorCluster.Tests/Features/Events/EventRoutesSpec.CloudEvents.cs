using Xunit;

namespace ActorCluster.Tests.Events;

/// <content>CloudEvents in all their modes.</content>
public sealed partial class EventRoutesSpec
{
    [Theory]
    [InlineData("digits", "", "MTIz")]
    [InlineData("wide", "\"datacontenttype\": \"text/plain; charset=utf-16le\",", "aABpAA==")]
    [InlineData("chinese", "\"datacontenttype\": \"text/plain; charset=UTF-16LE\",", "YE99WQ==")]
    public async Task Bytes_of_a_CloudEvent_that_look_like_JSON_or_text_stay_bytes(string topic, string type, string data)
    {
        var body = $$"""{"specversion": "1.0", "id": "1", "source": "/s", "type": "t", {{type}} "data_base64": "{{data}}"}""";
        await node.CallAsync(201, $"POST {topic}/events", body, Structured);
        Assert.Equal(data, Assert.Single(await PageAsync($"{topic}/events?format=cloudevents")).GetProperty("data_base64").GetString());
    }

    [Theory]
    [InlineData("null-text", "'datacontenttype':'text/plain','data':null", "'key':'','data':''")]
    [InlineData("empty-type", "'datacontenttype':'','data':[1]", "'key':'','data':[1]")]
    [InlineData("empty-key", "'partitionkey':'','subject':'s','data':1", "'key':'s','data':1")]
    public async Task Empty_fields_of_a_CloudEvent_count_as_missing(string topic, string fields, string expected)
    {
        var body = $"{{'specversion':'1.0','id':'1','source':'/s','type':'t',{fields}}}";
        await node.CallAsync(201, $"POST {topic}/events", body.Replace('\'', '"'), Structured);
        Assert.Contains(expected.Replace('\'', '"'), $"{Assert.Single(await PageAsync($"{topic}/events"))}");
    }

    [Theory]
    [InlineData("needs ce-specversion", "ce-time: 2030-01-31T12:00:00Z")]
    [InlineData("time is 'yesterday'", "ce-time: yesterday", "ce-specversion: 1.0")]
    public async Task A_doubtful_CloudEvent_is_published_with_a_warning(string warning, params string[] headers)
    {
        var answer = await node.CallAsync(201, "POST doubtful/events", "1", ["ce-id: 1", "ce-source: /s", "ce-type: t", .. headers]);
        Assert.Contains(warning, Assert.Single(answer.GetProperty("warnings").EnumerateArray()).GetString());
    }

    [Fact]
    public async Task CloudEvents_of_every_mode_come_out_as_they_went_in()
    {
        const string Head = """ "specversion": "1.0", "source": "/shop", "type": "placed" """;
        string[] binary = ["ce-specversion: 1.0", "ce-source: /shop", "ce-type: placed", "CE-Subject: K%C3%B6ln"];
        await node.CallAsync(201, "POST ce/events", $$"""{ {{Head}}, "id": "1", "partitionkey": "k", "data": [1] }""", Structured);
        await node.CallAsync(201, "POST ce/events", "42", [.. binary, "ce-id: 2", "Content-Type: text/plain"]);
        await node.CallAsync(201, "POST ce/events", "\uFEFF[3]", [.. binary, "ce-id: 3", "Content-Type: application/json"]);
        await node.CallAsync(201, "POST ce/events", $$"""[{ {{Head}}, "id": "2" }, { {{Head}}, "id": "4", "data_base64": "AP8=" }]""",
            "Content-Type: application/cloudevents-batch+json");
        var events = await PageAsync("ce/events?format=cloudevents");
        Assert.Equal(["1", "2", "3", "4"], events.Select(each => each.GetProperty("id").GetString()));
        Assert.Equal(
            ["\"data\":[1]", "\"data\":\"42\"", "\"data\":[3]", "\"data_base64\":\"AP8=\""],
            events.Select(each => each.EnumerateObject().Last().ToString()));
        Assert.Equal(["k", "Köln", "Köln", ""], (await PageAsync("ce/events")).Select(each => each.GetProperty("key").GetString()));
        Assert.Contains("needs the attribute", $"{await node.CallAsync(400, "POST ce/events", $"{{{Head}}}", Structured)}");
    }
}
