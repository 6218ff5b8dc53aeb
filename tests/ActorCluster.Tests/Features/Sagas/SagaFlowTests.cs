using ActorCluster.Client;
using Xunit;
using static ActorCluster.Tests.Sagas.SagaHost;

namespace ActorCluster.Tests.Sagas;

/// <summary>The kinds of steps in JSON, through the client library and HTTP.</summary>
[Collection(nameof(SagaHost))]
public class SagaFlowTests(SagaHost host)
{
    private const string Reserve = "{'name':'reserve','action':{'url':'@/reserve'},'compensation':{'url':'@/release'}}";
    private const string Refused = "{'name':'refused','action':{'url':'@/refused?code=400'}}";
    private const string Pivot = "{'name':'pay','pivot':true,'action':{'url':'@/pay'}}";
    private const string Go = "{'name':'wait','signal':'go'}";

    private ISagasClient Sagas => host.Client.Sagas;

    private string Calls => string.Join(' ', host.Service.Calls.Select(call => call["POST /".Length..]));

    [Theory]
    [InlineData("{'value':'{input.total}','greaterThan':100}", false)]
    [InlineData("{'value':'{input.total}','atLeast':100.0}", true)]
    [InlineData("{'value':'{input.total}','equals':1e2}", true)]
    [InlineData("{'value':'{input.total}','equals':'100'}", false)]
    [InlineData("{'value':'{input.big}','greaterThan':9007199254740992}", true)]
    [InlineData("{'value':'{input.coupon}','exists':true}", false)]
    [InlineData("{'not':{'value':'{input.land}','in':['DE','AT']}}", false)]
    [InlineData("{'any':[{'value':'{input.coupon}','equals':1},{'value':'{input.total}','lessThan':'{input.big}'}]}", true)]
    [InlineData("{'all':[{'value':'{input.coupon}','exists':true},{'value':'{input.coupon}','atMost':1}]}", false)]
    public async Task A_step_is_done_and_undone_only_if_its_condition_holds(string when, bool holds)
    {
        await host.RunAsync($"{{'when':{when},{Reserve[1..]},{Refused}", new { total = 100, land = "AT", big = 9007199254740993 });
        Assert.Equal(holds ? "reserve refused release" : "refused", Calls);
    }

    [Fact]
    public async Task An_amount_that_is_a_text_does_not_pass_for_a_small_one()
    {
        var saga = await host.RunAsync("{'when':{'value':'{input.total}','greaterThan':100}," + Go[1..], new { total = "5000" });
        Assert.Equal("wait: its condition needs a number, and {input.total} is \"5000\"", saga.Error);
    }

    [Fact]
    public async Task A_signal_is_kept_for_its_step_and_counts_once()
    {
        var id = await host.StartAsync(Go + ",{'name':'ok','signal':'approved'},{'name':'tell','action':{'url':'@/{outputs.ok.by}'}}");
        await Sagas.SignalAsync(id, "approved", new { by = "ada", n = 1 });
        await Sagas.SignalAsync(id, "approved", (Bytes)"\uFEFF{\"n\": 1,\r\n\"by\": \"ada\"}\r\n");
        await RefusedAsync("with other data", Sagas.SignalAsync(id, "approved", new { by = "bob" }));
        await RefusedAsync("there are: go, approved", Sagas.SignalAsync(id, "aproved"));
        await RefusedAsync("is not JSON", Sagas.SignalAsync(id, "go", (Bytes)"{yes"));
        Assert.Equal(new SagaNext("wait", 1, false, null, "signal", "go"), (await host.WaitsAsync(id, "signal")).Next.Single());
        await Sagas.SignalAsync(id, "go");
        Assert.Equal((SagaStatus.Completed, "ada"), ((await host.EndAsync(id)).Status, Calls));
    }

    [Theory]
    [InlineData("fail", "wait: no signal came in time", "reserve release")]
    [InlineData("continue", null, "reserve")]
    public async Task A_signal_after_its_time_is_refused(string onTimeout, string? error, string calls)
    {
        var saga = await host.RunAsync($"{Reserve},{{'timeout':'10ms','onTimeout':'{onTimeout}',{Go[1..]}");
        Assert.Equal((error, calls), (saga.Error, Calls));
        await RefusedAsync("no longer waits", Sagas.SignalAsync(saga.Id, "go"));
    }

    [Fact]
    public async Task An_event_is_heard_from_the_start_of_the_saga_if_type_and_key_fit()
    {
        await host.RunAsync(Publish("paid", "k", 1));
        var wait = "{'name':'paid','event':{'topic':'bank','type':'paid','key':'{input.key}'}}";
        string[] steps = [Publish("paid", "other", 2), Publish("asked", "k", 3), Publish("paid", "k", 4), Publish("paid", "k", 5), wait];
        Assert.Equal("4", (await host.RunAsync(string.Join(',', steps), new { key = "k" })).Outputs["paid"].ToString());

        static string Publish(string type, string key, int n) =>
            $"{{'name':'p{n}','action':{{'publish':{{'topic':'bank','type':'{type}','key':'{key}','data':{n}}}}}}}";
    }

    [Fact]
    public async Task A_parallel_step_that_fails_ends_the_waits_beside_it_and_has_the_calls_undone_by_their_answers()
    {
        var saga = await host.RunAsync($$$"""
            {'parallel':[{{{Refused}}},
              {'name':'hotel','action':{'url':'@/hotel?body=17'},'compensation':{'url':'@/cancel-{outputs.hotel}'}},
              {'name':'car','action':{'url':'@/car?code=400'},'compensation':{'url':'@/cancel-{outputs.car}'}},
              {{{Go}}},{'name':'nap','sleep':'400d'}]}
            """);
        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.Equal(["cancel-17", "car", "hotel", "refused"], Calls.Split(' ').Order());
    }

    [Fact]
    public async Task After_the_pivot_a_saga_is_stuck_instead_of_undone_and_can_be_mended()
    {
        var ship = "{'name':'ship','action':{'url':'@/ship?code={input.code}'}}";
        var saga = await host.RunAsync($"{Reserve},{Pivot},{{'parallel':[{Refused},{ship}]}}", new { code = 404 });
        Assert.StartsWith("refused: POST", saga.StuckReason);
        await RefusedAsync("past its pivot", Sagas.CancelAsync(saga.Id));
        await RefusedAsync("is not an http or https URL", Sagas.MendAsync(saga.Id, "refused", "nowhere"));
        await RefusedAsync("there is no value for {input.code}", Sagas.MendAsync(saga.Id, input: new { cod = 200 }));
        await Sagas.MendAsync(saga.Id, "refused", $"{host.Service.Url}/mended", new { code = 200 });
        saga = await host.EndAsync(saga.Id);
        Assert.Equal((SagaStatus.Completed, null), (saga.Status, saga.Error));
        Assert.Equal(["mended", "pay", "refused", "reserve", "ship", "ship"], Calls.Split(' ').Order());
        Assert.Equal(SagaStatus.Completed, await Sagas.MendAsync(saga.Id, input: new { code = 200 }));
    }

    [Theory]
    [InlineData(402, SagaStatus.Compensated)]
    [InlineData(500, SagaStatus.Stuck)]
    public async Task A_pivot_that_may_have_happened_is_left_to_a_person(int code, SagaStatus status)
    {
        var saga = await host.RunAsync($"{Reserve},{{'maxAttempts':1,{Pivot[1..].Replace("/pay", $"/pay?code={code}")}");
        Assert.Equal(status, saga.Status);
        await Sagas.CancelAsync(saga.Id);
        Assert.Equal((SagaStatus.Compensated, "reserve pay release"), ((await host.EndAsync(saga.Id)).Status, Calls));
    }

    [Fact]
    public async Task The_url_of_a_stuck_compensation_is_mended()
    {
        var saga = await host.RunAsync($"{Reserve.Replace("release", "{outputs.reserve.none}")},{Refused}");
        await Sagas.MendAsync(saga.Id, "reserve", $"{host.Service.Url}/release");
        Assert.Equal((SagaStatus.Compensated, "reserve refused release"), ((await host.EndAsync(saga.Id)).Status, Calls));
    }

    [Fact]
    public async Task The_history_leaves_out_the_password_of_a_mended_url()
    {
        var id = await host.StartAsync($"{Go},{Reserve}");
        await host.WaitsAsync(id, "signal");

        await Sagas.MendAsync(id, "reserve", $"{host.Service.Url}/debit".Replace("http://", "http://u:s3cret@"));
        await Sagas.SignalAsync(id, "go");

        var history = (await host.EndAsync(id)).History;
        Assert.DoesNotContain("s3cret", string.Join('\n', history.Select(entry => entry.Error)));
        Assert.Equal($"new URL {host.Service.Url}/debit", Assert.Single(history, entry => entry.Outcome == "mended").Error);
    }

    [Fact]
    public async Task A_repeated_mend_does_not_make_an_action_its_own_compensation()
    {
        var id = await host.StartAsync($"{Go},{Reserve.Replace("release", "release?code=503")},{Refused}");
        await host.WaitsAsync(id, "signal");
        await Sagas.MendAsync(id, "reserve", $"{host.Service.Url}/debit");
        await Sagas.SignalAsync(id, "go");
        await host.UntilAsync(id, saga => saga.Status == SagaStatus.Compensating);

        await RefusedAsync("end the URL with #", Sagas.MendAsync(id, "reserve", $"{host.Service.Url}/debit"));

        await RefusedAsync($"saga skip {id} reserve", Sagas.RetryAsync(id, undone: "reserve"));
        await Sagas.MendAsync(id, "reserve", $"{host.Service.Url}/debit#");
        var saga = await host.EndAsync(id);
        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.EndsWith("for the compensation", saga.History.Last(entry => entry.Outcome == "mended").Error);
    }

    [Fact]
    public async Task A_skip_that_comes_too_late_for_the_action_does_not_pass_over_the_compensation()
    {
        var id = await host.StartAsync($"{Reserve.Replace("release", "release?code=503&after=600")},{Refused}");
        await host.UntilAsync(id, saga => saga.History.Count == 3);

        await RefusedAsync("too late to do step 'reserve'", Sagas.SkipAsync(id, "reserve", new { receipt = 7 }));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var late = await http.PostAsync($"http://{host.Node.Settings.Self.Http}/v1/sagas/{id}/skip?step=reserve&action=true", null);

        Assert.Equal(409, (int)late.StatusCode);
        Assert.Equal(SagaStatus.Compensated, await Sagas.SkipAsync(id, "reserve"));
    }

    [Fact]
    public async Task A_saga_sleeps_for_a_TimeSpan_of_its_input()
    {
        var saga = await host.RunAsync("{'name':'a','sleep':'{input.pause}'}", new { pause = TimeSpan.FromMilliseconds(5) });
        Assert.Equal(SagaStatus.Completed, saga.Status);
    }

    [Fact]
    public async Task A_repeated_skip_does_not_pass_over_the_compensation()
    {
        var id = await host.StartAsync($"{Reserve.Replace("/re", "/re?code=503&after=600&to=")},{Refused}");
        await host.UntilAsync(id, saga => saga.History.Count == 1);
        await Sagas.SkipAsync(id, "reserve");
        await host.UntilAsync(id, saga => saga.History.Count == 4);

        await RefusedAsync("--undone reserve", Sagas.SkipAsync(id, "reserve"));

        Assert.Equal(SagaStatus.Compensated, await Sagas.RetryAsync(id, undone: "reserve"));
    }

    [Fact]
    public async Task A_repeated_skip_of_a_step_that_had_just_succeeded_does_not_pass_over_the_compensation()
    {
        var id = await host.StartAsync($"{Reserve.Replace("release", "release?code=503&after=600")},{Go},{Refused}");
        await host.WaitsAsync(id, "signal");
        Assert.Equal(SagaStatus.Running, await Sagas.SkipAsync(id, "reserve"));
        Assert.Equal(SagaStatus.Running, await Sagas.SkipAsync(id, "reserve"));
        await Sagas.SignalAsync(id, "go");
        await host.UntilAsync(id, saga => saga.History[^1].Outcome is "retry" or "refused");

        await RefusedAsync("--undone reserve", Sagas.SkipAsync(id, "reserve"));

        Assert.Equal(SagaStatus.Compensated, await Sagas.RetryAsync(id, undone: "reserve"));
        Assert.Single((await host.EndAsync(id)).History, entry => entry.Outcome == "mended");
    }

    [Fact]
    public async Task A_repeated_skip_does_not_pass_over_a_compensation_that_is_stuck()
    {
        var reserve = Reserve.Replace("/reserve", "/reserve?code=503&after=600").Replace("/release", "/{outputs.reserve.id}");
        var id = await host.StartAsync($"{reserve},{Refused}");
        await host.UntilAsync(id, saga => saga.History.Count == 1);
        await Sagas.SkipAsync(id, "reserve");
        await host.UntilAsync(id, saga => saga.Status == SagaStatus.Stuck);

        await RefusedAsync("--undone reserve", Sagas.SkipAsync(id, "reserve"));

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var page = await http.PostAsync($"http://{host.Node.Settings.Self.Http}/v1/sagas/{id}/skip?step=reserve&action=false", null);
        Assert.Equal(SagaStatus.Compensated, (await host.EndAsync(id)).Status);
    }

    [Fact]
    public async Task A_running_child_is_stopped_while_a_call_beside_it_is_still_under_way()
    {
        using var silent = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        silent.Start();
        var slow = $"{{'name':'slow','timeout':'5m','action':{{'url':'http://{silent.LocalEndpoint}/'}}}}";
        var id = await host.StartAsync($"{{'parallel':[{slow},{Child($"{Go},{Pivot}")}]}}");
        await host.WaitsAsync($"{id}:part", "signal");
        using (await silent.AcceptTcpClientAsync())
        {
            await Sagas.CancelAsync(id);
            Assert.Equal(SagaStatus.Compensated, (await host.EndAsync($"{id}:part")).Status);
        }

        Assert.Equal((SagaStatus.Compensated, ""), ((await host.EndAsync(id)).Status, Calls));
    }

    [Fact]
    public async Task Completed_children_are_undone_and_deleted_with_their_parent()
    {
        var saga = await host.RunAsync($"{Child(Child(Reserve))},{Refused}");
        Assert.Equal((SagaStatus.Compensated, "reserve refused release"), (saga.Status, Calls));
        Assert.Equal("""{"part":{"reserve":{}}}""", saga.Outputs["part"].ToString());
        Assert.Equal([$"{saga.Id}:part"], await ListAsync(new SagaFilter { Parent = saga.Id, Status = SagaStatus.Compensated }));
        await RefusedAsync("is deleted with it", Sagas.DeleteAsync(saga.Children.Single()));
        Assert.Equal((true, false), (await Sagas.DeleteAsync(saga.Id), await Sagas.DeleteAsync(saga.Id)));
        Assert.Empty(await ListAsync(new SagaFilter { IdPrefix = saga.Id }));
    }

    [Theory]
    [InlineData("", ":part")]
    [InlineData(":part", "")]
    public async Task Parent_and_child_can_be_canceled_in_either_order(string first, string second)
    {
        var id = await host.StartAsync(Child($"{Reserve},{Go}"));
        await host.WaitsAsync($"{id}:part", "signal");
        await RefusedAsync("bring it to its end first", Sagas.DeleteAsync(id));
        await Sagas.CancelAsync(id + first);
        await Sagas.CancelAsync(id + second);
        Assert.Equal((SagaStatus.Compensated, "reserve release"), ((await host.EndAsync(id)).Status, Calls));
    }

    [Fact]
    public async Task A_child_that_is_past_its_pivot_leaves_its_parent_stuck() =>
        Assert.EndsWith("is past its pivot and cannot be undone", (await host.RunAsync($"{Child(Pivot)},{Refused}")).StuckReason);

    [Fact]
    public async Task A_child_finds_an_id_under_the_longest_one_and_takes_over_no_other_saga()
    {
        var longest = await Sagas.StartAsync(host.Define(Child(Child(Reserve))), id: new string('x', 200));
        Assert.Equal(SagaStatus.Completed, (await host.EndAsync(longest)).Status);
        await Sagas.StartAsync(host.Define(Go), id: "taken:part");
        var saga = await host.EndAsync(await Sagas.StartAsync(host.Define(Child(Go)), id: "taken"));
        Assert.StartsWith("part: another saga has the id", saga.Error);
        Assert.Equal(SagaStatus.Running, (await Sagas.GetAsync("taken:part"))!.Status);
    }

    [Fact]
    public async Task Sagas_wait_for_their_limits_in_order_and_a_full_key_holds_up_no_other()
    {
        var definition = host.Define(Go, "'limits':{'running':2,'key':'{input.of}'},", "limited");
        foreach (var id in "a1 a3 a2 b1 c1 d1".Split(' '))
        {
            await Sagas.StartAsync(definition, new { of = id[..1] }, id);
        }

        var queued = new SagaFilter { Definition = "limited", Waiting = "limit" };
        Assert.Equal(["a2", "a3", "c1", "d1"], await ListAsync(queued));
        Assert.Equal(SagaStatus.Compensated, await Sagas.CancelAsync("c1"));
        await Sagas.SignalAsync("a1", "go");
        await host.EndAsync("a1");
        Assert.Equal(["a2", "d1"], await ListAsync(queued));
    }

    [Fact]
    public async Task A_delayed_saga_waits_for_its_time_unless_somebody_asks()
    {
        var at = new DateTimeOffset(2999, 1, 1, 0, 0, 0, TimeSpan.FromHours(2));
        var id = await Sagas.StartWithAsync(host.Define("{'name':'a','sleepUntil':'2001-01-01'}"), null, new SagaOptions { StartAt = at });
        Assert.Equal(at, (await host.WaitsAsync(id, "start")).Next[0].Due);
        Assert.Equal([id], await ListAsync(new SagaFilter { IdPrefix = id, Until = at }));
        Assert.Empty(await ListAsync(new SagaFilter { IdPrefix = id, Since = at }));
        await Sagas.RetryAsync(id);
        Assert.Equal(["due", "waiting", "succeeded"], (await host.EndAsync(id)).History.Select(entry => entry.Outcome));
    }

    [Fact]
    public async Task A_saga_that_a_breaker_has_refused_goes_on_when_the_breaker_is_reset()
    {
        var id = await host.StartAsync("{'name':'a','action':{'url':'@/a?code=500&first=1','breaker':'reset'}}");
        await host.UntilAsync(id, _ => host.Node.Breakers.Status().Any(breaker => breaker is { Dependency: "reset", Refused: > 0 }));
        host.Node.Breakers.Reset("reset");
        Assert.Equal(SagaStatus.Completed, (await host.EndAsync(id)).Status);
    }

    [Theory]
    [InlineData("{'name':'a','sleep':5}", "steps[0].sleep: '5' is not a duration")]
    [InlineData("{'name':'a','sleep':'6M'}", "a duration such as 30s, 1h30m or 7d")]
    [InlineData("{'name':'a','sleep':'1s','signal':'go'}", "steps[0]: 'sleep' and 'signal' need a step each")]
    [InlineData("{'name':'a','sleep':'{input.for}'}", "steps[0].sleep: 'soon' is not a duration")]
    [InlineData("{'name':'a','sleepUntil':'01/02/2030'}", "is not a time")]
    [InlineData("{'name':'a','saga':{'definition':'none'}}", "no definition 'none' for its child")]
    [InlineData("{'name':'a','event':{'topic':'t','type':'b','key':'{outputs.a}'}}", "listens from its start")]
    [InlineData("{'name':'a','sleep':'1s','when':{'value':'input.for','exists':true}}", "needs a placeholder")]
    [InlineData("{'parallel':[" + Reserve + ",{'name':'a','action':{'url':'@/{outputs.reserve}'}}]}", "'reserve' is not done before")]
    [InlineData("{'parallel':[" + Pivot + "," + Reserve + "]}", "the pivot cannot run beside")]
    [InlineData(Go + ",{'name':'b','signal':'go'}", "two steps wait for the signal 'go'")]
    public Task What_cannot_work_is_refused_at_the_start(string steps, string why) =>
        RefusedAsync(why, host.StartAsync(steps, new { @for = "soon" }));

    private static string Child(string steps) => $"{{'name':'part','saga':{{'definition':{{'name':'part','steps':[{steps}]}}}}}}";

    private async Task<IEnumerable<string>> ListAsync(SagaFilter filter)
    {
        List<string> ids = [];
        await foreach (var saga in Sagas.SearchAsync(filter))
        {
            ids.Add(saga.Id);
        }

        return ids.Order();
    }
}
