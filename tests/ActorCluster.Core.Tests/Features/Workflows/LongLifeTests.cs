using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>An ID outlives its executions and its instances.</summary>
public sealed class LongLifeTests
{
    [Theory]
    [InlineData(LogFormat.DeclaredOutcomes, 11, null, "2.0")]
    [InlineData(LogFormat.DeclaredOutcomes, 11, "1.5", "1.5")]
    [InlineData(LogFormat.DeclaredOutcomes, 10, null, "1.0")]
    [InlineData(LogFormat.Services, 11, null, "1.0")]
    public void A_continue_as_new_takes_the_newest_version_only_with_the_format_and_the_defaults(
        int format, int defaults, string? named, string expected)
    {
        var rig = new WorkflowRig(isRevised: false);
        rig.Agree(format);
        rig.Do(new ConnectWorker(WorkerOf(1) with { NewestVersion = "2.0", Defaults = defaults }));
        rig.Do(new StartWorkflow("a", "flow", null) { Version = "1.0" });

        rig.Turn("a", new WorkflowEvent(WorkflowEventKind.Continued) { Version = named });

        Assert.Equal((expected, expected), (rig.Info("a")!.Version, rig.TurnOf("a").New[1].Version));
    }

    [Theory]
    [InlineData("missing", null)]
    [InlineData("completed", null)]
    [InlineData("canceled", null)]
    [InlineData("dismissed", null)]
    [InlineData("running", "exists already, and is running")]
    [InlineData("canceling", "is being canceled")]
    [InlineData("failed", "exists already, and has a problem")]
    [InlineData("with an activity", "exists already, and has an open activity")]
    [InlineData("of another workflow", "belongs to another workflow")]
    public void An_id_starts_anew_only_if_its_instance_has_ended_without_a_problem(string earlier, string? refusal)
    {
        var rig = new WorkflowRig();
        rig.Connect();
        rig.Start(earlier == "missing" ? "b" : "a", earlier == "of another workflow" ? "other" : "flow");
        rig.Turn(earlier == "missing" ? "b" : "a", earlier switch
        {
            "running" or "canceling" or "canceled" => [Timer(0, long.MaxValue)],
            "failed" or "dismissed" => [Failed("Broken", "it broke")],
            "with an activity" => [Activity(0), End()],
            _ => [End()],
        });
        rig.Apply(earlier switch
        {
            "canceling" or "canceled" => new CancelWorkflow("a", null),
            "dismissed" => new DismissFailure("a", null),
            _ => new AdvanceWorkflows(0),
        });
        if (earlier == "canceled")
        {
            rig.Turn("a", Failed("Canceled", "it was canceled"));
        }

        var rejection = rig.Apply(new StartAnew(new("a", "flow", "2"))).Rejection;

        Assert.Equal(refusal is null, rejection is null);
        Assert.Contains(refusal ?? "", rejection?.Message ?? "");
        Assert.Equal(refusal is null ? "2" : "1", rig.Info("a")!.Input);
    }
}
