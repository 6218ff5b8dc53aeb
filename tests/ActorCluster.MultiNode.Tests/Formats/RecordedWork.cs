using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ActorCluster.Hosting;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>Finishes the recorded instances of <see cref="RecordedOrders"/> on today's worker.</summary>
internal sealed class RecordedWork(HttpClient http, string place)
{
    private readonly ConcurrentQueue<(string Instance, string Activity)> _runs = [];
    private readonly TaskCompletionSource _callsMayEnd = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static async Task FinishAsync(ServedNode node, string place)
    {
        using var http = EarlierPlatformTests.HttpOf(node, "default");
        var work = new RecordedWork(http, place);
        var builder = Host.CreateEmptyApplicationBuilder(null);

        // Programs that share a name are builds of one service, and a build that lacks another's topic is refused.
        builder.Services.AddActorClusterService($"{place}-worker");
        builder.Services.AddActorClusterClient(EarlierPlatformTests.OptionsOf(node, "default"));
        RecordedOrders.AddTo(builder.Services, place, work.RunAsync);
        using var host = builder.Build();
        await host.StartAsync();

        await work.FinishCallsAsync();
        await work.FinishImportsAsync();
        await work.FinishRefundsAsync();
        await work.FinishSwallowedCancelsAsync();
        await work.FinishPausedWorkAsync();
        await host.StopAsync();
    }

    private Task RunAsync(string instance, string activity)
    {
        _runs.Enqueue((instance[(place.Length + 1)..], activity));
        return activity == "call" ? _callsMayEnd.Task : Task.CompletedTask;
    }

    /// <summary>The worker has declared one call at a time.</summary>
    private async Task FinishCallsAsync()
    {
        string[] calls = ["call-1", "call-2", "call-3"];
        await Eventually.HoldsAsync("a call runs", () => _runs.Any(run => run.Activity == "call"));
        var shown = await Task.WhenAll(calls.Select(ShowAsync));
        Assert.Equal(2, shown.Count(instance => $"{instance["waits"]![0]!["text"]}".Contains("limit")));
        _callsMayEnd.SetResult();
        await Task.WhenAll(calls.Select(id => ReachesAsync(id, "completed")));
    }

    /// <summary>An operator has lowered the declared 30 to one import at a time.</summary>
    private async Task FinishImportsAsync()
    {
        string[] imports = ["import-1", "import-2", "import-3"];
        foreach (var (index, id) in imports.Index())
        {
            await ReachesAsync(id, "running");
            await Assert.AllAsync(imports.Skip(index + 1), async later => Assert.Equal("pending", $"{(await ShowAsync(later))["status"]}"));
            (await http.PostAsync($"workflows/{place}-{id}/signal?name=go", new StringContent("\"now\""))).EnsureSuccessStatusCode();
            await ReachesAsync(id, "completed");
        }
    }

    private async Task FinishRefundsAsync()
    {
        string[] orders = ["finally", "finally-unread", "scope", "scope-unread", "parent-child", "parent", "swallow-parent-child"];
        foreach (var id in orders)
        {
            await Eventually.HoldsAsync($"{place}-{id} is terminated", async () => $"{(await AnswerAsync(id))["status"]}" == "terminated");
            Assert.Equal($"{id}: refund notify", RunsOf(id));
        }

        var family = _runs.Distinct().Select(run => run.Instance).Where(id => id.StartsWith("parent"));
        Assert.Equal(["parent-child", "parent-child", "parent", "parent"], family);
    }

    /// <summary>Release 0.8.0 would refuse the charge and run the release. A later one may block instead, but must never charge.</summary>
    private async Task FinishSwallowedCancelsAsync()
    {
        foreach (var id in new[] { "swallow", "swallow-unread", "swallow-parent" })
        {
            var shown = await Eventually.GetAsync($"{place}-{id} ends or is blocked", async () =>
                await AnswerAsync(id) is var instance && ($"{instance["status"]}" != "running" || IsBlocked(instance)) ? instance : null);
            Assert.DoesNotContain($"\"{place}-charge\"", await http.GetStringAsync($"workflows/{place}-{id}/history"));
            Assert.DoesNotContain((id, "charge"), _runs);
            if (!IsBlocked(shown))
            {
                Assert.Equal(("terminated", $"{id}: release"), ($"{shown["status"]}", RunsOf(id)));
            }
        }

        static bool IsBlocked(JsonNode instance) => instance["waits"]!.AsArray().Any(wait => $"{wait!["problem"]}" == "mismatch");
    }

    /// <summary>Shows an instance. If it asks whether a step is cleanup, answers as an operator would. A scope never asks.</summary>
    private async Task<JsonNode> AnswerAsync(string id)
    {
        var instance = await ShowAsync(id);
        if (instance["waits"]!.AsArray().FirstOrDefault(wait => $"{wait!["problem"]}" == "parked") is { } question)
        {
            Assert.DoesNotContain("scope", id);
            var verb = $"{question["text"]}".Contains($"if '{place}-charge' is cleanup") ? "skip" : "retry";
            (await http.PostAsync($"workflows/{place}-{id}/{verb}", null)).EnsureSuccessStatusCode();
        }

        return instance;
    }

    private async Task FinishPausedWorkAsync()
    {
        Assert.DoesNotContain(("print", "print"), _runs);
        (await http.PostAsync($"workflow-limits/activity/{place}-print/resume", null)).EnsureSuccessStatusCode();
        await ReachesAsync("print", "completed");
    }

    /// <summary>On a busy machine a worker can time out, and an activity then runs again.</summary>
    private string RunsOf(string id) =>
        $"{id}: {string.Join(' ', _runs.Distinct().Where(run => run.Instance == id).Select(run => run.Activity))}";

    private async Task<JsonNode> ShowAsync(string id) => JsonNode.Parse(await http.GetStringAsync($"workflows/{place}-{id}"))!;

    private Task ReachesAsync(string id, string status) =>
        Eventually.HoldsAsync($"{place}-{id} is {status}", async () => $"{(await ShowAsync(id))["status"]}" == status);
}
