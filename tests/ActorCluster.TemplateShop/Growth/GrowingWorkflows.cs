using ActorCluster.Client;
using ActorCluster.TemplateShop.Stock;
using ActorCluster.Workflows;
using Microsoft.DurableTask;

namespace ActorCluster.TemplateShop.Growth;

/// <summary>The workflows of <c>growth</c>. The input of each job is its size.</summary>
internal sealed class GrowingWorkflows
{
    public const string Signals = "signals";
    public const string Waiter = "waiter";
    public const string LongLived = "long-lived";
    public const string HotStream = "hot";
    public static readonly WorkflowSignal<int> Bid = new("bid");

    private const int OpenChildren = 8;
    private const int PageLength = 10_000;
    private const int LongResultLength = 70_000;
    private static readonly TimeSpan Never = TimeSpan.FromDays(3);

    private long _looks;

    /// <summary>The jobs, with their smaller size.</summary>
    public static IReadOnlyList<(string Name, int Size)> Jobs { get; } =
    [
        ("steps", 100), ("steps-beside-children", 100), ("decisions", 100), (Signals, 100), ("pages", 50),
        ("parallel-activities", 500), ("parallel-children", 100), ("parallel-timers", 500), ("parallel-decisions", 100),
    ];

    /// <summary>Released whenever a workflow has come to a point that its caller waits for.</summary>
    public SemaphoreSlim Reached { get; } = new(0);

    /// <summary>How often a waiter's condition has run.</summary>
    public long Looks => Interlocked.Read(ref _looks);

    public void Register(DurableTaskRegistry tasks) => tasks
        .AddActivityFunc<int, int>("Step", (_, number) => number)
        .AddActivityFunc<int, string>("Fetch", (_, length) => new string('x', length))
        .AddOrchestratorFunc("Quick", _ => Task.CompletedTask)
        .AddOrchestratorFunc("Slow", async context => { await context.WaitForFirstSignalAsync(Bid); })
        .AddOrchestratorFunc<int>("steps", (context, size) => InSequenceAsync(context, size, Step))
        .AddOrchestratorFunc<int>("steps-beside-children", BesideChildrenAsync)
        .AddOrchestratorFunc<int>("decisions", (context, size) => InSequenceAsync(context, size, Decide))
        .AddOrchestratorFunc<int>(Signals, (context, size) => InSequenceAsync(context, size, TakeBidAsync))
        .AddOrchestratorFunc<int>("pages", (context, size) => InSequenceAsync(context, size, FetchPage))
        .AddOrchestratorFunc<int>("parallel-activities", (context, size) => AtOnceAsync(context, size, Step))
        .AddOrchestratorFunc<int>("parallel-children", (context, size) => AtOnceAsync(context, size, Child))
        .AddOrchestratorFunc<int>("parallel-timers", (context, size) => AtOnceAsync(context, size, Timer))
        .AddOrchestratorFunc<int>("parallel-decisions", (context, size) => AtOnceAsync(context, size, Decide))
        .AddOrchestratorFunc(Waiter, context => context.WaitUntilAsync<StockRecord>(HotStream, IsPlenty, Never))
        .AddOrchestratorFunc(LongLived, LiveLongAsync);

    private static Task Step(TaskOrchestrationContext context, int number) => context.CallActivityAsync<int>("Step", number);

    private static Task FetchPage(TaskOrchestrationContext context, int number) => context.CallActivityAsync<string>("Fetch", PageLength);

    private static Task Child(TaskOrchestrationContext context, int number) => context.CallSubOrchestratorAsync("Quick");

    private static Task Timer(TaskOrchestrationContext context, int number) =>
        context.CreateTimer(TimeSpan.FromMilliseconds(number), CancellationToken.None);

    private static Task Decide(TaskOrchestrationContext context, int number) =>
        context.UpdateAsync<StockRecord>($"{context.InstanceId}-{number}", _ => [new Moved(1)]);

    private static async Task InSequenceAsync(TaskOrchestrationContext context, int size, Func<TaskOrchestrationContext, int, Task> step)
    {
        for (var number = 0; number < size; number++)
        {
            await step(context, number);
        }
    }

    private static Task AtOnceAsync(TaskOrchestrationContext context, int size, Func<TaskOrchestrationContext, int, Task> step) =>
        Task.WhenAll(Enumerable.Range(0, size).Select(number => step(context, number)));

    private static async Task BesideChildrenAsync(TaskOrchestrationContext context, int size)
    {
        var ids = Enumerable.Range(0, OpenChildren).Select(child => $"{context.InstanceId}-{child}").ToList();
        var open = ids.ConvertAll(id => context.CallSubOrchestratorAsync("Slow", options: new SubOrchestrationOptions(instanceId: id)));
        await InSequenceAsync(context, size, Step);
        ids.ForEach(id => context.SendEvent(id, Bid, 0));
        await Task.WhenAll(open);
    }

    private async Task TakeBidAsync(TaskOrchestrationContext context, int number)
    {
        await context.WaitForFirstSignalAsync(Never, Bid);
        NoteReached(context);
    }

    /// <summary>Its history becomes long, it takes two more steps, and then it waits.</summary>
    private async Task LiveLongAsync(TaskOrchestrationContext context)
    {
        await context.CallActivityAsync<string>("Fetch", LongResultLength);
        await InSequenceAsync(context, size: 2, Step);
        NoteReached(context);
        await context.CreateTimer(Never, CancellationToken.None);
    }

    private void NoteReached(TaskOrchestrationContext context)
    {
        if (!context.IsReplaying)
        {
            Reached.Release();
        }
    }

    private bool IsPlenty(StockRecord? stock)
    {
        Interlocked.Increment(ref _looks);
        return stock?.Amount >= 1_000_000;
    }
}
