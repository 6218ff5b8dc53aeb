using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Schedules;

/// <summary>Counts schedules by state, and occurrences by outcome. Any thread may read the counts.</summary>
internal sealed class ScheduleTotals(IStore store)
{
    private const int FirstOutcome = 8;
    private const int Slots = 16;

    /// <summary>One octet → a count: a <see cref="ScheduleState"/>, or 8 plus a <see cref="RunOutcome"/>.</summary>
    private static readonly Table Counts = new(162);

    private readonly long[] _counts = [.. Enumerable.Range(0, Slots).Select(slot => store.Count(Counts, [(byte)slot]))];

    public long this[ScheduleState state] => _counts[(int)state];

    public long this[RunOutcome outcome] => _counts[FirstOutcome + (int)outcome];

    public void Add(RunOutcome outcome, long count) => AddTo(FirstOutcome + (int)outcome, count);

    public void Move(ScheduleState? from, ScheduleState? to)
    {
        if (from is { } left && from != to)
        {
            AddTo((int)left, -1);
        }

        if (to is { } entered && from != to)
        {
            AddTo((int)entered, 1);
        }
    }

    private void AddTo(int slot, long change) => store.SetCount(Counts, [(byte)slot], _counts[slot] += change);
}
