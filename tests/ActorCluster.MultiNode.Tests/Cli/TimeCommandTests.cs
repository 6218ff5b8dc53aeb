using System.Text.Json.Nodes;
using ActorCluster.Core.Sagas;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

public sealed class TimeCommandTests
{
    private const string SleepingSaga =
        """{"id": "s", "input": {}, "definition": {"name": "d", "steps": [{"name": "a", "sleep": "1s"}]}}""";

    [Fact]
    public async Task A_reset_resumes_redelivery_and_timers_after_a_start_in_the_future()
    {
        var clock = new WrongClock { Stuck = DateTimeOffset.UtcNow.AddDays(365) };
        await using var served = new ServedNode("n1", ServedNode.Member("n1"));
        await served.StartAsync(time: clock);
        await served.Node.WhenServing;
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{served.Http}/v1/") };
        await PostAsync("topics/q/events", "1");
        await PostAsync("topics/q/groups/g/receive", """{"member": "a", "redeliverAfterMs": 1000}""");
        await PostAsync("sagas", SleepingSaga);
        await Eventually.HoldsAsync("the saga sleeps", async () => (await SagaAsync()).DueUnixMs > 0);
        Assert.Contains("correct the clocks first", (await ResetAsync()).Error);

        clock.Stuck = null;
        Assert.Contains("was set back", (await ResetAsync()).Output);

        Assert.Single((await PostAsync("topics/q/groups/g/receive", """{"member": "b", "waitMs": 30000}"""))["events"]!.AsArray());
        await Eventually.HoldsAsync("the saga ends", async () => (await SagaAsync()).Status == SagaStatus.Completed);
        Assert.Contains("nothing was changed", (await ResetAsync()).Output);

        Task<ToolResult> ResetAsync() => CommandLine.RunAsync("time", "reset", "--endpoints", served.Client);

        async Task<SagaState> SagaAsync() =>
            ((SagaQueryResult)(await served.Node.ReadAsync(new SagaQuery("s"), Consistency.Local, default)).Result!).Saga;

        async Task<JsonNode> PostAsync(string path, string body)
        {
            using var response = await http.PostAsync(path, new StringContent(body, null, "application/json"));
            var text = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, text);
            return JsonNode.Parse(text)!;
        }
    }

    [Fact, Long]
    public async Task A_short_jump_ahead_expires_no_event_and_delays_no_redelivery()
    {
        var clock = new WrongClock();
        await using var node = new ServedNode("n1", ServedNode.Member("n1"));
        await node.StartAsync(time: new ActorCluster.Runtime.SteadyTime(clock));
        await node.Node.WhenServing;
        await node.RunAsync("topic", "create", "week", "--max-age", "7d");
        await node.PostAsync("/v1/topics/week/events", "1");

        clock.Stuck = DateTimeOffset.UtcNow.AddDays(365);
        await node.PostAsync("/v1/topics/week/events", "2");
        await node.ShowsAsync("has jumped");
        clock.Stuck = null;
        await node.StopAsync();
        await node.StartAsync();
        await node.Node.WhenServing;

        Assert.Equal(2, await ReceiveAsync("""{"member": "a", "redeliverAfterMs": 1000}"""));
        Assert.Equal(2, await ReceiveAsync("""{"member": "b", "waitMs": 30000}"""));

        async Task<int> ReceiveAsync(string body) =>
            JsonNode.Parse(await node.PostAsync("/v1/topics/week/groups/g/receive", body))!["events"]!.AsArray().Count;
    }

    private sealed class WrongClock : TimeProvider
    {
        public DateTimeOffset? Stuck { get; set; }

        public override DateTimeOffset GetUtcNow() => Stuck ?? base.GetUtcNow();
    }
}
