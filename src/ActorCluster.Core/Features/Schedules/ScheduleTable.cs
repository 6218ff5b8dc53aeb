using System.Text;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Schedules;

/// <summary>The schedules in the store.</summary>
internal sealed class ScheduleTable(RuleContext context) : IStatePart<ScheduleTable>
{
    private const int MaxRecent = 20;

    /// <summary>Name → <see cref="StoredSchedule"/>.</summary>
    private static readonly Table Rows = new(160);

    /// <summary>A <see cref="TimerQueue"/> of names, by <see cref="StoredSchedule.DueUnixMs"/>.</summary>
    private static readonly Table Timers = new(161);

    private readonly TimerQueue _timers = new(context.Store, Timers);

    public ScheduleTotals Totals { get; } = new(context.Store);

    public long? NextDueUnixMs => _timers.NextDueUnixMs;

    public static ScheduleTable Open(RuleContext context) => new(context);

    public static Rejection NotFound(string name) => new(RejectionReason.NotFound, $"schedule '{name}' does not exist");

    public static IEnumerable<StoredSchedule> List(IStoreReader store, string prefix, string after)
    {
        byte[] from = string.CompareOrdinal(after, prefix) < 0 ? KeyOf(prefix) : [.. KeyOf(after), 0];
        var to = StoreKey.PrefixEnd(KeyOf(prefix));
        return to.Length > 0 && from.AsSpan().SequenceCompareTo(to) >= 0
            ? []
            : store.Rows(Rows, from, to).Select(row => ScheduleCoding.ReadRow(Encoding.UTF8.GetString(row.Key), row.Value));
    }

    public StoredSchedule? Find(string name) => context.Store.Get(Rows, KeyOf(name)) is { } row ? ScheduleCoding.ReadRow(name, row) : null;

    public List<StoredSchedule> Due(long nowUnixMs, int limit) =>
        _timers.Due(nowUnixMs, limit).ConvertAll(timer => Find(Encoding.UTF8.GetString(timer.Id))!);

    /// <summary>Counts a run, and returns the schedule with it. The caller stores that.</summary>
    public StoredSchedule Record(StoredSchedule schedule, RunRecord run)
    {
        Totals.Add(run.Outcome, run.Count);
        var recorded = schedule with
        {
            // Skips behind one long run would push all other outcomes out of the list.
            Recent = schedule.Recent is [{ Outcome: RunOutcome.Skipped } last, ..]
                && (run.Outcome, run.Detail) == (last.Outcome, last.Detail)
                ? [run with { Count = last.Count + run.Count }, .. schedule.Recent.Skip(1)]
                : [run, .. schedule.Recent.Take(MaxRecent - 1)],
        };
        return run.HasFired ? recorded with { Runs = schedule.Runs + 1, LastRunId = run.Detail } : recorded;
    }

    /// <summary>Creates, changes or deletes a schedule, and returns it as it is stored.</summary>
    public StoredSchedule? Replace(StoredSchedule? before, StoredSchedule? after)
    {
        var key = KeyOf((before ?? after)!.Name);
        if (before is { DueUnixMs: > 0 })
        {
            _timers.Remove(before.DueUnixMs, key);
        }

        if (after is { DueUnixMs: > 0 })
        {
            _timers.Add(after.DueUnixMs, key);
        }

        Totals.Move(before?.State, after?.State);
        context.Notify(new SchedulesTouched());
        if (after is null)
        {
            context.Store.Delete(Rows, key);
            return null;
        }

        var stamped = after with { Stamp = context.Entry.Index.Value };
        context.Store.Put(Rows, key, ScheduleCoding.Row(stamped).Span);
        return stamped;
    }

    /// <summary>Goes on from the corrected time. Otherwise nothing would fire until the false time is reached.</summary>
    public void Shift(TimeShift shift)
    {
        foreach (var schedule in List(context.Store, "", ""))
        {
            var settled = shift.OfStamp(schedule.SettledUnixMs);
            var replaced = schedule.Replaced.Select(each => each with { UntilUnixMs = shift.OfStamp(each.UntilUnixMs) });
            var dueUnixMs = schedule.IsPaused ? 0 : shift.ToUnixMs;
            Replace(schedule, schedule with { SettledUnixMs = settled, Replaced = [.. replaced], DueUnixMs = dueUnixMs });
        }
    }

    private static byte[] KeyOf(string name) => Encoding.UTF8.GetBytes(name);
}
