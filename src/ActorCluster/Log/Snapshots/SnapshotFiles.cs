using System.Buffers.Binary;
using System.Globalization;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Store;

namespace ActorCluster.Snapshots;

/// <summary>
/// The snapshots in a node's folder. A file is the state as <see cref="StateCursor"/> writes it, and after that its CRC-32C, four bytes, little-endian, which is also
/// <see cref="SnapshotInfo.Checksum"/>. Its name says through which entry it goes: <c>INDEX-TERM.snapshot</c>, with <c>.part</c> after it while it is written. Only a file that is
/// whole and flushed gets its name, in one step. An <see cref="EventManifest"/> may stand before the state.
/// </summary>
/// <param name="folder">Where they are.</param>
internal sealed class SnapshotFiles(ISnapshotFolder folder)
{
    /// <summary>Bytes of the checksum at a file's end.</summary>
    public const int ChecksumSize = 4;

    private const string Suffix = ".snapshot";
    private const string PartSuffix = PartFile.Suffix;
    private const int Kept = 2;
    private const long UnloadEveryBytes = 16 << 20;

    /// <summary>A smaller store is sent whole.</summary>
    private const long MinComparedBytes = 1 << 20;

    /// <summary>Where they are, for messages.</summary>
    public string Path => folder.Path;

    /// <summary>Is told now and then how many bytes of a large snapshot are loaded, and its size.</summary>
    public Action<long, long>? Progress { get; init; }

    /// <summary>If false, a state is loaded even if event files are missing or truncated. Reading their events then fails.</summary>
    public bool ChecksEventFiles { get; init; } = true;

    /// <summary>The snapshots that have their name, whole or damaged, newest first.</summary>
    public IReadOnlyList<SnapshotId> List() =>
        [.. folder.Names().Select(Parse).OfType<SnapshotId>().OrderByDescending(id => id.Last.Index).ThenByDescending(id => id.Last.Term)];

    /// <summary>A file's place, for messages.</summary>
    public string PathOf(SnapshotId id) => System.IO.Path.Combine(folder.Path, NameOf(id));

    /// <summary>Begins to write this member's own snapshot.</summary>
    public SnapshotPart Write(SnapshotId id) => new(folder, $"{NameOf(id)}{PartSuffix}", NameOf(id));

    /// <summary>Begins to write a snapshot that comes from another member.</summary>
    public SnapshotPart Receive(SnapshotId id, string purpose = "received") => new(folder, $"{NameOf(id)}.{purpose}{PartSuffix}", NameOf(id));

    /// <summary>Opens a snapshot for sending.</summary>
    public Stream Open(SnapshotId id) => folder.Open(NameOf(id));

    /// <summary>Reads a snapshot and makes a state of it; its checksum first, so that nothing is made of what is damaged.</summary>
    /// <param name="id">Which one.</param>
    /// <param name="unload">Moves events to files while a large snapshot is read that holds them itself, as a backup does.</param>
    /// <exception cref="FormatException">It is damaged, or of a version that is not known here.</exception>
    public (SnapshotInfo Info, ReplicatedState State) Load(SnapshotId id, Action<EventArchive>? unload = null)
    {
        using var file = folder.Open(NameOf(id));
        var checksum = ChecksumOf(file) ?? throw new FormatException("its checksum is wrong");
        var eventFiles = EventManifest.Read(file, folder) ?? throw new FormatException("it ends too early");
        foreach (var each in eventFiles.Where(each => ChecksEventFiles || each.StoreName is not null))
        {
            using var events = folder.Open(each.Name);
            if (events.Length != each.Length)
            {
                throw new FormatException($"{each.Name} has {events.Length} bytes instead of {each.Length}");
            }
        }

        var store = folder.OpenStore([.. eventFiles.Where(each => each.StoreName is not null)]);
        try
        {
            var storedIndex = store is RocksStore { OpenedBytes: > 0 } opened ? opened.StoredIndex : id.Last.Index.Value;
            if (store is RocksStore checkpoint && folder.Stores is { IsReadOnly: true })
            {
                store = MemoryCopy.Of(checkpoint, Settings.HeapLimit.Bytes / 2);
                checkpoint.Dispose();
            }

            var loader = new StateLoader(store)
            {
                EventFiles = [.. eventFiles.Where(each => each.StoreName is null)],
                Unpack = Decompression.Unpack,
            };
            var state = Read(file, loader, unload);
            return state.Applied == id.Last && storedIndex == id.Last.Index.Value
                ? (WithFiles(new(id, state.Configuration, file.Length, checksum), eventFiles, state.MayOfferRows), state)
                : throw new FormatException($"it goes through {state.Applied} (its store: {storedIndex}), which is not what its name says");
        }
        catch
        {
            (store as IDisposable)?.Dispose();
            throw;
        }
    }

    private ReplicatedState Read(Stream file, StateLoader loader, Action<EventArchive>? unload)
    {
        var unloaded = 0L;
        while (!loader.IsComplete)
        {
            if (loader.Needed > file.Length - ChecksumSize - file.Position)
            {
                throw new FormatException("it ends too early");
            }

            var bytes = GC.AllocateUninitializedArray<byte>(loader.Needed);
            file.ReadExactly(bytes);
            loader.Take(bytes);
            if (file.Position - unloaded >= UnloadEveryBytes)
            {
                unload?.Invoke(loader.EventArchive);
                unloaded = file.Position;
                Progress?.Invoke(unloaded, file.Length);
            }
        }

        return loader.State;
    }

    /// <summary>Describes a snapshot's own file together with the files that it refers to.</summary>
    public static SnapshotInfo WithFiles(SnapshotInfo own, IReadOnlyList<EventFile> files, bool mayOfferRows) => own with
    {
        Size = own.Size + files.Sum(file => file.Length),
        OffersRows = mayOfferRows && files.Tables().Sum(file => file.Length) >= MinComparedBytes,
    };

    /// <summary>The checksum at a file's end; null if the bytes before it have another.</summary>
    public static uint? ChecksumOf(Stream file)
    {
        file.Position = 0;
        var buffer = new byte[1 << 20];
        var hash = Crc32C.Begin();
        var left = file.Length - ChecksumSize;
        while (left > 0 && file.Read(buffer, 0, (int)Math.Min(buffer.Length, left)) is > 0 and var read)
        {
            hash.Append(buffer.AsSpan(0, read));
            left -= read;
        }

        var crc = hash.GetCurrentHashAsUInt32();
        var end = buffer.AsSpan(0, ChecksumSize);
        return left == 0 && file.ReadAtLeast(end, ChecksumSize, throwOnEndOfStream: false) == ChecksumSize && BinaryPrimitives.ReadUInt32LittleEndian(end) == crc
            ? crc
            : null;
    }

    /// <summary>Deletes what is older than the newest two of those that are known to be whole, and parts that nobody writes any more.</summary>
    /// <param name="whole">Newest last.</param>
    /// <param name="held">The newest one that the journal reaches: it stays, however many newer ones there are.</param>
    public void Prune(IReadOnlyList<SnapshotId> whole, SnapshotId held)
    {
        if (whole.Count < Kept)
        {
            return;
        }

        var oldest = Math.Min(whole[^Kept].Last.Index.Value, held.Last.Index.Value);
        folder.DeleteAll(folder.Names().Where(name => name.Contains(Suffix, StringComparison.Ordinal) && IsOld(name)));

        bool IsOld(string name)
        {
            var named = name.EndsWith(PartSuffix, StringComparison.Ordinal) ? name[..name.IndexOf(Suffix, StringComparison.Ordinal)] + Suffix : name;
            return Parse(named) is { } id && id.Last.Index.Value < oldest;
        }
    }

    /// <summary>Deletes the parts that an earlier process has left. A restore holds the same lock while it writes.</summary>
    public void ForgetParts()
    {
        lock (folder)
        {
            folder.DeleteAll(folder.Names().Where(name => name.EndsWith(PartSuffix, StringComparison.Ordinal)));
        }
    }

    private static string NameOf(SnapshotId id) => $"{id.Last.Index}-{id.Last.Term}{Suffix}";

    private static SnapshotId? Parse(string name)
    {
        if (!name.EndsWith(Suffix, StringComparison.Ordinal) || name[..^Suffix.Length].Split('-') is not [var index, var term])
        {
            return null;
        }

        return long.TryParse(index, NumberStyles.None, CultureInfo.InvariantCulture, out var at)
            && long.TryParse(term, NumberStyles.None, CultureInfo.InvariantCulture, out var of)
            ? new SnapshotId(new EntryId(new Term(of), new LogIndex(at)))
            : null;
    }
}
