using ActorCluster.Archive.Objects;
using ActorCluster.Backups;
using ActorCluster.Backups.Incremental;

namespace ActorCluster.Archive.Writing;

/// <summary>Adds a base to a history. The manifest comes last, so a base is either complete or invisible.</summary>
internal sealed class BaseUploader(HistoryStore history, IArchiveSource source)
{
    /// <summary>The chunks of failed attempts, which the next attempt need not upload again.</summary>
    private readonly List<Chunk> _unfinished = [];
    private (string? Base, string KeyId) _unfinishedAfter;

    /// <summary>The size of the last base without its events, all of which the next one reads again.</summary>
    public long StateBytes { get; private set; }

    /// <summary>Runs before a base becomes visible, and throws to prevent that.</summary>
    public Action? Check { get; init; }

    public Action? ChunkStored { get; init; }

    /// <summary>The records come in no fixed order.</summary>
    public static long HashOf(IEnumerable<SideRecord> side, string keyId) =>
        (uint)Core.StableId.Of([keyId]) + side.Sum(record => (long)Crc32C.Of(record.Encode().Span));

    /// <summary>Shares chunks only with the newest base, which <see cref="Retention"/> never deletes, and only under one key.</summary>
    public async Task<BaseName> UploadAsync(IReadOnlyList<SideRecord> side, string keyId, long nowUnixMs, CancellationToken cancellation)
    {
        await history.History.RegisterAsync(history.Store, keyId, cancellation);
        var newest = (await history.ListAsync(history.Bases, cancellation)).LastOrDefault();
        if ((newest.Name, keyId) != _unfinishedAfter)
        {
            _unfinished.Clear();
            _unfinishedAfter = (newest.Name, keyId);
        }

        var previous = newest.Name is null ? null : await BaseManifest.FindAsync(history.Store, newest.Name, cancellation);
        var chunks = await ChunkSet.ListAsync(history.Store, history.Chunks, cancellation);
        var reusable = previous?.Scope == keyId ? await chunks.ReusableAsync(previous, newest.Created) : [];
        reusable.AddRange(_unfinished.Where(chunks.Has));
        var writer = new BaseWriter(chunks, keyId, reusable, Chunker.ForBucket()) { Stored = NoteStored };
        await source.CopyStateAsync(writer, side);
        var manifest = await writer.CompleteAsync();
        Check?.Invoke();
        var head = writer.Beginning;
        var name = new BaseName(head.Applied.Index.Value, nowUnixMs, head.NowUnixMs, HashOf(side, keyId), manifest.HasRemovedEvents);
        await history.Store.CreateAsync(history.Bases + name, manifest.Encode(), cancellation);
        StateBytes = manifest.StateBytes;
        _unfinished.Clear();
        return name;
    }

    private void NoteStored(Chunk chunk)
    {
        _unfinished.Add(chunk);
        ChunkStored?.Invoke();
    }
}
