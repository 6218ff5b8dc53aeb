using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorCluster.Breakers;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Sagas.Running;
using ActorCluster.Settings;
using Akka.Actor;
using Xunit;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Tests.Sagas;

/// <summary>Sagas in JSON against a service that answers as real ones do, well and badly.</summary>
public sealed class HttpSagaSpec : PatientTestKit
{
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(20);

    private readonly TrialService _service = new();
    private readonly CircuitBreakers _breakers = new();
    private readonly FakeReplica _replica;
    private readonly SagaService _sagas;

    public HttpSagaSpec()
    {
        _replica = new FakeReplica(Sys);
        var signals = new Signals();
        var settings = new SagaSettings([], 2, TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(5), TimeSpan.FromSeconds(10));
        var rule = new BreakerRule(1, TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(50));
        _breakers.Start(Sys, new BreakerSettings(rule, new Dictionary<string, BreakerRule>()), new(), new HeapBudget(1 << 30));
        _sagas = new(_replica, new SagaRegistry(new HttpSteps(ServiceClient.Create(), _breakers)), signals, TimeProvider.System);
        Sys.ActorOf(SagasActor.Props(_replica, _sagas, settings, signals, new()), SagasActor.Name).Tell(new Identify(null), TestActor);
        ExpectMsg<ActorIdentity>();
        Sys.EventStream.Publish(new LeadershipChanged(_replica.Name, new Term(1), IsSelf: true));
    }

    [Fact]
    public async Task A_call_that_is_not_answered_in_time_counts_for_its_breaker()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await RunAsync($$"""
            { "name": "order", "stepTimeout": "1s", "maxAttempts": 1, "steps": [
              { "name": "pay", "action": { "url": "http://{{silent.LocalEndpoint}}/pay", "breaker": "bank" } } ] }
            """);
        await Eventually.HoldsAsync("the breaker has opened", () => _breakers.Status().Single() is { Failed: 1, Openings: 1 });
    }

    [Fact]
    public async Task A_refusal_counts_though_its_body_stalls()
    {
        using var service = new TcpListener(IPAddress.Loopback, 0);
        service.Start();
        var running = RunAsync($$"""
            { "name": "order", "maxAttempts": 1, "steps": [{ "name": "pay", "action": { "url": "http://{{service.LocalEndpoint}}/" } }] }
            """);
        using var call = await service.AcceptSocketAsync();
        await call.ReceiveAsync(new byte[4096]);
        await call.SendAsync("HTTP/1.1 400 Bad Request\r\nContent-Length: 11\r\n\r\nno"u8.ToArray());
        Assert.Contains("answered 400", (await running).History[0].Error);
    }

    [Theory]
    [InlineData("size=300000", "the answer has more than 256 KiB: only its beginning is kept")]
    [InlineData("cut=1&body=12", "the answer broke off, only its beginning is kept")]
    [InlineData("type=application/json%3B%20charset%3Dutf8", "")]
    [InlineData("type=text/plain%3B%20charset%3Dno-such", "")]
    [InlineData("type=text/plain%3B%20charset%3Dwindows-1252&body=caf%C3%A9", "")]
    [InlineData("body=no%20JSON", "")]
    [InlineData("body=%7B%22t%22%3A%22%5Cud83d%22%7D", "")]
    public async Task An_answer_that_cannot_be_read_or_kept_whole_is_still_a_success(string answer, string note)
    {
        var saga = await RunAsync(Pay($"/pay?{answer}"));
        Assert.Equal(SagaStatus.Completed, saga.Status);
        Assert.Equal(["POST /reserve", """POST /pay {"amount":5}"""], _service.Calls);
        Assert.StartsWith(note, saga.History[^1].Error);
        Assert.Equal(note.Length == 0, saga.History[^1].Error.Length == 0);
        Assert.NotNull(SagaJson.Of(saga).ToJsonString());
    }

    [Theory]
    [InlineData(301)]
    [InlineData(302)]
    [InlineData(303)]
    [InlineData(307, "ftp://h/login")]
    public async Task A_redirect_that_is_not_followed_fails_a_step_that_may_have_happened(int code, string place = "/login")
    {
        var saga = await RunAsync(Pay($"/pay?code={code}&loc={place}"));
        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.Contains("POST /refund", _service.Calls);
        Assert.DoesNotContain(_service.Calls, call => call.Contains("login", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(307)]
    [InlineData(308)]
    public async Task A_redirect_that_keeps_the_request_is_followed_whole(int code)
    {
        Assert.Equal(SagaStatus.Completed, (await RunAsync(Pay($"/pay?code={code}&loc=/v2/pay"))).Status);
        Assert.Equal("""POST /v2/pay {"amount":5}""", _service.Calls.Last());
    }

    [Theory]
    [InlineData("/pay?code=503&body=over%20loaded", 2, true)]
    [InlineData("/pay?code=503&first=1&cut=1", 2, false)]
    [InlineData("/pay?code=402", 1, false)]
    [InlineData("/pay?code=429", 2, false)]
    [InlineData("/pay?code=429&first=1&then=402", 2, false)]
    [InlineData("/pay?code=429&first=1&then=409", 2, false)]
    [InlineData("/pay?code=503&body=over%20loaded&first=1&then=402", 2, true)]
    [InlineData("/pay?code=503&body=over%20loaded&first=1&then=422", 2, true)]
    [InlineData("/pay?code=503&body=over%20loaded&first=1&then=409", 2, true)]
    public async Task A_step_that_may_have_happened_is_undone_itself(string pay, int times, bool isRefunded)
    {
        var saga = await RunAsync(Pay(pay));
        Assert.Equal(times, _service.Calls.Count(call => call.StartsWith("POST /pay", StringComparison.Ordinal)));
        Assert.Equal(isRefunded, _service.Calls.Contains("POST /refund"));
        Assert.Equal(saga.Status == SagaStatus.Compensated, _service.Calls.Contains("POST /release"));
        Assert.Equal(isRefunded, saga.History.Any(each => each.Error.EndsWith("answered 503 ServiceUnavailable: over loaded", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_step_whose_service_is_not_there_is_not_undone_itself()
    {
        var saga = await RunAsync(Pay("/pay").Replace($"{_service.Url}/pay", $"http://127.0.0.1:{TrialService.FreePort()}/pay", StringComparison.Ordinal));
        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.Equal(["POST /reserve", "POST /release"], _service.Calls);
        Assert.Equal(["succeeded", "refused", "failed", "succeeded"], saga.History.Select(each => each.Outcome));
    }

    [Fact]
    public async Task The_first_call_of_a_leader_counts_as_a_repeated_one_where_another_may_have_made_it()
    {
        Sys.EventStream.Publish(new LeadershipChanged(new NodeId("n2"), new Term(2), IsSelf: false));
        Assert.Null((await StartAsync(Pay("/pay").Replace("/reserve", "/reserve?code=409&first=1", StringComparison.Ordinal))).Failure);
        Sys.EventStream.Publish(new LeadershipChanged(_replica.Name, new Term(3), IsSelf: true));
        var saga = await EndAsync();
        Assert.Equal(SagaStatus.Completed, saga.Status);
        Assert.Equal(["retry", "succeeded", "succeeded"], saga.History.Select(each => each.Outcome));
    }

    [Fact]
    public async Task Headers_go_out_as_they_are_written()
    {
        const string Headers = """
            "headers": { "X-Customer": "{input.name}", "content-type": "application/vnd.order+json", "Content-Language": "de" }, "body"
            """;
        var definition = Pay("/pay").Replace("\"body\"", Headers, StringComparison.Ordinal);
        Assert.Equal(SagaStatus.Completed, (await RunAsync(definition, """{"name":"Jürgen 🍵"}""")).Status);
        var sent = _service.Headers.Last().Split('\n');
        Assert.Contains("X-Customer: Jürgen 🍵", sent);
        Assert.Contains("Content-Type: application/vnd.order+json", sent);
        Assert.Contains("Content-Language: de", sent);
    }

    [Theory]
    [InlineData("application/x-ndjson", "[1]\\n[2]", "[1]\n[2]")]
    [InlineData("text/plain", "Dear {input.name}", "Dear J & \"B\"")]
    [InlineData("application/x-www-form-urlencoded", "to={input.name}&n=1", "to=J%20%26%20%22B%22&n=1")]
    [InlineData("Application/X-WWW-Form-Urlencoded; charset=utf-8", "{input.form}", "a=1&b=2")]
    [InlineData("application/json; charset=utf-8", "{input.form}", "\"a=1\\u0026b=2\"")]
    public async Task A_text_goes_out_as_it_is_if_its_type_is_not_JSON(string type, string body, string sent)
    {
        var definition = Pay("/pay").Replace("{ \"amount\": 5 }", $"\"{body}\"", StringComparison.Ordinal)
            .Replace("\"body\"", $"\"headers\": {{ \"Content-Type\": \"{type}\" }}, \"body\"", StringComparison.Ordinal);
        Assert.Equal(SagaStatus.Completed, (await RunAsync(definition, """{"name":"J & \"B\"","form":"a=1&b=2"}""")).Status);
        Assert.Equal($"POST /pay {sent}", _service.Calls.Last());
    }

    [Theory]
    [InlineData("\\r\\n", "a line break")]
    [InlineData("\\n", "a line break")]
    [InlineData("\\u0000", "a control character")]
    public async Task No_value_adds_a_header_of_its_own(string separator, string found)
    {
        var definition = Pay("/pay").Replace("\"body\"", """ "headers": { "X-Customer": "{input.name}" }, "body" """, StringComparison.Ordinal);
        var refused = await StartAsync(definition, $$"""{"name":"a{{separator}}X-Admin: 1"}""");
        Assert.Contains($"steps[1].action.headers.X-Customer: a header cannot hold 'a", refused.Failure?.Message, StringComparison.Ordinal);
        Assert.EndsWith($"it has {found}", refused.Failure!.Message, StringComparison.Ordinal);
        Assert.Empty(_service.Calls);

        var output = Uri.EscapeDataString($$"""{"name":"a{{separator}}X-Admin: 1"}""");
        var saga = await RunAsync(definition.Replace("input.name", "outputs.reserve.name", StringComparison.Ordinal)
            .Replace("/reserve", $"/reserve?body={output}", StringComparison.Ordinal));
        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.Equal(["POST /reserve", "POST /release"], _service.Calls);
        Assert.Contains(found, saga.History[1].Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/pay?code=503", "pay: there is no value for {outputs.pay.id}: no output of step 'pay' is known")]
    [InlineData("/pay?cut=1&body=12", "pay: there is no value for {outputs.pay.id}: the output is a text, or was cut")]
    public async Task A_compensation_without_its_value_holds_up_no_other_one_and_waits_for_a_person(string pay, string why)
    {
        const string Ship = """, { "name": "ship", "action": { "url": "URL/ship?code=402" } } ] }""";
        var definition = Pay(pay).Replace("/refund", "/refund/{outputs.pay.id}", StringComparison.Ordinal);
        var saga = await RunAsync(definition[..definition.LastIndexOf(']')] + Ship.Replace("URL", _service.Url, StringComparison.Ordinal));
        Assert.Equal(SagaStatus.Stuck, saga.Status);
        Assert.Equal(why, (string?)SagaJson.Summary(saga)["stuck"]);
        Assert.Equal("POST /release", _service.Calls.Last());

        var calls = _service.Calls.Count;
        Assert.Equal("Compensating", (await _sagas.Interventions.RetryAsync("o-1")).Results[0].SagaAdvanced.Status);
        Assert.Equal(SagaStatus.Stuck, (await EndAsync()).Status);
        Assert.Equal("Stuck", (await _sagas.Interventions.MarkUndoneAsync("o-1", "reserve")).Results[0].SagaAdvanced.Status);
        Assert.Equal(Failure.Types.Code.Invalid, (await _sagas.Interventions.MarkUndoneAsync("o-1", "nothing")).Failure.Code);
        Assert.Equal("Compensated", (await _sagas.Interventions.MarkUndoneAsync("o-1", "pay")).Results[0].SagaAdvanced.Status);
        Assert.Equal("Compensated", (await _sagas.Interventions.MarkUndoneAsync("o-1", "pay")).Results[0].SagaAdvanced.Status);
        Assert.Equal(calls, _service.Calls.Count);
        var told = _replica.Ask<EventsResult>(new EventsQuery("orders", Offset.First, 10, 100_000)).Events.Select(each => each.Type);
        Assert.Equal(["saga.started", "saga.stuck", "saga.stuck", "saga.compensated"], told);
    }

    [Fact]
    public async Task No_value_makes_the_path_of_a_URL_another_one()
    {
        var definition = Pay("/accounts/{input.who}");
        Assert.Contains("would make it another path", (await StartAsync(definition, """{"who":".."}""")).Failure?.Message, StringComparison.Ordinal);
        Assert.Equal(SagaStatus.Completed, (await RunAsync(definition, """{"who":"../x"}""")).Status);
        Assert.StartsWith("POST /accounts/..%2Fx", _service.Calls.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Null_names_nothing_in_a_path_and_stays_a_value_in_a_query()
    {
        const string Input = """{"who":null}""";
        Assert.Contains("{input.who} is null", (await StartAsync(Pay("/accounts/{input.who}"), Input)).Failure?.Message);
        Assert.Equal(SagaStatus.Completed, (await RunAsync(Pay("/accounts?who={input.who}"), Input)).Status);
    }

    [Fact]
    public async Task Null_names_no_key()
    {
        const string Definition = """{"name": "x", "steps": [{"name": "a", "action": {"keys": {"delete": [{"key": "k/{input.id}"}]}}}]}""";
        Assert.Contains("{input.id} is null", (await StartAsync(Definition, """{"id":null}""")).Failure?.Message);

        // A step with a condition is checked only when it runs.
        var conditional = Definition.Replace("\"action\"", """ "when": {"value": "{saga.id}", "exists": true}, "action" """);
        Assert.Contains("{input.id} is null", (await RunAsync(conditional, """{"id":null}""")).History[^1].Error);
    }

    [Fact]
    public async Task An_empty_value_makes_the_path_of_a_URL_no_other_one()
    {
        var definition = Pay("/accounts/{input.who}/charges");
        Assert.Contains("has an empty value", (await StartAsync(definition, """{"who":""}""")).Failure?.Message, StringComparison.Ordinal);
        Assert.Contains("has an empty value", (await StartAsync(Pay("/accounts/{input.who}?a=1"), """{"who":""}""")).Failure?.Message, StringComparison.Ordinal);
        Assert.Equal(SagaStatus.Completed, (await RunAsync(Pay("/accounts/{input.who}x//y/?by={input.who}"), """{"who":""}""")).Status);
        Assert.StartsWith("POST /accounts/x//y/", _service.Calls.Last(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("packed=gzip&body=%7B%22id%22%3A7%7D")]
    [InlineData("packed=br&body=%7B%22id%22%3A7%7D")]
    [InlineData("packed=gzip&size=300000", "the answer has more than 256 KiB: only its beginning is kept")]
    public async Task An_answer_that_is_compressed_is_read(string answer, string note = "")
    {
        var saga = await RunAsync(Pay($"/pay?{answer}"));
        Assert.Equal(SagaStatus.Completed, saga.Status);
        Assert.Equal(note, saga.History[^1].Error);
        Assert.StartsWith(note.Length == 0 ? """{"id":7}""" : "\"xxx", Encoding.UTF8.GetString(saga.Outputs[1].Span), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_of_the_definition_goes_out_alone()
    {
        var definition = Pay("/pay").Replace("\"body\"", """ "headers": { "idempotency-key": "pay-{saga.id}" }, "body" """, StringComparison.Ordinal);
        Assert.Equal(SagaStatus.Completed, (await RunAsync(definition)).Status);
        Assert.Equal(["Idempotency-Key: o-1/0/action", "idempotency-key: pay-o-1"], _service.Headers.SelectMany(each =>
            each.Split('\n').Where(header => header.StartsWith("Idempotency-Key", StringComparison.OrdinalIgnoreCase))));
    }

    [Fact]
    public async Task A_call_that_gets_no_answer_is_told_with_its_reason()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var url = $"http://{listener.LocalEndpoint}/pay";
        var calls = Task.WhenAll(AnswerAsync(), AnswerAsync());
        var saga = await RunAsync(Pay("/pay").Replace($"{_service.Url}/pay", url, StringComparison.Ordinal));
        await calls;
        Assert.StartsWith($"POST {url} failed: Received an invalid status line: 'SMTP'", saga.History[1].Error, StringComparison.Ordinal);
        Assert.Equal(["succeeded", "retry", "failed", "succeeded", "succeeded"], saga.History.Select(each => each.Outcome));

        async Task AnswerAsync()
        {
            using var caller = await listener.AcceptTcpClientAsync();
            var (request, buffer) = ("", new byte[1000]);
            while (!request.EndsWith('}'))
            {
                request += Encoding.ASCII.GetString(buffer, 0, await caller.GetStream().ReadAsync(buffer));
            }

            await caller.GetStream().WriteAsync("SMTP\r\n\r\n"u8.ToArray());
        }
    }

    [Theory]
    [InlineData("POST")]
    [InlineData("DELETE")]
    [InlineData("GET")]
    [InlineData("HEAD")]
    public async Task A_call_without_a_body_is_undone_if_its_service_dies_while_it_has_it(string method)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var reserve = $"http://{listener.LocalEndpoint}/reserve\", \"method\": \"{method}";
        var ended = RunAsync(Pay("/pay").Replace($"{_service.Url}/reserve", reserve, StringComparison.Ordinal));
        using (var caller = await listener.AcceptTcpClientAsync())
        {
            using var request = new StreamReader(caller.GetStream());
            while (await request.ReadLineAsync() is not ("" or null))
            {
            }

            listener.Stop();
        }

        await ended;
        Assert.Equal(["POST /release"], _service.Calls);
    }

    [Fact]
    public async Task Cookies_of_one_call_do_not_go_out_with_the_next()
    {
        await RunAsync(Pay("/pay?cookie=who%3Dalice").Replace("/reserve", "/reserve?cookie=who%3Dalice", StringComparison.Ordinal));
        Assert.Equal([null, null], _service.Cookies);
    }

    [Theory]
    [InlineData(503)]
    [InlineData(404)]
    public async Task A_compensation_goes_on_until_it_succeeds(int code)
    {
        var saga = await RunAsync(Pay("/pay?code=402").Replace("/release", $"/release?code={code}&first=6", StringComparison.Ordinal));
        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.Equal(7, _service.Calls.Count(call => call == "POST /release"));
    }

    [Fact]
    public async Task Retry_After_holds()
    {
        var saga = await RunAsync(Pay("/pay?code=503&first=1&after=1"));
        Assert.Equal(SagaStatus.Completed, saga.Status);
        Assert.True(saga.History[2].AtUnixMs - saga.History[0].AtUnixMs >= 1000);
    }

    [Fact]
    public async Task A_refusal_by_an_open_breaker_is_no_attempt()
    {
        await Assert.ThrowsAsync<IOException>(() => _breakers.CallAsync<string>("bank", _ => throw new IOException("down"), default));
        var saga = await RunAsync(Pay("/pay").Replace("\"body\"", "\"breaker\": \"bank\", \"body\"", StringComparison.Ordinal));
        Assert.Equal(SagaStatus.Completed, saga.Status);
        Assert.Equal(["succeeded", "succeeded"], saga.History.Select(each => each.Outcome));
    }

    protected override void AfterAll()
    {
        _service.Dispose();
        base.AfterAll();
    }

    private string Pay(string path) =>
        $$"""
        { "name": "order", "topic": "orders", "steps": [
          { "name": "reserve", "action": { "url": "{{_service.Url}}/reserve" }, "compensation": { "url": "{{_service.Url}}/release" } },
          { "name": "pay", "action": { "url": "{{_service.Url}}{{path}}", "body": { "amount": 5 } }, "compensation": { "url": "{{_service.Url}}/refund" } } ] }
        """;

    private async Task<SagaState> RunAsync(string definition, string input = "{}")
    {
        Assert.Null((await StartAsync(definition, input)).Failure);
        return await EndAsync();
    }

    private Task<Answer> StartAsync(string definition, string input = "{}") =>
        _sagas.StartAsync("o-1", Encoding.UTF8.GetBytes(definition), input);

    private async Task<SagaState> EndAsync() => (await _sagas.WhenEndedAsync("o-1").WaitAsync(s_soon))!;
}
