namespace ActorCluster.Core.Keys.Rows;

/// <summary>
/// Long runs of changes that only create keys, as in a bulk load. They replace no version, so a compaction can skip them. The runs are
/// only in memory: after a restart, a compaction reads those changes, with the same result.
/// </summary>
internal sealed class CreationRuns
{
    public const int Length = 2048;

    private const int MaxRuns = 8192;

    private readonly Queue<(ChangePosition First, ChangePosition Last)> _runs = [];
    private ChangePosition _first;
    private int _length;

    /// <summary>Takes every change, in order.</summary>
    public void Note(ChangePosition position, bool isCreation)
    {
        _first = _length == 0 ? position : _first;
        _length = isCreation ? _length + 1 : 0;
        if (_length == Length && _runs.Count < MaxRuns)
        {
            _runs.Enqueue((_first, position));
        }

        _length %= Length;
    }

    /// <summary>The position after the run that has this change; null if no run has it. Earlier runs are forgotten.</summary>
    public ChangePosition? EndOf(ChangePosition change)
    {
        while (_runs.TryPeek(out var passed) && IsBefore(passed.Last, change))
        {
            _runs.Dequeue();
        }

        return _runs.TryPeek(out var run) && !IsBefore(change, run.First) ? run.Last with { Place = run.Last.Place + 1 } : null;
    }

    private static bool IsBefore(ChangePosition one, ChangePosition other) =>
        one.Revision < other.Revision || (one.Revision == other.Revision && one.Place < other.Place);
}
