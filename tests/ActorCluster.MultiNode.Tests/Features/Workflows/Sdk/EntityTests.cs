using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Client.Entities;
using Microsoft.DurableTask.Entities;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows.Sdk;

[Collection(nameof(SdkNode))]
public sealed class EntityTests(SdkNode node) : IAsyncLifetime
{
    private SdkWorker _worker = null!;

    private DurableTaskClient Client => node.Client;

    public async Task InitializeAsync() => _worker = await node.StartWorkerAsync(tasks => tasks
        .AddEntity<Account>()
        .AddOrchestratorFunc<string[]>("transfer", TransferAsync)
        .AddOrchestratorFunc<int, int>("statement", (_, balance) => balance)
        .AddOrchestratorFunc<string, string>("overdraw", async (context, key) =>
        {
            await context.Entities.SignalEntityAsync(Id(key), "add", 5);
            try
            {
                await context.Entities.CallEntityAsync(Id(key), "add", -6);
                return "overdrawn";
            }
            catch (EntityOperationFailedException failure)
            {
                return $"{failure.FailureDetails.ErrorMessage}, {await context.Entities.CallEntityAsync<int>(Id(key), "get")}";
            }
        })
        .AddOrchestratorFunc<string>("hold", async (context, key) =>
        {
            await context.Entities.LockEntitiesAsync(Id(key));
            await context.WaitForExternalEvent<bool>("end");
        }));

    public async Task DisposeAsync() => await _worker.DisposeAsync();

    [Fact]
    public async Task An_orchestration_signals_and_calls_an_entity_and_a_failed_operation_changes_nothing() =>
        Assert.Equal("not enough money, 5", await Client.RunAsync<string>("overdraw", "poor"));

    [Fact]
    public async Task Locks_keep_concurrent_transfers_in_opposite_directions_apart()
    {
        await Client.Entities.SignalEntityAsync(Id("east"), "add", 100);
        await Client.Entities.SignalEntityAsync(Id("west"), "add", 100);

        await Task.WhenAll(Enumerable.Range(0, 8).Select(number =>
            Client.RunAsync<object>("transfer", number < 6 ? new[] { "east", "west" } : ["west", "east"])));

        Assert.Equal((96, 104), (await BalanceAsync("east"), await BalanceAsync("west")));
    }

    [Theory]
    [Long]
    [InlineData("completed")]
    [InlineData("terminated")]
    public async Task An_instance_that_ends_gives_up_its_locks(string key)
    {
        await Client.Entities.SignalEntityAsync(Id(key), "add", 1);
        var holder = await Client.ScheduleNewOrchestrationInstanceAsync("hold", key);
        await Eventually.HoldsAsync("it is locked", async () => (await Client.Entities.GetEntityAsync(Id(key)))?.LockedBy == holder);
        await Client.Entities.SignalEntityAsync(Id(key), "add", 1);
        Assert.Equal(1, (await Client.Entities.GetEntityAsync(Id(key)))?.BacklogQueueSize);

        await (key == "completed" ? Client.RaiseEventAsync(holder, "end", true) : Client.TerminateInstanceAsync(holder));

        await Eventually.HoldsAsync("the signal is processed", async () => await BalanceAsync(key) == 2);
    }

    [Fact]
    [Long]
    public async Task An_entity_takes_a_scheduled_signal_signals_another_and_starts_an_orchestration()
    {
        var due = DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.UtcNow.AddSeconds(1).ToUnixTimeMilliseconds());
        await Client.Entities.SignalEntityAsync(Id("closing"), "close", "heir", new SignalEntityOptions { SignalTime = due });
        await Client.Entities.SignalEntityAsync(Id("closing"), "add", 7);

        await Eventually.HoldsAsync("the heir has the money", async () => await BalanceAsync("heir") == 7);

        Assert.Equal(7, await Client.OutputOfAsync<int>("statement-closing"));
        Assert.InRange((await Client.GetInstanceAsync("statement-closing"))!.CreatedAt, due, DateTimeOffset.MaxValue);
    }

    [Fact]
    [Long]
    public async Task A_query_lists_entities_by_prefix_without_deleted_ones()
    {
        foreach (var number in new[] { 1, 2, 3 })
        {
            await Client.Entities.SignalEntityAsync(Id($"listed-{number}"), "add", number);
        }

        await Client.Entities.SignalEntityAsync(Id("listed-2"), "delete");

        var query = new EntityQuery { InstanceIdStartsWith = "@account@listed-", PageSize = 1 };
        await Eventually.HoldsAsync("two are left", async () =>
            await Client.Entities.GetAllEntitiesAsync<int>(query).Select(each => each.State).ToArrayAsync() is [1, 3]);
        Assert.Equal(0, (await Client.Entities.CleanEntityStorageAsync()).OrphanedLocksReleased);
    }

    private static EntityInstanceId Id(string key) => new(nameof(Account), key);

    /// <summary>Reads and writes in separate calls, so that it would lose money without the locks.</summary>
    private static async Task TransferAsync(TaskOrchestrationContext context, string[] keys)
    {
        var (from, to) = (Id(keys[0]), Id(keys[1]));
        await using (await context.Entities.LockEntitiesAsync(from, to))
        {
            await context.Entities.CallEntityAsync(from, "set", await context.Entities.CallEntityAsync<int>(from, "get") - 1);
            await context.Entities.CallEntityAsync(to, "set", await context.Entities.CallEntityAsync<int>(to, "get") + 1);
        }
    }

    private async Task<int?> BalanceAsync(string key) => (await Client.Entities.GetEntityAsync<int>(Id(key)))?.State;

    private sealed class Account : TaskEntity<int>
    {
        public int Get() => State;

        public void Set(int balance) => State = balance;

        public void Add(int amount)
        {
            State += amount;
            if (State < 0)
            {
                throw new InvalidOperationException("not enough money");
            }
        }

        public void Close(string heir)
        {
            Context.ScheduleNewOrchestration("statement", State, new StartOrchestrationOptions($"statement-{Context.Id.Key}"));
            Context.SignalEntity(Id(heir), "add", State);
            State = 0;
        }
    }
}
