using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>The numbers are stored.</summary>
internal enum LimitChange : byte
{
    /// <summary>Replaces the declared values. See <see cref="Declarations"/>.</summary>
    Declare,

    /// <summary>An operator's values go over the declared ones, and outlast deployments.</summary>
    Set,

    /// <summary>Removes the operator's values.</summary>
    Reset,
    Pause,
    Resume,
    Delete,
}

/// <summary>Changes the limit of an activity, or with <see cref="WorkKind.Turn"/> of a workflow. Work that runs is not stopped.</summary>
internal sealed record ChangeLimit(WorkKind Kind, string Name, LimitChange Action, LimitSettings Settings) : WorkflowOperation
{
    public static Rejection TooMany { get; } =
        new(RejectionReason.Conflict, $"a space has at most {Limiter.MaxLimits} limits: use keys, or delete some");

    public LimitId Id => LimitId.Of(Kind, Name);

    public static ChangeLimit Read(ref CompactReader reader) =>
        new(reader.Choice<WorkKind>(), reader.Text(), reader.Choice<LimitChange>(), LimitSettings.Read(ref reader));

    public static void Write(RecordWriter writer, ChangeLimit change)
    {
        writer.Octet((byte)change.Kind);
        writer.Text(change.Name);
        writer.Octet((byte)change.Action);
        change.Settings.Write(writer);
    }

    public override Rejection? Check(RuleContext context)
    {
        var limits = context.Open<WorkflowStore>().Work.Limits;
        if (limits.Count >= Limiter.MaxLimits && limits.Find(Kind, Name) is null && !Changed(new(Kind, Name)).IsEmpty)
        {
            return TooMany;
        }

        if (Name == WorkflowNames.Stuck || Name.StartsWith(WorkflowNames.Commit, StringComparison.Ordinal))
        {
            return new(RejectionReason.Invalid, "a reserved activity runs on no worker, and can have no limit");
        }

        return WorkflowNames.CheckName("name", Name) ?? Settings.Check();
    }

    /// <summary>Returns 0 if the limit stays the same.</summary>
    public int ApplyTo(Dispatcher work)
    {
        var before = work.Limits.Find(Kind, Name) ?? new(Kind, Name);
        var after = Changed(before);
        if (after == before)
        {
            return 0;
        }

        work.Limits.Put(after);
        var uncounted = work.Workers.SelectMany(worker => worker.After(0)).Where(item => !item.HoldsSlot && LimitId.Of(item) == after.Id);
        foreach (var attempt in uncounted.ToList())
        {
            work.Limits.Adopt(attempt);
            work.Update(attempt with { HoldsSlot = true });
        }

        work.ReviewQueues();
        return 1;
    }

    protected override int Change(WorkflowStore workflows) => ApplyTo(workflows.Work);

    private FlowLimit Changed(FlowLimit limit) => Action switch
    {
        LimitChange.Declare => limit with { Declared = Settings },
        LimitChange.Set => limit with { Overrides = Settings.Over(limit.Overrides) },
        LimitChange.Reset => limit with { Overrides = LimitSettings.None },
        LimitChange.Pause => limit with { IsPaused = true },
        LimitChange.Resume => limit with { IsPaused = false },
        _ => new(limit.Kind, limit.Name),
    };
}
