using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using ActorCluster.Store;
using Akka.Actor;

namespace ActorCluster.StateMachine;

/// <summary>
/// Writes a snapshot between batches, in slices of one or a few milliseconds, while entries are still applied. At most a few unwritten
/// megabytes wait at the snapshot actor.
/// </summary>
/// <param name="settings">When a snapshot is due.</param>
/// <param name="clock">Measures the slices.</param>
/// <param name="self">The state machine's actor, which receives <see cref="Slice"/> and the snapshot actor's replies.</param>
/// <param name="files">The snapshot actor, which writes the files.</param>
internal sealed class SnapshotPump(SnapshotSettings settings, ITimeProvider clock, IActorRef self, IActorRef files)
{
    private const int MaxUnwritten = 128;
    private const int BlocksPerMs = 32;
    private const int LongestSliceMs = 50;
    private const int SlowToLoadBytes = 4 << 20;

    /// <summary>
    /// A large state waits for more log between snapshots, so that snapshots do not write many times as much as clients do. That log is in
    /// memory too, so the wait ends at this multiple of the configured bytes.
    /// </summary>
    private const int MostLogs = 8;

    /// <summary>A requested snapshot leaves fewer events in the heap than a regular one, because each space has its own.</summary>
    private const int MaxUnfiledBytes = 256 << 10;

    /// <summary>The entries since the last snapshot that can have a batch of events. The log has them in memory anyway.</summary>
    private List<Entry> _large = [];

    /// <summary>A snapshot that waits for the places of its events, and the value of <see cref="_lastBegun"/> before it.</summary>
    private (SnapshotMessage.Begin Begin, LogIndex Before)? _filing;
    private StateCursor? _cursor;
    private int _unwritten;
    private bool _isSliceDue;
    private bool _isLastPortable;
    private TimeSpan _sliceAskedAt;
    private long _entries;
    private long _bytes;
    private long _weight;
    private long _copiedBytes;
    private long _sizeOfLast;
    private long _written;
    private LogIndex _lastBegun;
    private LogIndex? _unusable;
    private LogIndex? _replacement;

    /// <summary>Whether a snapshot is being written, or the snapshot actor has not yet reported its end.</summary>
    public bool IsBusy { get; private set; }

    /// <inheritdoc cref="NodeView.SnapshotInProgress"/>
    public long InProgress => IsBusy ? _lastBegun.Value : 0;

    /// <summary>Counts the applied entries, and begins a snapshot if one is due.</summary>
    /// <param name="isReplay">
    /// No leader has confirmed these entries since the node's start, so they are counted but begin no snapshot.
    /// </param>
    public void Applied(IReadOnlyList<Entry> entries, ReplicatedState state, bool isReplay = false)
    {
        _entries += entries.Count;
        for (var i = 0; i < entries.Count; i++)
        {
            _bytes += entries[i].Payload.Length;
            _weight += entries[i].Weight;
            if (entries[i].Payload.Length >= IEntryFiles.SmallestPayloadBytes && state.EventArchive.HasHadBatches)
            {
                _large.Add(entries[i]);
            }
        }

        var copied = state.EventArchive.CopiedBytes - _copiedBytes;
        (_bytes, _weight, _copiedBytes) = (_bytes + copied, _weight + copied, _copiedBytes + copied);
        var isDue = (_entries >= settings.Entries || _bytes >= settings.Bytes)
            && _weight >= Math.Min(_sizeOfLast / 2, MostLogs * settings.Bytes);
        isDue |= state.Applied.Index > _unusable;
        isDue |= _isLastPortable && _sizeOfLast > SlowToLoadBytes && _entries > 0 && state.Context.Store is RocksStore;
        if (isReplay || IsBusy || !isDue)
        {
            return;
        }

        Begin(state, state.EventArchive.Plan());
    }

    public void Request(StateControl.Snapshot request, ReplicatedState state)
    {
        if (!IsBusy && _lastBegun < request.Through && request.Through <= state.Applied.Index)
        {
            var archive = state.EventArchive;
            Begin(state, request.RewriteBytes is { } bytes ? archive.PlanToFree(bytes) : archive.Plan(MaxUnfiledBytes));
        }
    }

    /// <summary>
    /// Makes a new snapshot due, because the newest one cannot be read. If the replacement cannot be read either, no third one is written:
    /// it would not help.
    /// </summary>
    public void Replace(SnapshotId unusable, ReplicatedState state)
    {
        if (unusable.Last.Index != _replacement && !IsBusy)
        {
            _unusable = unusable.Last.Index;
            Applied([], state);
        }
    }

    /// <summary>Writes the snapshot once the events are in files, unless the state was replaced meanwhile.</summary>
    /// <param name="filed">The events' places in the files.</param>
    /// <param name="state">The current state; null while another one is being loaded.</param>
    public void Filed(SnapshotMessage.EventsFiled filed, ReplicatedState? state)
    {
        if (_filing is not var (begin, before))
        {
            return;
        }

        _filing = null;
        if (state is null)
        {
            Close();
            Rewind(before);
            files.Tell(new SnapshotMessage.GiveUp(begin.Checkpoint), self);
            return;
        }

        state.EventArchive.Moved(filed.Places);
        var eventFiles = _cursor!.Events!.Moved(filed.Places, state.EventArchive.Files);
        files.Tell(begin with { EventFiles = [.. eventFiles.Cast<EventFile>()] }, self);
        ContinueSoon();
    }

    /// <summary>Writes the next slice. The one after it is requested through the mailbox, behind the messages that wait there.</summary>
    public void WriteSlice()
    {
        _isSliceDue = false;
        if (_filing is not null)
        {
            // The slice was asked for by a snapshot that has ended since.
            return;
        }

        // Under overload the snapshot gets a fifth of the time: the log stays in memory until it is done.
        var now = clock.HighResMonotonicClock;
        var sliceMs = Math.Clamp((now - _sliceAskedAt).TotalMilliseconds / 4, 1, LongestSliceMs);
        var end = now + TimeSpan.FromMilliseconds(sliceMs);
        for (var blocks = 0; _cursor is not null && blocks < sliceMs * BlocksPerMs && _unwritten < MaxUnwritten
            && clock.HighResMonotonicClock < end; blocks++)
        {
            if (_cursor.Next() is { } block)
            {
                _unwritten++;
                _written += block.Length;
                files.Tell(new SnapshotMessage.Block(block), self);
            }
            else
            {
                Close();
                _sizeOfLast = _written;
                files.Tell(new SnapshotMessage.End(), self);
            }
        }

        ContinueSoon();
    }

    /// <summary>A block is written.</summary>
    public void BlockWritten()
    {
        _unwritten--;
        ContinueSoon();
    }

    /// <summary>
    /// The snapshot actor has finished or abandoned the snapshot. After an abandoned one, the next begins when it is due.
    /// </summary>
    public void Ended()
    {
        Close();
        IsBusy = false;
    }

    /// <summary>Releases the snapshot's view of the store, which keeps the store open.</summary>
    public void Close()
    {
        _cursor?.Dispose();
        _cursor = null;
    }

    /// <summary>No snapshot after this entry is on disk, so a request may begin one even if no further entry is applied.</summary>
    public void Rewind(LogIndex written) => _lastBegun = written;

    /// <summary>Abandons any snapshot in progress, because a loaded snapshot has replaced the state.</summary>
    /// <param name="bytes">The loaded snapshot's size, including its event files.</param>
    /// <param name="state">Its state.</param>
    public void Replaced(long bytes, ReplicatedState state)
    {
        if (_cursor is not null)
        {
            files.Tell(new SnapshotMessage.GiveUp(), self);
        }

        Close();
        _filing = null;
        _large = [];
        var storeBytes = (state.Context.Store as RocksStore)?.OpenedBytes ?? 0;
        (_isLastPortable, _lastBegun) = (storeBytes == 0, state.Applied.Index);
        (_entries, _bytes, _weight, _sizeOfLast) = (0, 0, 0, bytes - storeBytes - state.EventArchive.Files.Sum(file => file.Length));
        _copiedBytes = state.EventArchive.CopiedBytes;
    }

    /// <summary>The state is captured before its events are filed. Otherwise the snapshot would copy all that arrive meanwhile.</summary>
    private void Begin(ReplicatedState state, IReadOnlyList<Core.Events.EventChunk> chunks)
    {
        var before = _lastBegun;
        EventFile[] eventFiles = [.. state.EventArchive.Files.Cast<EventFile>()];
        var store = state.Context.Store as RocksStore;
        _cursor = state.BeginSnapshot(StateFormat.BlockSize, eventFiles, isCheckpoint: store is not null);
        (_isLastPortable, _lastBegun) = (store is null, state.Applied.Index);
        var begin = new SnapshotMessage.Begin(new SnapshotId(_cursor.Applied), _cursor.Configuration)
        {
            EventFiles = eventFiles,
            MayOfferRows = state.MayOfferRows,
        };
        state.Commit();
        try
        {
            begin = begin with { Checkpoint = store?.Checkpoint() };
        }
        catch (IOException cause) when (cause is not DamagedFileException)
        {
            begin = begin with { Failure = cause };
        }

        (_replacement, _unusable) = (_unusable is null ? _replacement : _cursor.Applied.Index, null);
        (IsBusy, _unwritten, _written, _entries, _bytes, _weight) = (true, 0, 0, 0, 0, 0);
        if (chunks.Count > 0)
        {
            _filing = (begin, before);
            files.Tell(new SnapshotMessage.FileEvents(chunks) { Entries = _large }, self);
        }
        else
        {
            files.Tell(begin, self);
            ContinueSoon();
        }

        _large = [];
    }

    private void ContinueSoon()
    {
        if (_cursor is not null && !_isSliceDue && _unwritten < MaxUnwritten)
        {
            (_isSliceDue, _sliceAskedAt) = (true, clock.HighResMonotonicClock);
            self.Tell(Slice.Instance, self);
        }
    }

    /// <summary>It is time for the next slice.</summary>
    public sealed record Slice : INoSerializationVerificationNeeded
    {
        public static readonly Slice Instance = new();
    }
}
