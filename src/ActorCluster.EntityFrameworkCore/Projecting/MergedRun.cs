using ActorCluster.Client;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// The run of one topic of a projection that merges its topics. A new event only tells it how far to go: it applies the earlier events of
/// all topics first, and moves their positions too. So the runs of the other topics may have applied its own events already.
/// </summary>
internal sealed class MergedRun(ClassProjection own, ProjectionProgress progress) : ProjectionRun(progress)
{
    private readonly List<ClassProjection> _parts = own.Shared!.OpenParts();

    /// <summary>Batches start small, so that retries get as far as the event before one that fails.</summary>
    private int _limit = 1;

    public override bool IsFenced(ProjectionProgress stored) => stored.Owner != Progress.Owner;

    public override async Task<bool> ApplyAsync(IReadOnlyList<Event> events, CancellationToken cancellation)
    {
        var target = events[^1].Offset;
        while (Progress.Position < target)
        {
            List<(ClassProjection Part, ProjectionProgress Progress)> before = [];
            foreach (var part in _parts)
            {
                before.Add((part, await part.ReadProgressAsync(cancellation)));
            }

            var stored = before.Find(each => each.Part.Name == own.Name).Progress;
            if (IsFenced(stored) || !await own.Shared!.IsMarkedAsync(own.Database, cancellation))
            {
                return false;
            }

            Progress = stored;
            if (stored.Position < target && !await AdvanceAsync(before, cancellation)
                && (await own.Source.FindNextAsync(stored, cancellation))?.Offset is var next && !(next <= target))
            {
                // The events were erased after the subscription had brought them.
                break;
            }
        }

        return true;
    }

    /// <returns>False if there was no event to apply. A batch that another run has applied first changes nothing.</returns>
    private async Task<bool> AdvanceAsync(List<(ClassProjection Part, ProjectionProgress Progress)> before, CancellationToken cancellation)
    {
        // Moving on the position of a restored topic would hide that it has lost events.
        await Task.WhenAll(before.Select(each => each.Part.Source.RequireAsync(each.Progress, cancellation)));
        var starts = before.ConvertAll(each => (each.Part, each.Progress.Position));
        var batch = await TopicMerge.ReadAsync(starts, cancellation).Take(_limit).ToListAsync(cancellation);
        if (batch.Count > 0 && await own.ApplyAsync(before, batch, cancellation))
        {
            _limit = Math.Min(2 * _limit, own.MaxBatchEvents);
            Progress = batch.FindLast(each => each.Part.Name == own.Name).Event is { } last ? Progress.After(last) : Progress;
        }

        return batch.Count > 0;
    }
}
