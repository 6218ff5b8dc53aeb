using ActorCluster.Core.Raft;

namespace ActorCluster.Backups.Incremental;

/// <summary>Collects the bases of a scheduled backup while it is written.</summary>
/// <param name="chunks">The folder's chunks.</param>
/// <param name="previous">The newest backup's bases, by scope.</param>
/// <param name="previousCreated">When that backup was stored.</param>
internal sealed class BackupDraft(ChunkSet chunks, ILookup<string, BaseManifest> previous, DateTimeOffset previousCreated)
{
    public List<SpaceBase> Spaces { get; } = [];

    /// <summary>Begins the base of a Raft group. A batch's identity means nothing in another group.</summary>
    public async Task<BaseWriter> BeginAsync(ulong group)
    {
        var scope = $"{group:x16}";
        var reusable = previous[scope].FirstOrDefault() is { } last ? await chunks.ReusableAsync(last, previousCreated) : [];
        return new(chunks, scope, reusable, Chunker.ForFolder());
    }
}

/// <param name="Base">The default space's base.</param>
/// <param name="Applied">Its last entry.</param>
/// <param name="MissingSpaces">The spaces that could not be saved.</param>
internal sealed record WrittenBackup(BaseManifest Base, LogIndex Applied, IReadOnlyList<string> MissingSpaces);
