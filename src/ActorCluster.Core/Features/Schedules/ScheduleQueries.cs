using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Schedules;

/// <summary>Asks for one schedule, which is the only one of a <see cref="FoundSchedules"/>.</summary>
internal sealed record ScheduleQuery(string Name) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        context.Open<ScheduleTable>().Find(Name) is { } found ? (new FoundSchedules([found]), null) : (null, ScheduleTable.NotFound(Name));
}

/// <summary>Asks for the schedules whose names have a prefix and follow <paramref name="After"/>, in order.</summary>
internal sealed record SchedulesQuery(string Prefix, string After, int Limit) : RuleQuery
{
    /// <summary>Only those whose names this accepts.</summary>
    public Func<string, bool> Includes { get; init; } = _ => true;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => (Read(rows), null)), null);

    private FoundSchedules Read(IStoreReader rows) =>
        new([.. ScheduleTable.List(rows, Prefix, After).Where(schedule => Includes(schedule.Name)).Take(Limit)]);
}

/// <summary>Asks for the schedules that have been due longest.</summary>
internal sealed record DueSchedulesQuery(long NowUnixMs, int Limit) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var table = context.Open<ScheduleTable>();
        return (new DueSchedules(table.Due(NowUnixMs, Limit), table.NextDueUnixMs), null);
    }
}

internal sealed record FoundSchedules(IReadOnlyList<StoredSchedule> Schedules) : QueryResult;

/// <param name="Schedules">Those that are due.</param>
/// <param name="NextDueUnixMs">The earliest due time of all schedules; null if none will be due.</param>
internal sealed record DueSchedules(IReadOnlyList<StoredSchedule> Schedules, long? NextDueUnixMs) : QueryResult;
