using ActorCluster.Archive.Objects;
using ActorCluster.Backups;
using ActorCluster.Core.Forgetting;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.StateMachine.Restoring;

namespace ActorCluster.Archive.Restoring;

/// <summary>The point to which a space was restored.</summary>
internal sealed record RestoredSpace(string Space, string History, long Index, string LastWrite, long ErasedEvents);

/// <summary>Turns histories into the blocks of a backup. The same archive and point give the same bytes on every machine.</summary>
/// <param name="catalog">The archive.</param>
/// <param name="tools">For the replay.</param>
/// <param name="erasuresOf">See <see cref="ArchiveCatalog.ErasuresAfterAsync"/>.</param>
/// <param name="cancellation">Ends the restore.</param>
internal sealed class ArchiveRestore(
    ArchiveCatalog catalog, ReplayTools tools, IReadOnlyList<string>? erasuresOf, CancellationToken cancellation)
{
    /// <summary>For a restore without an operator: a space that was created in the cluster's last moment must not stop it.</summary>
    public bool LeavesOutSpacesWithoutBase { get; init; }

    public List<RestoredSpace> Restored { get; } = [];

    public IReadOnlyList<string> NamedSpaces => [.. Restored.Select(each => each.Space).Where(name => name != Space.Default)];

    public async Task<ReplayedState> SpaceAsync(History history, RestorePoint point) =>
        await RestoreAsync(await catalog.OpenAsync(history, cancellation), point);

    /// <summary>
    /// An index is one of the default space. The other spaces are restored to the time just before its next command. If
    /// <c>isPaused</c> is null, the cluster keeps the pause that it had.
    /// </summary>
    public async Task<T> ClusterAsync<T>(RestorePoint point, bool? isPaused, Func<IEnumerable<ReadOnlyMemory<byte>>, Task<T>> write)
    {
        var reader = await catalog.OpenAsync(catalog.Cluster(), cancellation);
        using var root = await RestoreAsync(reader, point);
        var spaces = SpaceTable.Plan(root.State.Context.Store).Spaces.Where(space => space.Layout.HasData).ToList();
        if (point.Index is not null && spaces.Count > 0)
        {
            point = point with { Index = null, UnixMs = await reader.CurrentUntilAsync(root, cancellation) };
        }

        Ancestry.Keep(root.State.Context.Store, Convert.ToUInt64(catalog.Cluster().Id, fromBase: 16));
        if (isPaused == false)
        {
            new SetPause(Space: null, IsPaused: false).Apply(root.State.Context);
        }

        var ofSpaces = spaces.SelectMany(space => PiecesOf(space, point));
        var blocks = BackupWriter.BlocksOf(root.State).Concat(root.SideBlocks).Concat(ofSpaces);
        return await write(RestoredCluster.Of(blocks, isPaused == true));
    }

    private async Task<ReplayedState> RestoreAsync(HistoryReader reader, RestorePoint point)
    {
        var replayed = await reader.RestoreAsync(point, tools, cancellation);
        var erasures = await catalog.ErasuresAfterAsync(reader, replayed.Index, erasuresOf, cancellation);
        var erasedEvents = ForgettingLog.Repeat(replayed.State.Context, erasures);
        var history = reader.Store.History;
        Restored.Add(new(history.Space, history.Id, replayed.Index, RestorePoint.TimeText(replayed.State.NowUnixMs), erasedEvents));
        return replayed;
    }

    /// <summary>Replays a space when its turn comes, so only one is open at a time.</summary>
    private IEnumerable<ReadOnlyMemory<byte>> PiecesOf(Space space, RestorePoint point)
    {
        using var replayed = FindAsync(space, point).GetAwaiter().GetResult();
        var pieces = replayed is null
            ? [new MissingSpace(space.Name, "the archive has no base of it").ToRecord(space.Id).Encode()]
            : SpacePieces.Of(space.Name, space.Id, BackupWriter.BlocksOf(replayed.State));
        foreach (var piece in pieces)
        {
            yield return piece;
        }
    }

    private async Task<ReplayedState?> FindAsync(Space space, RestorePoint point)
    {
        // A restored cluster's plan names its parent's groups until it has placed them again.
        var cluster = catalog.Cluster().Id;
        var history = catalog.All.Find(each => each.Cluster == cluster && each.Id == History.IdOf(space.Layout.Group));
        var reader = history is null ? null : await catalog.OpenAsync(history, cancellation);
        try
        {
            return reader is null
                ? throw new UnreachablePointException(space.Name, point, "its object under histories/ is missing, or not written yet")
                : await RestoreAsync(reader, point);
        }
        catch (UnreachablePointException cause) when (point.AllowsEarlier || (LeavesOutSpacesWithoutBase && reader?.Bases is null or []))
        {
            tools.Warn($"space '{space.Name}' is left out: {cause.Reason}");
            return null;
        }
    }
}
