using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Entities;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>
/// Replays compare neither tags nor inputs, so only this recording notices a change in what a node receives. Workers of two releases
/// share instances, so such a change needs a reason.
/// </summary>
public sealed class RecordingTests
{
    private const string RecordedDefaults = " actorcluster-defaults=10";

    private static readonly TaskOptions ThreeAttempts = TaskOptions.FromRetryPolicy(new(3, TimeSpan.FromSeconds(30)));

    private static readonly Dictionary<string, Func<TaskOrchestrationContext, Task>> Flows = new()
    {
        ["calls"] = CallAsync,
        ["canceled"] = CleanUpAsync,
        ["compensated"] = CompensateAsync,
        ["decisions"] = DecideAsync,
        ["last"] = context => context.CommitAsync("pay", new AtomicCommit().Put("last", "1")),
        ["last-refused"] = context => context.CommitAsync(new AtomicCommit().IfExists("order").Put("last", "2")),
        ["late"] = RetryTooLateAsync,
    };

    [Theory]
    [InlineData(BeginsWith.Defaults0, false, false)]
    [InlineData(BeginsWith.Defaults10, false, false)]
    [InlineData(BeginsWith.Defaults10, true, false)]
    [InlineData(BeginsWith.Defaults10, true, true)]
    public async Task A_node_receives_what_was_recorded(BeginsWith defaults, bool copiesMessages, bool sendsStepsAsInputs)
    {
        var recorder = new WireRecorder { SendsStepsAsInputs = sendsStepsAsInputs };
        await using var host = await ActorClusterTestHost.StartAsync(services => (copiesMessages ? services.CopyMessages() : services)
            .AddBelowWorker(recorder)
            .AddService("shop", defaults)
            .AddEventHeaders((_, headers) => headers["user"] = headers["site"] = "worker", passOn: "user")
            .AddWorkflows(Register)
            .AddOrdinaryOutcome<IOException>()
            .AddOrdinaryOutcome<ActorClusterException>());
        var client = host.Services.GetRequiredService<DurableTaskClient>();

        foreach (var id in Flows.Keys)
        {
            var tags = new Dictionary<string, string> { ["actorcluster.header.user"] = "ann" };
            await client.ScheduleNewOrchestrationInstanceAsync("flow", 7, new StartOrchestrationOptions(id) { Tags = tags });
            await host.Clock.SettleAsync();
        }

        await client.CancelInstanceAsync("canceled");
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(10));

        // After a deliberate change, copy this file from the build's output over the recording.
        await File.WriteAllLinesAsync(Path.Combine(AppContext.BaseDirectory, $"recording.{defaults}.txt"), recorder.Lines);
        var recorded = await File.ReadAllLinesAsync(Path.Combine(AppContext.BaseDirectory, "recording.txt"));
        var ownTag = defaults == BeginsWith.Defaults0 ? "" : RecordedDefaults;
        Assert.Equal(recorded.Select(line => line.Replace(RecordedDefaults, ownTag, StringComparison.Ordinal)), recorder.Lines);
    }

    private static void Register(DurableTaskRegistry tasks) => tasks
        .AddOrchestratorFunc<int>("flow", (context, _) => Flows[context.InstanceId](context))
        .AddOrchestratorFunc<int?, int?>("child", (context, _) => context.CallActivityAsync<int?>("echo", context.GetInput<int?>()))
        .AddActivityFunc<object?, object?>("echo", (_, input) => input)
        .AddActivityFunc<string, bool>("fail", bool (_, input) => throw new IOException(input))
        .AddEntity<Tally>();

    private static SubOrchestrationOptions Child(string id) => new(instanceId: id);

    private static async Task<string> FailureOfAsync(Func<Task> step) => (await Record.ExceptionAsync(step))?.GetType().Name ?? "none";

    /// <summary>A value that cannot be written takes a number. Options in the place of an input take none.</summary>
    private static async Task CallAsync(TaskOrchestrationContext context)
    {
        await context.CallActivityAsync("echo", context.GetInput<int>());
        await context.CallActivityAsync("echo", new[] { 1, 2 }, new TaskOptions().WithTimeout(TimeSpan.FromMinutes(1)));
        await context.CallActivityAsync("echo", new object?[] { "a", null });
        await context.CallActivityAsync("echo", await FailureOfAsync(() => context.CallActivityAsync("echo", typeof(int))));
        await context.CallActivityAsync("echo", await FailureOfAsync(() => context.CallActivityAsync("echo", (object)ThreeAttempts)));
        await context.CallSubOrchestratorAsync("child", 5, Child("calls/1"));
        await context.CallSubOrchestratorAsync("child", Child("calls/2"));
    }

    private static Task CompensateAsync(TaskOrchestrationContext context) => context.WithCompensationAsync(async outer =>
    {
        outer.Add("without inputs", async () =>
        {
            await context.CallActivityAsync("echo");
            await context.CallSubOrchestratorAsync("child", Child("compensated/undo"));
            await context.Entities.SignalEntityAsync(new EntityInstanceId(nameof(Tally), "a"), nameof(Tally.Count));
            context.SendEvent("calls", "undone", null!);
        });
        await context.CallSubOrchestratorAsync("child", 1, Child("compensated/step"));
        await context.WithCompensationAsync(async inner =>
        {
            await context.CommitAsync(new AtomicCommit().Put("held", "1"));
            inner.Add("release", () => context.CommitAsync("release", new AtomicCommit().Delete("held")));
            await context.CallActivityAsync("fail", "declined", TaskOptions.FromRetryHandler(async retry =>
            {
                await retry.OrchestrationContext.CallActivityAsync("echo", "from the retry handler");
                return retry.LastAttemptNumber < 2;
            }));
        });
    });

    /// <summary>The first step's later attempts begin while its scope compensates.</summary>
    private static Task RetryTooLateAsync(TaskOrchestrationContext context) => context.WithCompensationAsync(async scope =>
    {
        scope.Add("slow", () => context.CreateTimer(TimeSpan.FromMinutes(5), CancellationToken.None));
        _ = context.CallActivityAsync("fail", "again", ThreeAttempts);
        await context.CreateTimer(TimeSpan.FromSeconds(10), CancellationToken.None);
        await context.CallActivityAsync("fail", "once");
    });

    /// <summary>The cancel comes in a retry's pause, which ends during the cleanup.</summary>
    private static async Task CleanUpAsync(TaskOrchestrationContext context)
    {
        try
        {
            await context.WithCompensationAsync(async scope =>
            {
                scope.Add("refund", () => context.CallActivityAsync("echo", "refund"));
                await context.CallActivityAsync("fail", "charge", ThreeAttempts);
            });
        }
        finally
        {
            await context.CleanUpAsync(async () =>
            {
                await context.CreateTimer(TimeSpan.FromMinutes(2), CancellationToken.None);
                await context.CallSubOrchestratorAsync("child", Child("canceled/cleanup"));
            });
        }
    }

    private static async Task DecideAsync(TaskOrchestrationContext context)
    {
        await context.UpdateAsync<Shelf>("tea", _ => [new Filled(2)]);
        await context.CallActivityAsync("echo", await context.UpdateAsync<Shelf, int>("tea", _ => [new Filled(3)], shelf => shelf!.Left));
        await FailureOfAsync(() => context.UpdateAsync<Shelf>("tea", _ => throw new IOException("sold out")));
        await context.WithCompensationAsync(_ => context.CommitAsync("both", async commit =>
        {
            await commit.UpdateAsync<Shelf>("tea", _ => [new Filled(1)]);
            commit.Put("filled", "1");
        }));
        var loaded = new LoadedStream<Shelf>("shelves", "tea", 3, new(6));
        await context.CommitAsync(new AtomicCommit().AppendUnchecked(loaded, new Filled(4)));
    }

    private sealed class Tally : TaskEntity<int>
    {
        public void Count() => State++;
    }
}
