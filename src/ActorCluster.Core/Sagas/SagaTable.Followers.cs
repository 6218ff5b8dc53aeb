namespace ActorCluster.Core.Sagas;

/// <content>Tells read models which sagas have changed.</content>
internal sealed partial class SagaTable
{
    private const int MaxChangeBytes = 4 << 20;

    private readonly List<SagaFollower> _followers = [];

    public SagaOutlines Outlines() => new([.. _rows.Values.Select(
        row => new SagaOutline(row.Id, row.Definition, row.Version, row.Status, row.Parent, row.StartedUnixMs, row.ChangedUnixMs))]);

    public SagaChanges ChangesFor(SagaFollower follower, int maxSagas)
    {
        if (follower.Known is { } known)
        {
            Attach(follower, known);
        }
        else if (!_followers.Contains(follower))
        {
            return new SagaChanges([], Left: 0, IsLost: true);
        }

        List<(string, long, SagaState?)> changes = [];
        for (var bytes = 0; follower.Left > 0 && changes.Count < maxSagas && bytes < MaxChangeBytes;)
        {
            var id = follower.Take();
            var saga = _rows.TryGetValue(id, out var row) && follower.Follows(row.Definition) ? Load(row.Content) : null;
            changes.Add((id, saga is null ? 0 : StampOf(row!), saga));
            bytes += saga is null ? 0 : saga.Input.Length + saga.Outputs.Sum(output => output.Length);
        }

        return new SagaChanges(changes, follower.Left, IsLost: false);
    }

    /// <summary>Each move adds to the history, and a later saga with the same id has other times.</summary>
    private static long StampOf(Row row) => unchecked((((row.StartedUnixMs * 1_000_003) + row.ChangedUnixMs) * 1_000_003) + row.Moves);

    private void Attach(SagaFollower follower, Dictionary<string, long> known)
    {
        foreach (var row in _rows.Values.Where(row => follower.Follows(row.Definition)))
        {
            if (!known.Remove(row.Id, out var stamp) || stamp != StampOf(row))
            {
                follower.Note(row.Id);
            }
        }

        foreach (var deleted in known.Keys)
        {
            follower.Note(deleted);
        }

        follower.Known = null;
        _followers.RemoveAll(other => other.IsClosed);
        _followers.Add(follower);
    }

    private void TellFollowers(Row row)
    {
        foreach (var follower in _followers)
        {
            if (!follower.IsClosed && follower.Follows(row.Definition))
            {
                follower.Note(row.Id);
            }
        }
    }
}
