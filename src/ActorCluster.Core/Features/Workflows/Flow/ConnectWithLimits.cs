using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>Registers a worker unless it is known, and adds its limits to the <see cref="Declarations"/> before it gets work.</summary>
internal sealed record ConnectWithLimits(IReadOnlyList<ChangeLimit> Limits, Worker Worker) : WorkflowOperation
{
    public static ConnectWithLimits Read(ref CompactReader reader) => new(reader.List(ChangeLimit.Read), Worker.Read(ref reader));

    public static void Write(RecordWriter writer, ConnectWithLimits connect)
    {
        writer.List(connect.Limits, ChangeLimit.Write);
        connect.Worker.Write(writer);
    }

    public override Rejection? Check(RuleContext context)
    {
        var known = context.Open<WorkflowStore>().Work.Limits;
        var added = Limits.Count(each => each.Settings != LimitSettings.None && known.Find(each.Kind, each.Name) is null);
        return added > 0 && known.Count + added > Limiter.MaxLimits
            ? ChangeLimit.TooMany
            : Limits.Select(each => each.Check(context)).FirstOrDefault(rejection => rejection is not null);
    }

    protected override int Change(WorkflowStore workflows)
    {
        workflows.Declarations.Add(Worker.Id, Limits);
        return ConnectWorker.Register(workflows, Worker);
    }
}
