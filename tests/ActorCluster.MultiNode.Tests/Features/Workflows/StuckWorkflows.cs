using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Entities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.MultiNode.Tests.Workflows;

/// <summary>A worker whose workflow "Job" gets stuck in the way that its input names.</summary>
internal sealed class StuckWorkflows : IAsyncDisposable
{
    public const string Error = "<img src=x onerror=alert(1)> [is down]";

    private static readonly EntityInstanceId Account = new("account", "7");

    private readonly TaskCompletionSource _ended = new();
    private readonly IHost _host;

    private StuckWorkflows(ActorClusterClientOptions options)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("jobs");
        builder.Services.AddActorClusterClient(options).AddWorkflows(tasks => tasks
            .AddOrchestratorFunc<string, string?>("Job", RunAsync)
            .AddActivityFunc("Hangs", context => Note(context, _ended.Task))
            .AddActivityFunc("Undo", context => Note(context, Task.CompletedTask))
            .AddActivityFunc("Fails", context => IsFixed ? Note(context, Task.CompletedTask) : throw new IOException(Error))
            .AddEntity<AccountEntity>("account"));
        _host = builder.Build();
    }

    public bool IsFixed { get; set; }

    /// <summary>Each activity that has begun, as "INSTANCE ACTIVITY".</summary>
    public ConcurrentQueue<string> Calls { get; } = [];

    public DurableTaskClient Client => _host.Services.GetRequiredService<DurableTaskClient>();

    public static async Task<StuckWorkflows> StartAsync(string endpoint, string? space = null)
    {
        var workflows = new StuckWorkflows(new() { Endpoints = endpoint, Space = space });
        await workflows._host.StartAsync();
        return workflows;
    }

    public Task StartJobAsync(string id, string way) =>
        Client.ScheduleNewOrchestrationInstanceAsync("Job", way, new StartOrchestrationOptions(id));

    /// <summary>Starts "misspelled", "hung", "retrying", "event" and "locked", and the "holder" of the lock.</summary>
    public async Task StartAllAsync()
    {
        await StartJobAsync("holder", "locked");
        await Eventually.HoldsAsync("it has the lock", async () => (await Client.Entities.GetEntityAsync(Account))?.LockedBy == "holder");
        foreach (var way in new[] { "misspelled", "hung", "retrying", "event", "locked" })
        {
            await StartJobAsync(way, way);
        }

        await Client.WaitForInstanceStartAsync("event");
        await Client.RaiseEventAsync("event", "aproved");
    }

    public async ValueTask DisposeAsync()
    {
        _ended.SetResult();
        await _host.StopAsync();
        _host.Dispose();
    }

    private static Task<string?> RunAsync(TaskOrchestrationContext context, string way) => context.WithCompensationAsync(async undo =>
    {
        if (way != "failing")
        {
            undo.Add("undo", () => context.CallActivityAsync("Undo"));
        }

        switch (way)
        {
            case "misspelled":
                return await context.CallActivityAsync<string?>("Chrage");
            case "hung":
                return await context.CallActivityAsync<string?>("Hangs");
            case "two":
                return string.Concat(await Task.WhenAll(context.CallActivityAsync<string>("A"), context.CallActivityAsync<string>("B")));
            case "retrying":
                return await context.CallActivityAsync<string?>("Fails", options: TaskOptions.FromRetryHandler(PauseAsync));
            case "failing":
                return await context.CallActivityAsync<string?>("Fails");
            case "state":
                return await context.WaitUntilAsync<Door, string?>(Error, door => door is not null, _ => "open");
            case "locked":
                await using (await context.Entities.LockEntitiesAsync(Account))
                {
                    await context.Entities.CallEntityAsync(Account, nameof(AccountEntity.Add), 5);
                    return await context.WaitForExternalEvent<string?>("release");
                }

            default:
                return await context.WaitForExternalEvent<string?>("approved");
        }
    });

    /// <summary>Retries without end: twice at once, and then every hour.</summary>
    private static async Task<bool> PauseAsync(RetryContext retry)
    {
        var pause = retry.LastAttemptNumber < 3 ? TimeSpan.FromMilliseconds(1) : TimeSpan.FromHours(1);
        await retry.OrchestrationContext.CreateTimer(pause, CancellationToken.None);
        return true;
    }

    private Task Note(TaskActivityContext context, Task result)
    {
        Calls.Enqueue($"{context.InstanceId} {context.Name}");
        return result;
    }

    [Topic("doors")]
    private sealed record Opened;

    private sealed record Door
    {
        public static Door Create(Opened opened) => new();
    }

    private sealed class AccountEntity : TaskEntity<int>
    {
        public void Add(int amount) => State += amount;
    }
}
