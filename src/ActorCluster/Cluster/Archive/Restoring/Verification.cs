using ActorCluster.Archive.Objects;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.StateMachine.Archiving;

namespace ActorCluster.Archive.Restoring;

/// <param name="Space">The space.</param>
/// <param name="History">Its history.</param>
/// <param name="Bases">How many bases were read.</param>
/// <param name="Entries">How many entries were replayed.</param>
/// <param name="Index">The last entry.</param>
/// <param name="Hash">Of the state after it.</param>
internal sealed record VerifiedHistory(string Space, string History, int Bases, long Entries, long Index, string Hash);

/// <summary>Replays a history from each base to the next. A base is a copy of the live state, so both must have the same hash.</summary>
internal static class Verification
{
    /// <param name="catalog">The archive.</param>
    /// <param name="history">The history to check.</param>
    /// <param name="newestBases">How many of its bases are checked.</param>
    /// <param name="tools">For the replay.</param>
    /// <param name="cancellation">Ends the check.</param>
    public static async Task<VerifiedHistory> RunAsync(
        ArchiveCatalog catalog, History history, int newestBases, ReplayTools tools, CancellationToken cancellation)
    {
        // Throws if the default space's history is missing.
        (catalog with { Chosen = history }).Cluster();
        var reader = await catalog.OpenAsync(history, cancellation);
        var ranges = await reader.RangesAsync(cancellation);
        var bases = reader.Bases.TakeLast(newestBases).ToList();
        var entries = 0L;
        foreach (var (from, to) in bases.Zip(bases.Skip(1)))
        {
            var reachable = ranges.Find(range => range.FirstIndex <= from.Index && from.Index <= range.LastIndex)?.LastIndex ?? from.Index;
            var point = new RestorePoint(Math.Min(reachable, to.Index));
            using var replayed = await (reader with { Bases = [from] }).RestoreAsync(point, tools, cancellation);
            using var live = await ReplayedState.LoadAsync(reader.Store, to, tools, cancellation);
            var isEqual = StateDigest.OfContent(replayed.State) == StateDigest.OfContent(live.State);
            entries += replayed.Index - from.Index;
            if (replayed.Index < to.Index)
            {
                tools.Warn($"space '{history.Space}' has a gap between entries {replayed.Index} and {to.Index}");
            }
            else if (!isEqual && !replayed.HasPassedDamage)
            {
                throw new StateMismatchException($"the replay from entry {from.Index} has another hash than {reader.Store.Bases}{to}");
            }
        }

        if (reader.Ahead is { } ahead)
        {
            tools.Warn($"space '{history.Space}' has a base of entry {ahead.Index}, but the log after {reader.End.Last} is missing so far");
        }

        using var latest = await reader.RestoreAsync(RestorePoint.Latest, tools, cancellation);
        await reader.Store.ReadErasuresAsync(bases.FirstOrDefault()?.Index ?? latest.Index, reader.End, cancellation);
        if (history.IsDefault)
        {
            await RequireSpacesAsync(catalog, latest, cancellation);
        }

        entries += latest.Index - (reader.Ahead ?? bases[^1]).Index;
        return new(history.Space, history.Id, bases.Count, entries, latest.Index, StateDigest.OfContent(latest.State));
    }

    private static async Task RequireSpacesAsync(ArchiveCatalog catalog, ReplayedState root, CancellationToken cancellation)
    {
        var known = (await History.ListIdsAsync(catalog.Store, cancellation)).SelectMany(ids => ids).ToHashSet();
        var spaces = SpaceTable.Plan(root.State.Context.Store).Spaces.Where(space => space.Layout.HasData);
        if (spaces.FirstOrDefault(space => !known.Contains(History.IdOf(space.Layout.Group))) is { } lacking)
        {
            throw new IOException($"the history of space '{lacking.Name}' is missing, or not written yet");
        }
    }
}
