using ActorCluster.Archive.Objects;
using ActorCluster.Backups;
using ActorCluster.Backups.Incremental;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine.Archiving;
using ActorCluster.Core.Storage;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using ActorCluster.Store;

namespace ActorCluster.Archive.Restoring;

/// <summary>What a command needs to replay histories.</summary>
/// <param name="Operations">Decodes the entries.</param>
/// <param name="Folder">Takes the replayed events.</param>
/// <param name="Stores">Takes the rows; null for memory.</param>
/// <param name="Warn">Tells the operator of a loss that they have accepted, or of a detour.</param>
internal sealed record ReplayTools(OperationCatalog Operations, string Folder, StoreFolder? Stores, Action<string> Warn);

/// <summary>A base with entries applied to it. The base's events stay in the archive, and later ones move to scratch files.</summary>
internal sealed class ReplayedState : IDisposable
{
    private const long FileEveryBytes = 16 << 20;

    private readonly ReplayTools _tools;
    private readonly string _folder;
    private readonly EventFiles _files;
    private readonly long _baseIndex;
    private long _unfiledBytes;

    private ReplayedState(BaseReader reader, ReplayTools tools)
    {
        _tools = tools;
        _folder = Path.Combine(tools.Folder, $"events-{Guid.NewGuid():N}");
        _files = new(new DiskFolder(_folder));
        IStore store = tools.Stores is { IsReadOnly: false } stores ? stores.Open() : new MemoryStore();
        var loader = new StateLoader(store) { Unpack = Decompression.Unpack, ReadBatch = reader.ReadBatch };
        foreach (var block in reader.DetachedBlocks())
        {
            if (SideRecord.IsOne(block))
            {
                SideBlocks.Add(block);
            }
            else
            {
                loader.TakeBlock(block);
            }
        }

        State = loader.State ?? throw new FormatException("a base ends too early");
        _baseIndex = Index;
    }

    public ReplicatedState State { get; }

    public long Index => State.Applied.Index.Value;

    /// <summary>False after an entry has failed halfway, because it needed an unreadable event.</summary>
    public bool IsBetweenEntries { get; private set; } = true;

    /// <summary>Whether the cluster has applied a replayed entry without events that the replay has, so their states may differ.</summary>
    public bool HasPassedDamage { get; private set; }

    /// <summary>The base's registers and shared data.</summary>
    public List<ReadOnlyMemory<byte>> SideBlocks { get; } = [];

    public static async Task<ReplayedState> LoadAsync(
        HistoryStore history, BaseName name, ReplayTools tools, CancellationToken cancellation)
    {
        var manifest = await history.ReadManifestAsync(name, cancellation);
        return new(new(history.Store, history.Chunks, manifest, cancellation), tools);
    }

    /// <summary>Applies an entry, and compares the result with the live state if the entry's object has recorded that.</summary>
    public void Apply(Entry entry, LogObject source)
    {
        IsBetweenEntries = false;
        if (_tools.Operations.Replay(entry, State) is { } unknown)
        {
            throw new FormatException($"entry {entry.Index} needs a later release of this program ({unknown})");
        }

        State.Commit();
        State.Context.TakeNotices(); // Nobody listens, and they would fill the heap.
        IsBetweenEntries = true;
        HasPassedDamage = source.DamagedThrough > _baseIndex;
        if (Index == source.Last && !HasPassedDamage && source.Positions is { } live && live != StateDigest.OfPositions(State.Context))
        {
            throw new StateMismatchException($"after entry {Index}, the replayed state differs from the one that the cluster had");
        }

        _unfiledBytes += entry.Weight;
        if (_unfiledBytes >= FileEveryBytes)
        {
            Dictionary<EventChunk, ChunkPlace> places = [];
            _files.Write(State.EventArchive.Plan(), places);
            State.EventArchive.Moved(places);
            _unfiledBytes = 0;
        }
    }

    public void Dispose()
    {
        (State.Context.Store as IDisposable)?.Dispose();
        if (Directory.Exists(_folder))
        {
            DiskNames.DeleteFolder(_folder);
        }
    }
}

internal sealed class StateMismatchException(string message) : IOException(message);
