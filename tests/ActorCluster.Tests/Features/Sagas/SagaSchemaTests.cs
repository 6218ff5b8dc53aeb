using System.Text;
using System.Text.Json;
using ActorCluster.Sagas;
using ActorCluster.Sagas.HttpCalls;
using Json.Schema;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>The schema that editors get takes what the product takes, and refuses what it refuses.</summary>
public class SagaSchemaTests
{
    private const string Steps = "\"steps\":[{\"name\":\"a\",\"action\":{\"url\":\"http://h\"}}]";

    internal static readonly JsonSchema Schema = Read();

    [Theory]
    [InlineData("{\"name\":\"x\",STEPS}", true)]
    [InlineData("{\"$schema\":\"http://n/v1/schemas/saga.json\",\"name\":\"x\",STEPS}", true)]
    [InlineData("{\"name\":\"x\",\"topic\":\"t\",\"maxAttempts\":7,\"backoff\":{\"min\":\"1ms\",\"max\":\"2m\"},\"stepTimeout\":\"5s\",STEPS}", true)]
    [InlineData("{\"name\":\"x\",\"steps\":[{\"name\":\"a b\",\"action\":{\"method\":\"PUT\",\"url\":\"http://h\",\"body\":[1,null],\"headers\":{\"X-A\":\"b\"},\"breaker\":\"c\"},\"compensation\":{\"url\":\"http://h\"}}]}", true)]
    [InlineData("[]", false)]
    [InlineData("{STEPS}", false)]
    [InlineData("{\"name\":\"a b\",STEPS}", false)]
    [InlineData("{\"name\":\"x\"}", false)]
    [InlineData("{\"name\":\"x\",\"steps\":[]}", false)]
    [InlineData("{\"name\":\"x\",\"step\":1,STEPS}", false)]
    [InlineData("{\"name\":\"x\",\"maxAttempts\":3.0,STEPS}", true)]
    [InlineData("{\"name\":\"x\",\"maxAttempts\":0,STEPS}", false)]
    [InlineData("{\"name\":\"x\",\"maxAttempts\":1.5,STEPS}", false)]
    [InlineData("{\"name\":\"x\",\"backoff\":{\"min\":\"1ms\"},STEPS}", false)]
    [InlineData("{\"name\":\"x\",\"stepTimeout\":\"soon\",STEPS}", false)]
    [InlineData("{\"name\":\"x\",\"steps\":[{\"name\":\"a\"}]}", false)]
    [InlineData("{\"name\":\"x\",\"steps\":[{\"name\":\"a\",\"action\":{}}]}", false)]
    [InlineData("{\"name\":\"x\",\"steps\":[{\"name\":\"a\",\"action\":{\"url\":\"http://h\",\"headers\":{\"X-A\":1}}}]}", false)]
    [InlineData("{\"name\":\"x\",\"steps\":[{\"name\":\"a\",\"action\":{\"url\":\"http://h\",\"method\":\"P T\"}}]}", false)]
    [InlineData("{\"name\":\"x\",\"steps\":[{\"name\":\"a\",\"action\":{\"url\":\"http://h\"},\"undo\":{}}]}", false)]
    public void It_agrees_with_the_product(string json, bool isDefinition)
    {
        json = json.Replace("STEPS", Steps, StringComparison.Ordinal);
        using var document = JsonDocument.Parse(json);
        Assert.Equal(isDefinition, Schema.Evaluate(document.RootElement).IsValid);
        Assert.Equal(isDefinition, Record.Exception(() => Parse(json)) is null);
    }

    [Theory]
    [InlineData("'sleep':'7d'", true)]
    [InlineData("'sleep':'1h30m'", true)]
    [InlineData("'sleep':'1.5 min'", true)]
    [InlineData("'sleep':'P1DT5M'", true)]
    [InlineData("'sleep':'1.02:00:00.5000000'", true)]
    [InlineData("'action':{'url':'http://h'},'timeout':'00:00:05'", true)]
    [InlineData("'sleep':'02:00'", false)]
    [InlineData("'sleep':'24:00:00'", false)]
    [InlineData("'sleep':'P5M'", false)]
    [InlineData("'sleep':'7 days'", false)]
    [InlineData("'sleep':'1s','pivot':true", false)]
    [InlineData("'sleepUntil':'{input.at}'", true)]
    [InlineData("'signal':'a b'", false)]
    [InlineData("'signal':'go','onTimeout':'continue'", false)]
    [InlineData("'signal':'go','when':{'not':{'value':'{input.a}','equals':null}}", true)]
    [InlineData("'signal':'go','when':{'value':'{input.a}','atLeast':1,'atMost':2}", false)]
    [InlineData("'signal':'go','when':{'value':'{input.a}','atLeast':'1'}", false)]
    [InlineData("'event':{'topic':'t'}", false)]
    [InlineData("'saga':{'definition':'other'},'timeout':'1h'", true)]
    [InlineData("'saga':{'definition':{'name':'other'}}", false)]
    [InlineData("'action':{'keys':{}}", false)]
    [InlineData("'action':{'keys':{'if':[{'key':'a'}]}}", false)]
    [InlineData("'action':{'url':'http://h','publish':{'topic':'t'}}", false)]
    [InlineData("'action':{'url':'http://h'},'backoff':{'min':'1s','max':'1h','jitter':2}", false)]
    [InlineData("'forEach':'{input.items}','sleep':'{item.wait}'", true)]
    [InlineData("'forEach':'{input}','signal':'go','pivot':true", false)]
    [InlineData("'forEach':'{outputs.a}','sleep':'1s'", false)]
    [InlineData("'forEach':[1,2],'sleep':'1s'", false)]
    public void It_agrees_on_each_kind_of_step(string fields, bool isStep) =>
        It_agrees_with_the_product($"{{'name':'x','steps':[{{'name':'a',{fields}}}]}}".Replace('\'', '"'), isStep);

    [Fact]
    public void Its_address_is_not_kept_with_a_saga()
    {
        var definition = Parse("{ \"$schema\": \"http://n\", \"name\": \"x\", \"steps\": [ {\"name\": \"$schema\", \"action\": {\"url\": \"http://h\", \"body\": {\"$schema\": 1}} } ] }");
        Assert.Equal("{\"name\": \"x\",\"steps\": [ {\"name\": \"$schema\", \"action\": {\"url\": \"http://h\", \"body\": {\"$schema\": 1}} } ]}", Encoding.UTF8.GetString(definition.Json.Span));
    }

    private static SagaDefinition Parse(string json) =>
        JsonSagaDefinition.Parse(Encoding.UTF8.GetBytes(json), new HttpSteps(new HttpClient(), NoGuard.Instance));

    private static JsonSchema Read()
    {
        using var reader = new StreamReader(typeof(SagaDefinition).Assembly.GetManifestResourceStream("saga.schema.json")!);
        return JsonSchema.FromText(reader.ReadToEnd());
    }
}
