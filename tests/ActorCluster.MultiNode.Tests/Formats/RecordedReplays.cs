using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using static ActorCluster.MultiNode.Tests.Formats.RecordedDefaults;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>
/// The workflows that record-replays has run. Each case takes a step that depends on its instance's stored defaults, and then waits for the
/// signal "go". The code must keep matching the histories. The properties are what differs between the recording and the test.
/// </summary>
internal sealed class RecordedReplays
{
    /// <summary>The cleanup activities, which get the instance's ID and their name.</summary>
    public required Func<string, string, Task> CleanUp { get; init; }

    /// <summary>Runs in the decisions of the cases "race" and "refusal", and gets the instance's ID.</summary>
    public required Action<string> BeforeDecision { get; init; }

    /// <summary>The recording has <c>CommitLastAsync</c> here.</summary>
    public required Func<TaskOrchestrationContext, AtomicCommit, Task> CommitLast { get; init; }

    /// <summary>The recording has <c>UseTaskFailedOnCancel</c>, and catches <see cref="TaskFailedException"/>.</summary>
    public required Func<Exception, bool> IsCancel { get; init; }

    /// <param name="services">The worker's services.</param>
    /// <param name="groups">Each has its own names, so that one worker of the recording leaves the work of another alone.</param>
    public IDurableTaskWorkerBuilder AddTo(IServiceCollection services, params string[] groups) => services
        .AddAggregate<Seat>()
        .AddWorkflows(tasks =>
        {
            tasks.AddActivity<Weigh>().AddActivityFunc("quote", _ => new OldQuote(5));
            foreach (var group in groups)
            {
                tasks.AddOrchestratorFunc<string, string>(group, RunAsync);
                tasks.AddActivityFunc<string>($"{group}-clean", (context, name) => CleanUp(context.InstanceId, name));
            }
        });

    private static Task WaitAsync(TaskOrchestrationContext context)
    {
        context.SetCustomStatus("stopped");
        return context.WaitForExternalEvent<string>("go");
    }

    private static Task CleanAsync(TaskOrchestrationContext context, string name) =>
        context.CallActivityAsync($"{context.Name.Name}-clean", name);

    private static Task<string> UpdateAsync(TaskOrchestrationContext context, ISeatEvent next, Action<string>? before = null)
    {
        var id = context.InstanceId;
        return context.UpdateAsync<Seat, string>(id, Decide, seat => seat!.Status);

        ISeatEvent[] Decide(Seat? seat)
        {
            before?.Invoke(id);
            return [next];
        }
    }

    /// <summary>The outcome is "done", or tells the refusal.</summary>
    private static async Task<string> TryAsync(Func<Task> step)
    {
        try
        {
            await step();
            return "done";
        }
        catch (ActorClusterException refusal)
        {
            return refusal.Code;
        }
        catch (Exception refusal) when (refusal is InvalidOperationException or JsonException or OperationCanceledException)
        {
            return refusal.GetType().Name;
        }
    }

    private static async Task CallInOtherSpaceAsync(TaskOrchestrationContext context)
    {
        using var scope = SpaceScope.Enter("other");
        await context.CallActivityAsync("quote");
    }

    private static async Task CancelAsync(TaskOrchestrationContext context)
    {
        try
        {
            await WaitAsync(context);
        }
        finally
        {
            await CleanAsync(context, "refund");
            await CleanAsync(context, "notify");
        }
    }

    private async Task<string> RunAsync(TaskOrchestrationContext context, string name)
    {
        context.SetCustomStatus("begun");
        var outcome = name == "rename"
            ? $"price {(await context.CallActivityAsync<Quote>("quote")).Price}"
            : await TryAsync(() => TakeStepAsync(context, name));
        await WaitAsync(context);
        return outcome;
    }

    private async Task TakeStepAsync(TaskOrchestrationContext context, string name)
    {
        var id = context.InstanceId;
        if (name is "race" or "append" or "append-later")
        {
            await UpdateAsync(context, new SeatHeld());
        }

        if (name.EndsWith("-later", StringComparison.Ordinal))
        {
            await WaitAsync(context);
        }

        await (name switch
        {
            "race" => UpdateAsync(context, new SeatSold(), BeforeDecision),
            "refusal" => UpdateAsync(context, new SeatHeld(), BeforeDecision),
            "append" or "append-later" => context.CommitAsync(new AtomicCommit().Publish(id, new SeatSold())),
            "timeout" => context.WaitForExternalEvent<string>("answer", Timeout.InfiniteTimeSpan),
            "signal" => context.WaitForExternalEvent<int>("number"),
            "subclass" => context.Activity<Weigh>().CallAsync(new Crate(2, Slats: 9)),
            "scope" => CallInOtherSpaceAsync(context),
            "full" => context.CommitAsync(new AtomicCommit().Put(id, "1")),
            "last-full" => CommitLast(context, new AtomicCommit().Put(id, "1")),
            "last" or "last-later" => CommitLast(context, new AtomicCommit().Publish("notes", id, new Quote(1))),
            "cancel" => CancelAsync(context),
            "catch" => CatchCancelAsync(context),
            _ => throw new ArgumentOutOfRangeException(nameof(name), name, "no such case"),
        });
    }

    private async Task CatchCancelAsync(TaskOrchestrationContext context)
    {
        try
        {
            await context.CallActivityAsync("unserved");
        }
        catch (Exception cancel) when (IsCancel(cancel))
        {
            await context.CleanUpAsync(() => CleanAsync(context, "refund"));
            await context.CleanUpAsync(() => CleanAsync(context, "notify"));
            throw;
        }
    }

    internal sealed record OldQuote(int Amount);

    internal sealed record Quote(int Price);

    internal record Box(int Kilos);

    internal sealed record Crate(int Kilos, int Slats) : Box(Kilos);

    internal sealed class Weigh : TaskActivity<Box, int>
    {
        public override Task<int> RunAsync(TaskActivityContext context, Box input) => Task.FromResult(input.Kilos);
    }
}
