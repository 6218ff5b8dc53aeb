using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Steps;

/// <summary>Reads some steps of an instance. That takes its whole history, because a result can be anywhere after its call.</summary>
/// <param name="Id">The instance.</param>
/// <param name="From">How many steps to leave out.</param>
/// <param name="Limit">The most steps in the result.</param>
internal sealed record StepsQuery(string Id, int From, int Limit) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        WorkflowRows.Instance(context.Store, Id) is { } instance
            ? (new DeferredResult(context.Store, rows => (Read(rows, instance), null)), null)
            : (null, WorkflowNames.NotFound(Id));

    private FoundSteps Read(IStoreReader rows, Instance instance)
    {
        var steps = HistorySteps.Of(instance.History.Page(rows).Events);
        return new([.. steps.Skip(From).Take(Limit)], steps.Count, instance.CreatedUnixMs, instance.Status.IsEnded());
    }
}

/// <param name="Steps">Those that were asked for.</param>
/// <param name="Count">The number of all steps.</param>
/// <param name="CreatedUnixMs">When the instance began.</param>
/// <param name="HasEnded">Whether no further result will come.</param>
internal sealed record FoundSteps(IReadOnlyList<CodeStep> Steps, int Count, long CreatedUnixMs, bool HasEnded) : QueryResult;
