using ActorCluster.Client;
using ActorCluster.Sagas;
using Xunit;
using static ActorCluster.Tests.Sagas.SagaHost;
using SagaStarter = ActorCluster.Sagas.Starting.SagaStarter;

namespace ActorCluster.Tests.Sagas;

/// <summary>Steps with <c>forEach</c>.</summary>
[Collection(nameof(SagaHost))]
public sealed class SagaLoopsTests(SagaHost host)
{
    private const string Reserve = "{'name':'reserve','forEach':'{input.items}',"
        + "'action':{'url':'@/reserve/{item.sku}?code={item.code}'},'compensation':{'url':'@/release/{index}'}}";

    private const string Refused = "{'name':'refused','action':{'url':'@/refused?code=400'}}";
    private const string Ask = "{'name':'ask','forEach':'{input}','signal':'go-{index}'}";

    private string Calls => string.Join(' ', host.Service.Calls.Select(call => call["POST /".Length..]));

    [Fact]
    public async Task The_items_before_a_failed_one_are_undone_in_reverse()
    {
        var saga = await host.RunAsync(Reserve, Items(200, 200, 400, 200));
        Assert.Equal((SagaStatus.Compensated, "reserve/s0 reserve/s1 reserve/s2 release/1 release/0"), (saga.Status, Calls));
        Assert.StartsWith("reserve-2: ", saga.Error);
    }

    [Fact]
    public async Task In_a_parallel_group_all_items_run_at_once_and_each_is_undone()
    {
        var id = await host.StartAsync($"{{'parallel':[{Reserve},{Ask.Replace("input", "input.items")}]}}", Items(200, 200));
        await host.UntilAsync(id, saga => saga.Next.Count == 2 && saga.Next.All(next => next.Waiting == "signal"));
        await host.Client.Sagas.CancelAsync(id);
        await host.EndAsync(id);
        Assert.Equal(["release/0", "release/1", "reserve/s0", "reserve/s1"], Calls.Split(' ').Order());
    }

    [Theory]
    [InlineData("[]", "", "[]")]
    [InlineData("[7,8]", "7/a 8/b", """["a","b"]""")]
    public async Task Outputs_go_to_the_same_item_of_a_later_loop_and_as_a_list_to_other_steps(string list, string calls, string all)
    {
        var key = $"{Guid.NewGuid():N}";
        var id = await host.StartAsync(
            Ask + ",{'name':'use','forEach':'{input}','action':{'url':'@/{item}/{outputs.ask.id}'}},"
            + $"{{'name':'sum','action':{{'keys':{{'put':[{{'key':'{key}','value':'{{outputs.ask.id}}'}}]}}}}}}",
            list);
        foreach (var (index, name) in (list == "[]" ? "" : "ab").Index())
        {
            await host.Client.Sagas.SignalAsync(id, $"go-{index}", new { id = $"{name}" });
        }

        Assert.Equal((SagaStatus.Completed, calls), ((await host.EndAsync(id)).Status, Calls));
        Assert.Equal(all, (await host.Client.Keys.GetAsync(key))!.Value.ToString());
    }

    [Fact]
    public async Task A_child_loops_over_an_output_and_is_undone_with_its_parent()
    {
        var child = $"{{'name':'all','saga':{{'input':'{{outputs.list}}','definition':{{'name':'child','steps':[{Reserve}]}}}}}}";
        var id = await host.StartAsync($"{{'name':'list','signal':'list'}},{child},{Refused}");
        await host.Client.Sagas.SignalAsync(id, "list", Items(200, 200, 200));
        await host.EndAsync(id);
        Assert.Equal("reserve/s0 reserve/s1 reserve/s2 refused release/2 release/1 release/0", Calls);
    }

    [Fact]
    public async Task Each_item_can_have_a_condition_and_a_child_with_its_own_input()
    {
        var child = "{'name':'one','steps':[{'name':'call','action':{'url':'@/{input.n}/{input.at}'}}]}";
        await host.RunAsync(
            "{'name':'each','forEach':'{input}','when':{'value':'{item}','atLeast':5},"
            + $"'saga':{{'input':{{'n':'{{item}}','at':'{{index}}'}},'definition':{child}}}}}",
            "[5,4,6]");
        Assert.Equal("5/0 6/2", Calls);
    }

    [Fact]
    public async Task A_mended_input_must_keep_its_length_and_a_mended_URL_serves_all_items()
    {
        var id = await host.StartAsync("{'name':'wait','signal':'go'}," + Reserve, Items(400, 400));
        await RefusedAsync("must keep the lengths", host.Client.Sagas.MendAsync(id, input: Items(200, 200, 200)));
        await host.Client.Sagas.MendAsync(id, "reserve-0", $"{host.Service.Url}/new/{{item.sku}}");
        await host.Client.Sagas.SignalAsync(id, "go");
        Assert.Equal((SagaStatus.Completed, "new/s0 new/s1"), ((await host.EndAsync(id)).Status, Calls));
    }

    [Fact, Long]
    public async Task The_longest_list_is_done_and_undone()
    {
        var saga = await host.RunAsync($"{Reserve},{Refused}", Items([.. Enumerable.Repeat(200, 256)]));
        Assert.Equal((SagaStatus.Compensated, 513), (saga.Status, host.Service.Calls.Count));
    }

    [Fact]
    public async Task Mistakes_are_refused_before_the_first_step_with_their_place()
    {
        await RefusedAsync("steps[0].forEach: the input has no list at {input.items}", host.StartAsync(Reserve, new { items = 1 }));
        await RefusedAsync("has 257 items, and the limit is 256", host.StartAsync(Reserve, Items(new int[257])));
        await RefusedAsync(
            "steps[0].action.url: there is no value for {input.items[2].sku}",
            host.StartAsync(Reserve, """{"items": [{"sku": 1, "code": 1}, {"sku": 1, "code": 1}, {"code": 1}]}"""));
        await RefusedAsync("{outputs.ask} is a list", host.StartAsync(Ask + ",{'name':'b','action':{'url':'@/{outputs.ask}'}}", "[1]"));
        await RefusedAsync("{item} names nothing", host.StartAsync(Ask + ",{'name':'b','action':{'url':'@/{item}'}}", "[1]"));
        await RefusedAsync("cannot be the pivot", host.StartAsync("{'pivot':true," + Reserve[1..], Items(200)));
    }

    private static object Items(params int[] codes) => new { items = codes.Select((code, at) => new { sku = $"s{at}", code }).ToList() };
}
