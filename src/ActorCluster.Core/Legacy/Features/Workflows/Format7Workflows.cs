using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>The workflow rules of release 0.7.0. <see cref="Format7Instances"/> has those that an instance keeps for good.</summary>
internal class Format7Workflows : Format8Workflows
{
    public override InstanceTable InstanceTable(RuleContext context, Totals totals) => new Format7InstanceTable(context, totals);

    public override Outages Outages(WorkflowStore workflows) => new Format7Outages(workflows);

    public override Rewind Rewind(WorkflowStore workflows, string? reason) => new Format7Rewind(workflows, reason);
}

/// <summary>Marks its instances.</summary>
internal class Format7InstanceTable(RuleContext context, Totals totals) : InstanceTable(context, totals)
{
    public override void Add(Instance instance)
    {
        instance.IsFromFormat7 = true;
        base.Add(instance);
    }
}

/// <summary>Extends no timeout. An activity whose deadline is noticed ten seconds late gets another attempt.</summary>
internal sealed class Format7Outages(WorkflowStore workflows) : Outages(workflows)
{
    public override void ExtendTimeouts()
    {
    }

    public override bool NeedsNewAttempt(long lateMs) => lateMs > 10_000;
}

/// <summary>Starts a child anew if it cannot be rewound, and accepts a rewind that changes nothing.</summary>
internal class Format7Rewind(WorkflowStore workflows, string? reason) : Rewind(workflows, reason)
{
    public override WorkflowEvent EndWithoutProgress(WorkflowEvent end) => end;

    protected override string? ObstacleOf(Instance instance, RewindPlan plan) => plan.Obstacle;
}
