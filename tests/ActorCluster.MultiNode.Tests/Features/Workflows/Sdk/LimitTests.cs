using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows.Sdk;

[Long]
[Collection(nameof(SdkNode))]
public sealed class LimitTests(SdkNode node)
{
    private const int Mebibyte = 1 << 20;

    private DurableTaskClient Client => node.Client;

    [Fact]
    public async Task A_fan_out_to_ten_thousand_activities_runs_each_once()
    {
        var calls = 0;
        await using var worker = await node.StartWorkerAsync(tasks => tasks
            .AddActivityFunc<int, int>("leaf", (_, number) => Interlocked.Increment(ref calls) > 0 ? number : 0)
            .AddOrchestratorFunc<int, int[]>("fan-out", (context, count) =>
                Task.WhenAll(Enumerable.Range(0, count).Select(number => context.CallActivityAsync<int>("leaf", number)))));

        Assert.Equal(Enumerable.Range(0, 10_000), await Client.RunAsync<int[]>("fan-out", 10_000));
        Assert.Equal(10_000, calls);
    }

    [Fact]
    public async Task Turns_and_histories_may_be_larger_than_a_request_and_than_the_SDKs_message_limit()
    {
        var payload = new string('x', Mebibyte / 2);
        await using var worker = await node.StartWorkerAsync(tasks => tasks
            .AddActivityFunc<string, string>("bulky-step", (_, text) => text)
            .AddOrchestratorFunc("bulky", async context =>
                (await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => context.CallActivityAsync<string>("bulky-step", payload))))
                .Count(each => each == payload)));

        Assert.Equal(12, await Client.RunAsync<int>("bulky"));
    }

    [Theory]
    [InlineData("activity input", Mebibyte)]
    [InlineData("activity result", Mebibyte)]
    [InlineData("activity result", 6 * Mebibyte)]
    [InlineData("custom status", Mebibyte)]
    [InlineData("output", Mebibyte)]
    [InlineData("output", 3 * Mebibyte)]
    public async Task An_oversized_payload_fails_its_instance_and_names_the_limit(string place, int bytes)
    {
        var payload = new string('x', bytes);
        await using var worker = await node.StartWorkerAsync(tasks => tasks
            .AddActivityFunc<string, string>("oversized-step", (_, _) => place == "activity result" ? payload : "")
            .AddOrchestratorFunc("oversized", async context =>
            {
                context.SetCustomStatus(place == "custom status" ? payload : "");
                await context.CallActivityAsync("oversized-step", place == "activity input" ? payload : "");
                return place == "output" ? payload : "";
            }));

        var ended = await Client.RunToEndAsync("oversized");

        Assert.Equal(OrchestrationRuntimeStatus.Failed, ended.RuntimeStatus);
        Assert.Contains("max-payload-bytes", ended.FailureDetails?.ErrorMessage);
    }

    [Fact]
    public async Task An_oversized_input_is_refused_at_the_start()
    {
        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => Client.ScheduleNewOrchestrationInstanceAsync(
            "refused", new string('x', Mebibyte), new StartOrchestrationOptions("refused")));

        Assert.Contains("max-payload-bytes", refusal.Message);
        Assert.Null(await Client.GetInstanceAsync("refused"));
    }

    [Theory]
    [InlineData("max-history-events", "100")]
    [InlineData("max-history-bytes", "2MiB")]
    public async Task An_endless_loop_fails_at_the_historys_limit_and_names_it(string limit, string value)
    {
        await using var small = await ServedNode.AloneAsync($"actorcluster.workflows.{limit} = {value}");
        await using var client = SdkNode.ClientOf($"http://{small.Client}");
        await using var worker = await SdkWorker.StartAsync($"http://{small.Client}", tasks => tasks
            .AddActivityFunc("chatter", _ => new string('x', 50_000))
            .AddOrchestratorFunc("endless", async context =>
            {
                while (await context.CallActivityAsync<string>("chatter") != "")
                {
                }
            }));

        Assert.Contains(limit, (await client.RunToEndAsync("endless")).FailureDetails?.ErrorMessage);
    }
}
