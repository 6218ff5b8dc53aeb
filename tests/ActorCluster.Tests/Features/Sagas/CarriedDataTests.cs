using ActorCluster.Client;
using Xunit;
using static ActorCluster.Tests.Sagas.SagaHost;

namespace ActorCluster.Tests.Sagas;

/// <summary>Data on their way through a saga: into conditions, children and the bodies of calls.</summary>
[Collection(nameof(SagaHost))]
public sealed class CarriedDataTests(SagaHost host)
{
    private const string Checks = "{'name':'large','action':{'url':'@/check?size=300000'}},{'name':'small','action':{'url':'@/check'}}";
    private const string Child = "{'name':'child','saga':{'definition':{'name':'c','steps':[" + Checks + "]}}}";

    [Theory]
    [InlineData(Checks, "'{outputs.large.review}','equals':true", false)]
    [InlineData(Checks, "'{outputs.large.review}','exists':true", false)]
    [InlineData(Checks, "'{outputs.large}','in':['no']", false)]
    [InlineData(Checks, "'{outputs.large}','exists':true", true)]
    [InlineData(Checks, "'{outputs.small.review}','equals':true", true)]
    [InlineData(Child, "'{outputs.child.large.review}','equals':true", false)]
    [InlineData(Child, "'{outputs.child.small.review}','equals':true", true)]
    public async Task A_condition_does_not_take_a_lost_output_for_a_missing_value(string before, string test, bool isDecided)
    {
        var saga = await host.RunAsync(before + ",{'name':'review','sleep':'1ms','when':{'value':" + test + "}}");
        Assert.Equal(isDecided ? SagaStatus.Completed : SagaStatus.Compensated, saga.Status);
        Assert.Matches(isDecided ? "^$" : "^review: its condition needs .* not kept whole", saga.Error ?? "");
    }

    [Fact]
    public Task A_condition_on_a_step_that_its_child_does_not_have_is_refused_at_the_start() => RefusedAsync(
        "has no step 'review'",
        host.StartAsync(Child + ",{'name':'a','sleep':'1ms','when':{'not':{'value':'{outputs.child.review}','equals':true}}}"));

    [Theory]
    [InlineData(Checks, "large")]
    [InlineData(Child, "child")]
    public async Task A_lost_output_is_no_input_for_a_child(string before, string step)
    {
        var child = "'definition':{'name':'c','steps':[{'name':'a','sleep':'1ms'}]}";
        var saga = await host.RunAsync(before + ",{'name':'next','saga':{'input':{'r':'{outputs." + step + "}'}," + child + "}}");
        Assert.Contains("not kept whole", saga.Error);
    }

    [Fact]
    public void An_emoji_is_stored_as_itself_and_a_text_that_spells_its_escape_stays_that_text() =>
        Assert.Equal(@"""\\🍵\\uD83C\\uDF75""", JsonText.Of(@"\🍵\uD83C\uDF75"));

    [Fact]
    public async Task Letters_outside_ASCII_do_not_grow_on_their_way_to_an_event_a_child_and_back()
    {
        var text = new string('ж', 300_000);
        var definition = host.Define(
            "{'name':'k','saga':{'definition':{'name':'c','steps':[{'name':'w','signal':'go'}]}}},"
            + "{'name':'a','action':{'keys':{'put':[{'key':'letters','value':'{outputs.k.w.text}'}]}}}",
            "'topic':'letters',");
        var id = await host.Client.Sagas.StartAsync(definition, new { text });
        await host.WaitsAsync($"{id}:k", "signal");
        await host.Client.Sagas.SignalAsync($"{id}:k", "go", new { text });
        Assert.Equal(SagaStatus.Completed, (await host.EndAsync(id)).Status);
    }

    [Fact]
    public async Task An_event_that_is_no_text_arrives_in_base64()
    {
        var id = await host.StartAsync(
            "{'name':'e','event':{'topic':'scans','type':'t'}},{'name':'a','action':{'url':'@/a','body':'{outputs.e}'}}");
        await host.Node.Topics.PublishAsync("scans", [new Core.Events.NewEvent("t", id, new byte[] { 0, 255 })]);
        await host.EndAsync(id);
        Assert.Equal("POST /a \"AP8=\"", host.Service.Calls.Single());
    }

    [Theory]
    [InlineData("text/xml", "'<a>{input.name}</a>'", "<a>A&amp;B]]&gt;</a>")]
    [InlineData("text/xml", "'<!-- <![CDATA[ -->{input.name}'", "<!-- <![CDATA[ -->A&amp;B]]&gt;")]
    [InlineData("application/soap+xml", "'<![CDATA[{input.name}]]>{input.name}'", "<![CDATA[]]>A&amp;B]]&gt;<![CDATA[]]>A&amp;B]]&gt;")]
    [InlineData("application/XML; charset=utf-8", "'{input.name}'", "A&B]]>")]
    [InlineData("application/x-www-form-urlencoded", "{'to':'{input.name}','n':1.5,'no':null}", "to=A%26B%5D%5D%3E&n=1.5")]
    [InlineData("application/x-www-form-urlencoded", "{'a':[{'b':true}]}", "a%5B0%5D%5Bb%5D=true")]
    [InlineData("application/x-www-form-urlencoded", "'{input}'", "name=A%26B%5D%5D%3E")]
    public async Task A_body_is_written_in_the_format_that_its_type_names(string type, string body, string sent)
    {
        var step = "{'name':'a','action':{'url':'@/a','headers':{'Content-Type':'" + type + "'},'body':" + body + "}}";
        await host.RunAsync(step, new { name = "A&B]]>" });
        Assert.Equal($"POST /a {sent}", host.Service.Calls.Single());
    }

    [Theory]
    [InlineData("<a>{input.name}</a>", 0x00)]
    [InlineData("<a><![CDATA[{input.name}]]></a>", 0x1B)]
    [InlineData("<a>{saga.id}{input.name}</a>", 0xFFFF)]
    [InlineData("{input.name}", 0x0B)]
    public async Task A_value_that_XML_cannot_carry_fails_its_step_before_the_call(string body, int character)
    {
        var saga = await host.RunAsync(XmlStep(body), new { name = $"a{(char)character}b" });

        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.Contains($"{{input.name}} has the character U+{character:X4}, which XML cannot carry", saga.Error);
        Assert.Empty(host.Service.Calls);
    }

    [Fact]
    public async Task An_XML_body_carries_tabs_line_breaks_and_emoji()
    {
        await host.RunAsync(XmlStep("<a>{input.name}</a>"), new { name = "a\t\r\n🍵" });
        Assert.Equal("POST /a <a>a\t\r\n🍵</a>", host.Service.Calls.Single());
    }

    [Theory]
    [InlineData("", "ActorCluster")]
    [InlineData("'user-agent':'shop'", "shop")]
    public async Task A_call_names_its_sender(string headers, string sent)
    {
        await host.RunAsync("{'name':'a','action':{'url':'@/a','headers':{" + headers + "}}}");
        Assert.Contains($"User-Agent: {sent}", host.Service.Headers.Single().Split('\n'));
    }

    private static string XmlStep(string body) =>
        "{'name':'a','action':{'url':'@/a','headers':{'Content-Type':'text/xml'},'body':'" + body + "'}}";
}
