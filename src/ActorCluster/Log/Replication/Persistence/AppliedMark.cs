using System.Runtime.InteropServices;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using Akka.Event;

namespace ActorCluster.Replication.Persistence;

/// <summary>
/// The file that records the last entry this node has applied. The journal does not record the commit index, so without this file a
/// restarted node would answer local reads from its last snapshot until it has a leader. The file also reveals a journal that has lost its
/// end. It is never flushed: if it is old, damaged or missing, the node only starts from an earlier entry.
/// <code>
/// file := data-id(16 octets) term(8) index(8) crc32c-of-those(4)      in the machine's byte order
/// </code>
/// </summary>
internal sealed class AppliedMark(string folder, Func<string, Stream> openNote, NodeView view, ILoggingAdapter log)
{
    private const string Name = "applied";
    private const int Bytes = 36;

    private readonly Lock _gate = new();
    private Stream? _file;
    private Guid _dataId;
    private EntryId? _written;
    private bool _hasWarned;

    /// <summary>The last entry that the node had applied before this start, for <see cref="PersistedState.Applied"/>.</summary>
    public EntryId Earlier { get; private set; }

    /// <summary>The mark in the folder of a stopped node; null if there is none with this data ID.</summary>
    public static EntryId? In(string folder, Guid dataId) =>
        Path.Combine(folder, Name) is var path && File.Exists(path) ? Decode(File.ReadAllBytes(path), dataId) : null;

    /// <summary>Whether a node has applied anything in this folder, under any data ID.</summary>
    public static bool IsAnyIn(string folder) =>
        Path.Combine(folder, Name) is var path && File.Exists(path) && File.ReadAllBytes(path) is { Length: Bytes } bytes
        && Decode(bytes, new Guid(bytes.AsSpan(0, 16)))?.Index > LogIndex.Zero;

    /// <summary>Whether no other member can have an entry that this one lacks.</summary>
    public static bool IsOnlyVoter(PersistedState state, NodeId self) =>
        state.Log.Configuration is { Electorate: [var only] } members && members.Find(only)?.Id == state.IdOf(self);

    /// <summary>Reads the mark, and changes nothing.</summary>
    public EntryId? Peek(PersistedState state)
    {
        var bytes = new byte[Bytes];
        EntryId? marked = null;
        Use(() =>
        {
            using var file = openNote(Path.Combine(folder, Name));
            marked = Decode(bytes[..file.Read(bytes)], state.KnownPeers.DataId);
        });
        return marked;
    }

    /// <summary>Opens the file, which is kept up to date from now on.</summary>
    /// <returns>The marked entry if the log holds it. Then all entries before it are committed too (§5.3).</returns>
    public EntryId? Open(PersistedState state)
    {
        var bytes = new byte[Bytes];
        EntryId? found = null;
        Use(() =>
        {
            _dataId = state.KnownPeers.DataId;
            _file = openNote(Path.Combine(folder, Name));
            if (Decode(bytes[.._file.Read(bytes)], _dataId) is not { } id)
            {
                return;
            }

            // A follower applies entries before its own flush, so the mark can be ahead of the log. If the log ends in the mark's term, its
            // entries are still committed.
            var last = id.Term == state.Log.Last.Term && id.Index > state.Log.Last.Index ? state.Log.Last : id;
            found = state.Log.Holds(last) ? last : null;
            Judge(id, state);
        });
        return found;
    }

    /// <summary>Clears the mark, because the applied state is wrong and the next start must not restore it.</summary>
    public void Discard()
    {
        lock (_gate)
        {
            Write(EntryId.Zero);
            Close();
        }
    }

    /// <summary>Writes the mark if it has advanced. Call it regularly, and once more when the node's actors have stopped.</summary>
    public void Update()
    {
        lock (_gate)
        {
            if (view.Machine.Applied is var applied && (_written is null || applied.CompareTo(_written.Value) > 0))
            {
                Write(applied);
            }
        }
    }

    public void Close() => Use(() => _file?.Dispose());

    private void Judge(EntryId marked, PersistedState state)
    {
        var journal = state.Log;
        var isShort = marked.CompareTo(journal.Last) > 0;
        if (isShort && IsOnlyVoter(state, view.Name))
        {
            return; // An operator has accepted the loss, or the node would not have come this far.
        }

        (Earlier, _written) = (marked, marked);
        if (isShort)
        {
            log.Warning("The journal ends at {0}, but this node had applied {1}: it waits for a leader with that", journal.Last, marked);
        }
    }

    private void Write(EntryId id) => Use(() =>
    {
        if (_file is { CanWrite: true })
        {
            _file.Position = 0;
            _file.Write(Encode(id, _dataId));
            _written = id;
        }
    });

    private static EntryId? Decode(byte[] bytes, Guid dataId) => bytes.Length == Bytes
        && new EntryId(new Term(BitConverter.ToInt64(bytes, 16)), new LogIndex(BitConverter.ToInt64(bytes, 24))) is var id
        && bytes.AsSpan().SequenceEqual(Encode(id, dataId)) ? id : null;

    private static byte[] Encode(EntryId id, Guid dataId)
    {
        byte[] content = [.. dataId.ToByteArray(), .. MemoryMarshal.AsBytes<long>([id.Term.Value, id.Index.Value])];
        return [.. content, .. BitConverter.GetBytes(Crc32C.Of(content))];
    }

    private void Use(Action action)
    {
        lock (_gate)
        {
            try
            {
                action();
            }
            catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
            {
                var level = _hasWarned ? LogLevel.DebugLevel : LogLevel.WarningLevel;
                log.Log(level, $"After a restart, local reads may be older until there is a leader: {cause.Message}");
                _hasWarned = true;
            }
        }
    }
}
