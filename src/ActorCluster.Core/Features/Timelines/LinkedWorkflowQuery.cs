using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Timelines;

/// <summary>Reads an instance with the commit or the parent that has started it.</summary>
internal sealed record LinkedWorkflowQuery(string Id, WaitDepth Waits) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        // Finding an obstacle to a rewind reads whole histories.
        var isBrief = WorkflowRows.Instance(context.Store, Id)?.Status != WorkflowStatus.Failed;
        return (new DeferredResult(context.Store, Read) { IsBrief = isBrief }, null);
    }

    private (QueryResult? Result, Rejection? Rejection) Read(IStoreReader rows)
    {
        if (new InfoReader(rows, withPayloads: false) { Depth = Waits }.Find(Id) is not { } found)
        {
            return (null, WorkflowNames.NotFound(Id));
        }

        if (found is { Status: WorkflowStatus.Failed, ParentId: null })
        {
            found = found with { RewindObstacle = RewindObstacles.Of(rows, WorkflowRows.Instance(rows, Id)!) };
        }

        // A younger instance has only taken the ID of the parent.
        var hasParent = found.ParentId is { } parent && WorkflowRows.Instance(rows, parent)?.CreatedUnixMs <= found.CreatedUnixMs;
        var start = CommitLinks.Of(rows, Id, InstanceRole.Started).FirstOrDefault();
        return (new LinkedWorkflow(found, start, hasParent, rows.Payload(Id, PayloadSlot.Start)!.Trace), null);
    }
}

internal sealed record LinkedWorkflow(WorkflowInfo Workflow, LinkedCommit? Start, bool HasParent, WorkflowTrace? Trace) : QueryResult;
