using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Runs a local projection whose class cannot erase. After an erasure, it empties the rows, and the next run fills them without the erased
/// events. A replay in one transaction would hold up the file's other tables.
/// </summary>
internal sealed class RebuildingRun(ClassProjection projection, ProjectionRun inner) : ProjectionRun(inner.Progress)
{
    private readonly SqliteBytes _bytes = new(projection.Database);

    /// <summary>The topic's end when this run first noticed an erasure; null before that.</summary>
    private TopicEnd? _noticed;
    private bool _isDue;

    public override TimeSpan UntilNextStep => _isDue ? TimeSpan.Zero : TimeSpan.MaxValue;

    public override bool IsFenced(ProjectionProgress stored) => inner.IsFenced(stored);

    public override void Notice(ProjectionProgress stored, TopicEnd end)
    {
        _isDue = end.LastErasure is { } last && last != Progress.Erasure;
        _noticed = _isDue ? _noticed ?? end : null;
    }

    public override Task ReleaseAsync() => _bytes.TruncateLogAsync(Progress.Erasure);

    public override async Task<bool> ApplyAsync(IReadOnlyList<Event> events, CancellationToken cancellation)
    {
        var isOwner = await inner.ApplyAsync(events, cancellation);
        Progress = inner.Progress with { Erasure = Progress.Erasure };
        return isOwner;
    }

    public override async Task<bool> StepAsync(CancellationToken cancellation)
    {
        _isDue = false;
        var followed = Progress.Erasure!.Value;
        var page = await projection.Marks.ReadAfterAsync(followed, cancellation);
        if (page.Streams.Count == 0 && page.LastErasure >= followed)
        {
            // The deletion of the topic counts as an erasure too, but has no stream.
            var isOwner = await projection.Marks.ApplyAsync(Progress.Owner, [], page.LastErasure, cancellation);
            Progress = Progress with { Erasure = page.LastErasure };
            return isOwner;
        }

        // Frequent erasures must not restart a long fill for ever, so the projection first catches up. A failing one never would.
        var isFailing = projection.Local.Runner?.Problem is not null;
        if (!isFailing && await IsBehindAsync(cancellation))
        {
            return true;
        }

        // The rows may be the last copy of what a restore has lost. The next takeover waits for the end of its pause.
        if (await projection.FindHoldAsync(cancellation) is not null)
        {
            return false;
        }

        await projection.Rebuild.RepeatAsync(cancellation);
        projection.Log.LogInformation("The projection {Name} is being rebuilt after an erasure", projection.Name);
        return false;
    }

    private async Task<bool> IsBehindAsync(CancellationToken cancellation)
    {
        var next = await projection.Source.FindNextAsync(await projection.ReadProgressAsync(cancellation), cancellation);
        return next?.Offset <= _noticed!.LastOffset;
    }
}
