namespace ActorCluster.Core.Sagas.Rows;

/// <summary>Tells read models which sagas have changed.</summary>
internal sealed class SagaFollowers(SagaTable table)
{
    private const int MaxChangeBytes = 4 << 20;

    private readonly List<SagaFollower> _followers = [];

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
            var saga = table.Find(id) is { } found && follower.Follows(found.Definition) ? found : null;
            changes.Add((id, saga is null ? 0 : SagaSummary.Of(saga).Stamp, saga));
            bytes += saga is null ? 0 : saga.Input.Length + saga.Outputs.Sum(output => output.Length);
        }

        return new SagaChanges(changes, follower.Left, IsLost: false);
    }

    public void Tell(SagaState changed)
    {
        foreach (var follower in _followers)
        {
            if (!follower.IsClosed && follower.Follows(changed.Definition))
            {
                follower.Note(changed.Id);
            }
        }
    }

    private void Attach(SagaFollower follower, Dictionary<string, long> known)
    {
        foreach (var saga in table.Flush().Summaries(SagaTables.ByAge).Where(saga => follower.Follows(saga.Outline.Definition)))
        {
            if (!known.Remove(saga.Outline.Id, out var stamp) || stamp != saga.Stamp)
            {
                follower.Note(saga.Outline.Id);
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
}
