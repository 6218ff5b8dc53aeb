using System.Collections.Concurrent;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Xunit;
using Code = System.Func<Microsoft.DurableTask.TaskOrchestrationContext, System.Threading.Tasks.Task>;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Each pattern is canceled where it waits. Its outcome is the steps that have run, its status, and its problem.</summary>
public sealed class CancelPatternTests : ServiceDeployments
{
    /// <summary>Ends the ID of an instance that marks its <c>catch</c> and <c>finally</c> blocks as cleanup.</summary>
    private const string Marked = " marked";

    private static readonly Code Hang = context => context.CallActivityAsync("unserved");
    private static readonly Code Timer = context => context.CreateTimer(TimeSpan.FromDays(9), default);
    private static readonly Code Event = context => context.WaitForExternalEvent<bool>("never");
    private static readonly Code Child = context => context.CallSubOrchestratorAsync("child", 5);
    private static readonly Code Broken = context => context.CallActivityAsync("broken");
    private static readonly Code Bug = _ => throw new FormatException("a bug");
    private static readonly Code Signal = context => Task.FromResult(Tell(context));
    private static readonly Code Refund = Step("refund");
    private static readonly Code Pause =
        context => context.CallActivityAsync("broken", TaskOptions.FromRetryPolicy(new RetryPolicy(5, TimeSpan.FromMinutes(30))));

    private readonly ConcurrentDictionary<string, bool> _seenReceipts = [];

    private Pattern[] Patterns =>
    [
        new("no cleanup", All(Hang, Step("ship")), "terminated"),
        new("catch and return", Catch<Exception>(Hang, Refund), "refund, completed"),
        new("catch and return in a retry's pause", Catch<Exception>(Pause, Refund), "refund, completed"),
        new("catch a failed task", Catch<TaskFailedException>(Hang, Refund), "terminated"),
        new("catch a failed task at a timer", Catch<TaskFailedException>(Timer, Refund), "terminated"),
        new("catch the cancel", Catch<WorkflowCanceledException>(Hang, Refund), "refund, completed"),
        new("catch the cancel at an event", Catch<WorkflowCanceledException>(Event, Refund), "refund, completed"),
        new("swallow", All(Catch<Exception>(Hang, All()), Step("charge")), "charge, completed"),
        new("rethrow", Rethrow(Hang, Refund, wraps: false), "refund, terminated"),
        new("wrap", Rethrow(Hang, Refund, wraps: true), "refund, terminated"),
        new("finally that reads results", Finally(Hang, RefundReceiptAsync), "refund r7, terminated"),
        new("nested finally", Finally(Finally(Timer, Refund), Step("release")), "refund, release, terminated"),
        new("any, read", Finally(Race(Event, readsWinner: true), Refund), "refund, terminated"),
        new("any, unread", Race(Hang, readsWinner: false), "in time, completed"),
        new("all", Finally(Both(Hang, Timer), Refund), "refund, terminated"),
        new("stack", StackAsync, "flight, hotel, undo hotel, undo flight, terminated"),
        new("child", Finally(Child, Refund), "child 5 of flow, refund, terminated"),
        new("failed child", Catch<TaskFailedException>(Child, Refund), "child 5 of flow, terminated"),
        new("swallow in a scope", Scope(All(Catch<Exception>(Hang, All()), Step("charge"))), "undo, terminated"),
        new("any in a scope", Scope(Race(Event, readsWinner: false)), "undo, terminated"),
        new("finally in a scope", Scope(Finally(Hang, Refund)), "undo, terminated"),
        new("catch around a scope", Catch<TaskFailedException>(Scope(Timer), Step("mail")), "undo, terminated"),
        new("scope as cleanup", Finally(Hang, Scope(Refund)), "refund, terminated"),
        new("signal as cleanup", Finally(Hang, Signal), "terminated"),
        new("wait that nothing ends", Both(Event, _ => new TaskCompletionSource().Task), "terminated"),
        new("failed cleanup", Finally(Event, Broken), "terminated, the bank is down"),
        new("failed cleanup that is caught", Catch<Exception>(Finally(Hang, Broken), All()), "completed, the bank is down"),
        new("failed cleanup in one branch", Both(Hang, Finally(Hang, Broken)), "terminated, the bank is down"),
        new("bug in the cleanup", Finally(Hang, Bug), "terminated, a bug"),
        new("bug in the cleanup after a retry's pause", Finally(Pause, Bug), "terminated, a bug"),
    ];

    [Fact]
    public async Task The_code_of_an_instance_that_began_with_the_earliest_defaults_runs_as_written()
    {
        await DeployServiceAsync(Register, BeginsWith.Defaults0);
        await Task.WhenAll(Patterns.Select(each => StartAsync(each.Id)));
        await Clock.SettleAsync();

        await Task.WhenAll(Patterns.Select(each => CancelAsync(each.Id)));
        await Clock.SettleAsync();

        await Assert.AllAsync(Patterns, async each => Assert.Equal(each.Outcome, await OutcomeOfAsync(each.Id)));
        Assert.Equal(["r7"], _seenReceipts.Keys);
        var histories = Cluster.ExportWorkflowHistoriesAsync("flow");
        Assert.Equal(Patterns.Length, await WorkflowReplay.VerifyAsync(histories, Register));
    }

    /// <summary>An operator skips each parked step.</summary>
    [Theory]
    [InlineData("")]
    [InlineData(Marked)]
    public async Task Only_marked_cleanup_runs_and_each_other_step_is_shown(string mark)
    {
        Dictionary<string, (string Unmarked, string WithMarks)> outcomes = new()
        {
            ["no cleanup"] = ("terminated", "terminated"),
            ["catch and return"] = ("parked, terminated", "refund, terminated"),
            ["catch and return in a retry's pause"] = ("parked, terminated", "refund, terminated"),
            ["catch a failed task"] = ("terminated", "terminated"),
            ["catch a failed task at a timer"] = ("terminated", "terminated"),
            ["catch the cancel"] = ("parked, terminated", "refund, terminated"),
            ["catch the cancel at an event"] = ("parked, terminated", "refund, terminated"),
            ["swallow"] = ("parked, terminated", "parked, terminated"),
            ["rethrow"] = ("parked, terminated", "refund, terminated"),
            ["wrap"] = ("parked, terminated", "refund, terminated"),
            ["finally that reads results"] = ("parked, terminated", "refund r7, terminated"),
            ["nested finally"] = ("parked, parked, terminated", "refund, release, terminated"),
            ["any, read"] = ("parked, terminated", "refund, terminated"),
            ["any, unread"] = ("parked, terminated", "parked, terminated"),
            ["all"] = ("parked, terminated", "refund, terminated"),
            ["stack"] = ("flight, hotel, parked, terminated", "flight, hotel, undo hotel, undo flight, terminated"),
            ["child"] = ("parked, parked, terminated", "child 5 of flow, refund, terminated"),
            ["failed child"] = ("parked, terminated", "child 5 of flow, terminated"),
            ["swallow in a scope"] = ("undo, terminated, 'step'", "undo, terminated, 'step'"),
            ["any in a scope"] = ("undo, terminated, 'step'", "undo, terminated, 'step'"),
            ["finally in a scope"] = ("undo, terminated, 'step'", "refund, undo, terminated"),
            ["catch around a scope"] = ("undo, terminated", "undo, terminated"),
            ["scope as cleanup"] = ("parked, undo, terminated", "refund, terminated"),
            ["signal as cleanup"] = ("parked, terminated", "terminated"),
            ["wait that nothing ends"] = ("running, stalled", "running, stalled"),
            ["failed cleanup"] = ("parked, terminated", "terminated, the bank is down"),
            ["failed cleanup that is caught"] = ("parked, terminated", "terminated, the bank is down"),
            ["failed cleanup in one branch"] = ("parked, terminated", "terminated, the bank is down"),
            ["bug in the cleanup"] = ("terminated, a bug", "terminated, a bug"),
            ["bug in the cleanup after a retry's pause"] = ("terminated, a bug", "terminated, a bug"),
        };
        await DeployServiceAsync(Register);
        await Task.WhenAll(Patterns.Select(each => StartAsync(each.Id + mark)));
        await Clock.SettleAsync();

        await Task.WhenAll(Patterns.Select(each => CancelAsync(each.Id + mark)));
        await SkipUnmarkedStepsAsync();

        await Assert.AllAsync(Patterns, async each =>
            Assert.Equal(mark == "" ? outcomes[each.Id].Unmarked : outcomes[each.Id].WithMarks, await OutcomeOfAsync(each.Id + mark)));
        Assert.Equal(Patterns.Length, await WorkflowReplay.VerifyAsync(Cluster.ExportWorkflowHistoriesAsync("flow"), Register));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_operator_s_retry_takes_an_unmarked_step_also_after_a_deployment_has_marked_it(bool deploysMark)
    {
        var isMarked = false;
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", context =>
            Finally(Event, _ => isMarked ? context.CleanUpAsync(() => Refund(context)) : Refund(context))(context)));
        await StartAsync();
        await Clock.SettleAsync();
        await CancelAsync();
        await ProblemAsync(WaitProblem.Parked);

        isMarked = deploysMark;
        await RetryAsync();

        await EndAsync();
        Assert.Equal("refund, terminated", await OutcomeOfAsync("a"));
    }

    [Fact]
    public async Task Cleanup_can_be_marked_while_it_runs_and_a_cancel_then_lets_it_end()
    {
        var isMarked = false;
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", context =>
            isMarked ? context.CleanUpAsync(() => ReleaseAsync(context)) : ReleaseAsync(context)));
        await StartAsync();
        await Clock.SettleAsync();

        isMarked = true;
        await CancelAsync();
        await Clock.AdvanceAsync(TimeSpan.FromDays(10));

        Assert.Equal("refund, release, terminated", await OutcomeOfAsync("a"));

        static Task ReleaseAsync(TaskOrchestrationContext context) => All(Refund, Timer, Step("release"))(context);
    }

    private static string RootOf(TaskOrchestrationContext context) => context.Parent?.InstanceId ?? context.InstanceId;

    private static Task CleanUp(TaskOrchestrationContext context, Code cleanup) =>
        RootOf(context).EndsWith(Marked, StringComparison.Ordinal) ? context.CleanUpAsync(() => cleanup(context)) : cleanup(context);

    private static Code Step(string name) => context => context.CallActivityAsync("step", $"{RootOf(context)}|{name}");

    private static bool Tell(TaskOrchestrationContext context)
    {
        context.SendEvent("another", "gone", true);
        return true;
    }

    private static Code Both(Code one, Code other) => context => Task.WhenAll(one(context), other(context));

    private static Code All(params Code[] steps) => async context =>
    {
        foreach (var step in steps)
        {
            await step(context);
        }
    };

    private static Code Catch<T>(Code body, Code handler)
        where T : Exception => async context =>
    {
        try
        {
            await body(context);
        }
        catch (T)
        {
            await CleanUp(context, handler);
        }
    };

    private static Code Rethrow(Code body, Code handler, bool wraps) => async context =>
    {
        try
        {
            await body(context);
        }
        catch (Exception cause)
        {
            await CleanUp(context, handler);
            if (wraps)
            {
                throw new InvalidOperationException("the order has failed", cause);
            }

            throw;
        }
    };

    private static Code Finally(Code body, Code cleanup) => async context =>
    {
        try
        {
            await body(context);
        }
        finally
        {
            await CleanUp(context, cleanup);
        }
    };

    private static Code Race(Code wait, bool readsWinner) => async context =>
    {
        var timeout = Timer(context);
        var winner = await Task.WhenAny(timeout, wait(context));
        await (readsWinner ? winner : Task.CompletedTask);
        await Step(winner == timeout ? "too late" : "in time")(context);
    };

    private static Code Scope(Code steps) => context => context.WithCompensationAsync(undo =>
    {
        undo.Add("undo", () => Step("undo")(context));
        return steps(context);
    });

    private static async Task StackAsync(TaskOrchestrationContext context)
    {
        Stack<Code> undo = [];
        foreach (var booking in new[] { "flight", "hotel" })
        {
            await Step(booking)(context);
            undo.Push(Step($"undo {booking}"));
        }

        await Rethrow(Hang, All([.. undo]), wraps: false)(context);
    }

    private async Task RefundReceiptAsync(TaskOrchestrationContext context)
    {
        var receipt = await context.CallActivityAsync<string>("receipt");
        _seenReceipts[receipt] = true;
        await Step($"refund {receipt}")(context);
    }

    private void Register(DurableTaskRegistry tasks) => tasks
        .AddActivityFunc("broken", bool (_) => throw new IOException("the bank is down"))
        .AddActivityFunc("receipt", _ => "r7")
        .AddOrchestratorFunc<int>("child", (context, input) =>
            Finally(Event, Step($"{context.Name} {input} of {context.Parent!.Name}"))(context))
        .AddOrchestratorFunc("flow", context => Patterns.Single(each => each.Id == context.InstanceId.Replace(Marked, "")).Code(context));

    private async Task<string> OutcomeOfAsync(string id)
    {
        var info = await InfoAsync(id);
        var steps = Done.Select(each => each.Split('|')).Where(each => each[0] == id).Select(each => each[1]);
        return string.Join(", ", steps.Append(info.Status.Text()).Concat(info.Waits.Select(EndOf)));

        static string EndOf(Wait wait) => wait.Problem == WaitProblem.Stalled ? "stalled" : wait.Text.Split(": ")[^1];
    }

    private async Task SkipUnmarkedStepsAsync()
    {
        while (true)
        {
            await Clock.SettleAsync();
            var parked = await Node.Replica.WorkflowService.AskAsync<ParkedWork>(new ParkedWorkQuery(null, 99), Consistency.Local, default);
            var unmarked = parked.Items.Where(item => item.Reason.Contains("is not marked as cleanup")).ToList();
            if (unmarked.Count == 0)
            {
                return;
            }

            foreach (var item in unmarked)
            {
                Done.Enqueue($"{(await InfoAsync(item.Id)).ParentId ?? item.Id}|parked");
                await SkipAsync(item.Id);
            }
        }
    }

    private sealed record Pattern(string Id, Code Code, string Outcome);
}
