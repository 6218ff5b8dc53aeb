using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using ActorCluster.Sagas;
using ActorCluster.Sagas.HttpCalls;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>Definitions in JSON: what they call, what an answer means, and what is no definition.</summary>
public class JsonSagaDefinitionTests
{
    private const string Order =
        """
        { "name": "order", "topic": "orders", "maxAttempts": 7, "backoff": { "min": "200ms", "max": "10s" }, "stepTimeout": "1m",
          "steps": [
            { "name": "reserve",
              "action": { "url": "{input.stock}/reservations/{saga.id}?by={input.customer.name}",
                          "body": { "sku": "{input.items[0].sku}", "count": "{input.items[0].count}", "text": "{saga.id}: {input.customer}", "gift": true },
                          "headers": { "X-Customer": "{input.customer.name}" }, "breaker": "stock" },
              "compensation": { "method": "DELETE", "url": "http://stock/reservations/{outputs.reserve.number}" } },
            { "name": "ship", "action": { "method": "PUT", "url": "http://shipping/x" } } ] }
        """;

    private const string Input =
        """{"stock":"http://stock","customer":{"name":"A & B"},"items":[{"sku":"s-1","count":2}]}""";

    private readonly FakeServer server = new();

    [Fact]
    public void Everything_that_a_definition_says_is_read()
    {
        var definition = Parse(Order);
        Assert.Equal("order", definition.Name);
        Assert.Equal("orders", definition.Topic);
        Assert.Equal(7, definition.MaxAttempts);
        Assert.Equal((TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10)), definition.Backoff);
        Assert.Equal(TimeSpan.FromMinutes(1), definition.StepTimeout);
        Assert.Equal(["reserve", "ship"], definition.Steps.Select(step => step.Name));
        Assert.Null(definition.Steps[1].Compensation);
        Assert.Equal(Order, Encoding.UTF8.GetString(definition.Json.Span));
    }

    [Fact]
    public async Task A_call_is_filled_from_the_input_and_the_outputs_and_carries_its_key()
    {
        var step = Parse(Order).Steps[0];
        Assert.Equal("""{"number":17}""", await step.Action(Context(), default));
        await step.Compensation!(Context(("reserve", """{"number":17}""")), default);
        Assert.Equal(
            [
                """POST http://stock/reservations/o-1?by=A%20%26%20B key=o-1/0/action customer=A & B """
                + """{"sku":"s-1","count":2,"text":"o-1: {\u0022name\u0022:\u0022A \u0026 B\u0022}","gift":true}""",
                "DELETE http://stock/reservations/17 key=o-1/0/action customer= ",
            ],
            server.Requests);
    }

    [Fact]
    public async Task A_value_that_is_missing_fails_for_good()
    {
        const string Json = """{"name":"x","steps":[{"name":"a","action":{"url":"http://h/{outputs.b.c}/{input.nothing}"}}]}""";
        var definition = JsonSagaDefinition.ParseRunning(Encoding.UTF8.GetBytes(Json), new HttpSteps(new HttpClient(server), NoGuard.Instance));
        var failure = await Assert.ThrowsAsync<SagaStepFailedException>(() => definition.Steps[0].Action(Context(), default));
        Assert.Equal("there is no value for {outputs.b.c}: no output of step 'b' is known", failure.Message);
        failure = await Assert.ThrowsAsync<SagaStepFailedException>(() => definition.Steps[0].Action(Context(("b", """{"c":1}""")), default));
        Assert.Equal("there is no value for {input.nothing}", failure.Message);
        Assert.Empty(server.Requests);
    }

    [Theory]
    [InlineData(HttpStatusCode.OK, null)]
    [InlineData(HttpStatusCode.NoContent, null)]
    [InlineData(HttpStatusCode.BadRequest, typeof(SagaStepFailedException))]
    [InlineData(HttpStatusCode.NotFound, typeof(SagaStepFailedException))]
    [InlineData(HttpStatusCode.NotModified, typeof(SagaStepFailedException))]
    [InlineData(HttpStatusCode.RequestTimeout, typeof(HttpRequestException))]
    [InlineData(HttpStatusCode.TooManyRequests, typeof(HttpRequestException))]
    [InlineData(HttpStatusCode.InternalServerError, typeof(HttpRequestException))]
    [InlineData(HttpStatusCode.ServiceUnavailable, typeof(HttpRequestException))]
    public async Task An_answers_status_says_whether_to_try_again(HttpStatusCode status, Type? thrown)
    {
        server.Status = status;
        var caught = await Record.ExceptionAsync(() => Parse(Order).Steps[1].Action(Context(), default));
        Assert.Equal(thrown, caught?.GetType());
    }

    [Theory]
    [InlineData("[]", "the definition: an object is needed")]
    [InlineData("{}", "the definition: 'name' must be a text, and not empty")]
    [InlineData("""{"name":"a b"}""", "saga definition 'a b': a name has 1 to 200 characters, letters, digits and . - _ : only")]
    [InlineData("""{"name":"x"}""", "steps: a list with at least one step is needed")]
    [InlineData(
        """{"name":"x","step":[]}""",
        "the definition: 'step' is not known; there are name, topic, maxAttempts, backoff, stepTimeout, steps, version, limits, runAs")]
    [InlineData("""{"name":"x","steps":[{"name":"a"}]}""", "steps[0].action: an object is needed")]
    [InlineData("""{"name":"x","steps":[{"name":"a","action":{}}]}""", "steps[0].action: 'url' must be a text, and not empty")]
    [InlineData("""{"name":"x","stepTimeout":"soon","steps":[]}""", "the definition: 'stepTimeout' must be a duration such as 200ms or 5s")]
    [InlineData("""{"name":"x","backoff":{"min":"5s","max":"1s"},"steps":[]}""", "backoff: 'max' is shorter than 'min'")]
    [InlineData("""{"name":"x","steps":[{"name":"a","action":{"url":"http://h"}},{"name":"a","action":{"url":"http://h"}}]}""", "saga definition 'x': two steps are named 'a'")]
    [InlineData("{\n'name':1}", "it is not JSON: names and texts stand in double quotes (line 2, position 1)")]
    public void What_is_no_definition_is_told_with_its_place(string json, string message) =>
        Assert.Equal(message, Assert.Throws<FormatException>(() => Parse(json)).Message);

    [Theory]
    [InlineData("http://h/x", "{inputs.sku}", "steps[1].action.body.list[0]: {inputs.sku} names nothing; there are {saga.id}, {input.…} and {outputs.STEP.…}, and {brace.open} and {brace.close} for braces")]
    [InlineData("http://h/x", "{outputs.second.id}", "steps[1].action.body.list[0]: {outputs.second.id} is not known there: step 'second' is not done before")]
    [InlineData("http://h/{sku}", "", "steps[1].action.url: {sku} names nothing; there are {saga.id}, {input.…} and {outputs.STEP.…}, and {brace.open} and {brace.close} for braces")]
    [InlineData("http:/h/x", "", "steps[1].action.url: 'http:/h/x' is not an http or https URL")]
    [InlineData("localhost:80/x", "", "steps[1].action.url: 'localhost:80/x' is not an http or https URL")]
    [InlineData("http://h:{input.port}/x", "{outputs.first.id} { me { id } }", null)]
    public void Calls_are_checked_before_the_first_step(string url, string text, string? message)
    {
        var json = $$$"""
            {"name":"x","steps":[{"name":"first","action":{"url":"http://h"}},{"name":"second","action":{"url":"{{{url}}}","body":{"list":["{{{text}}}"] } } } ] }
            """;
        Assert.Equal(message, (Record.Exception(() => Parse(json)) as FormatException)?.Message);
    }

    [Theory]
    [InlineData("{{input.sku}}", "{{input.sku}}")]
    [InlineData("a { {input.sku} }", "{ {input.sku} }")]
    [InlineData("{input.sku}}", "{input.sku}}")]
    [InlineData("{ input.sku }", "{ input.sku }")]
    [InlineData("{input.sku", "{input.sku")]
    [InlineData("{input", "{input")]
    [InlineData("{input.sku, {saga.id}", "{input.sku,")]
    [InlineData("{sku}", "{sku}")]
    [InlineData("{ customer.name }", "{ customer.name }")]
    [InlineData("{outputs}", "{outputs}")]
    [InlineData("{saga.name}", "{saga.name}")]
    [InlineData("{Input.sku}", "{Input.sku}")]
    [InlineData("""{"id": "{saga.id}", "of": {"sku": {input.sku}}, "none": {}}""", null)]
    [InlineData("query { order(input: {sku: 1}) { id } }", null)]
    [InlineData("if (a) { return b; } else { c(); } :-}", null)]
    [InlineData("{0} {brace.open}sku{brace.close}", null)]
    public void What_looks_like_a_placeholder_and_is_none_is_refused_and_other_braces_are_not(string text, string? found)
    {
        var message = found is null ? null : $"{found} names nothing; there are {{saga.id}}, {{input.…}} and {{outputs.STEP.…}}, "
            + "and {brace.open} and {brace.close} for braces";
        Assert.Equal(message is null ? null : $"steps[0].action.body.a: {message}", ProblemOf("body", text));
        Assert.Equal(message is null ? null : $"steps[0].action.headers.a: {message}", ProblemOf("headers", text));

        string? ProblemOf(string field, string value)
        {
            var step = new JsonObject { ["name"] = "a", ["action"] = new JsonObject { ["url"] = "http://h", [field] = new JsonObject { ["a"] = value } } };
            var definition = new JsonObject { ["name"] = "x", ["steps"] = new JsonArray(step) };
            return (Record.Exception(() => Parse(definition.ToJsonString())) as FormatException)?.Message;
        }
    }

    [Theory]
    [InlineData(""" "method": "PSOT" """, "steps[0].action.method: 'PSOT' is no HTTP method; there are GET, ")]
    [InlineData(""" "method": "patch" """, null)]
    [InlineData(""" "headers": { "X Customer": "a" } """, "steps[0].action.headers.X Customer: 'X Customer' is no name of a header")]
    [InlineData(""" "headers": { "Content-Length": "7" } """, "steps[0].action.headers.Content-Length: the body says how long it is")]
    [InlineData(""" "headers": { "X-A": "a\nb" } """, "steps[0].action.headers.X-A: a header cannot hold 'a\\nb': it has a line break")]
    [InlineData(""" "headers": { "X-A": "{saga.id}" } """, null)]
    [InlineData(""" "body": { "{saga.id}": 1 } """, "steps[0].action.body: the name of a field cannot have a placeholder, as '{saga.id}' has")]
    [InlineData(""" "breaker": "{input.shop}" """, "steps[0].action.breaker: the name of a breaker cannot have a placeholder, as '{input.shop}' has")]
    [InlineData(""" "body": "{input.items[0}" """, "steps[0].action.body: {input.items[0} has a path that cannot be read; write it like {input.items[0].sku}")]
    [InlineData(""" "body": "{input.sku }" """, "steps[0].action.body: {input.sku } has a path that cannot be read; write it like {input.items[0].sku}")]
    [InlineData(""" "body": "{input.first name}" """, null)]
    public void What_would_not_go_out_as_it_is_written_is_refused(string field, string? message)
    {
        var json = $$$"""{"name":"x","steps":[{"name":"a","action":{"url":"http://h",{{{field}}} } } ] }""";
        var problem = (Record.Exception(() => Parse(json)) as FormatException)?.Message;
        Assert.Equal(message is null, problem is null);
        Assert.StartsWith(message ?? "", problem ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{saga.id}", "{saga.id}", "steps[0].compensation.headers.Idempotency-Key: the action has '{saga.id}' too")]
    [InlineData("{saga.id}", "{saga.id}-back", null)]
    public void A_compensation_has_a_key_of_its_own(string action, string compensation, string? message)
    {
        var json = $$$"""
            { "name": "x", "steps": [ { "name": "a",
              "action": { "url": "http://h", "headers": { "Idempotency-Key": "{{{action}}}" } },
              "compensation": { "url": "http://h", "headers": { "idempotency-key": "{{{compensation}}}" } } } ] }
            """;
        var problem = (Record.Exception(() => Parse(json)) as FormatException)?.Message;
        Assert.Equal(message is null, problem is null);
        Assert.StartsWith(message ?? "", problem ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_brace_can_be_written_by_its_name()
    {
        const string Json = """{"name":"x","steps":[{"name":"a","action":{"url":"http://h","body":"{brace.open}sku{brace.close} {saga.id}"}}]}""";
        await Parse(Json).Steps[0].Action(Context(), default);
        Assert.EndsWith("\"{sku} o-1\"", Assert.Single(server.Requests), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"sku":"tea","shop":"http://h"}""", null)]
    [InlineData("""{"sku":"tea","shop":"h"}""", "steps[0].action.url: 'h/x' is not an http or https URL")]
    [InlineData("""{"shop":"http://h"}""", "steps[0].action.headers.X-Sku: there is no value for {input.sku}")]
    public void An_input_is_checked_before_the_first_step(string input, string? problem) =>
        Assert.Equal(problem, Parse("""{"name":"x","steps":[{"name":"a","action":{"url":"{input.shop}/x","headers":{"X-Sku":"{input.sku}"}}}]}""").ProblemWith(input));

    [Fact]
    public void What_is_no_JSON_is_no_definition() => Assert.Throws<FormatException>(() => Parse("{"));

    private static SagaStepContext Context(params (string Step, string Json)[] outputs) =>
        new("o-1", "reserve", 1, "o-1/0/action", Input, outputs.ToDictionary(output => output.Step, output => output.Json));

    private SagaDefinition Parse(string json) =>
        JsonSagaDefinition.Parse(Encoding.UTF8.GetBytes(json), new HttpSteps(new HttpClient(server), NoGuard.Instance));

    /// <summary>Notes what it is asked, and answers as it is told.</summary>
    private sealed class FakeServer : HttpMessageHandler
    {
        public List<string> Requests { get; } = [];

        public HttpStatusCode Status { get; set; } = HttpStatusCode.OK;

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken);
            var key = request.Headers.GetValues("Idempotency-Key").Single();
            var customer = request.Headers.TryGetValues("X-Customer", out var values) ? values.Single() : "";
            Requests.Add($"{request.Method} {request.RequestUri!.AbsoluteUri} key={key} customer={customer} {body}");
            return new HttpResponseMessage(Status) { Content = new StringContent("""{"number":17}""") };
        }
    }
}
