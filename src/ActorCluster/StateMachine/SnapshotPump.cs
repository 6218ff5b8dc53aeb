using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using Akka.Actor;

namespace ActorCluster.StateMachine;

/// <summary>
/// Writes the state out between batches, a slice of a millisecond or a few at a time, while the apply goes on. It hands the files' actor
/// no more than a few megabytes that are not yet written.
/// </summary>
/// <param name="settings">When a snapshot is due.</param>
/// <param name="clock">Measures the slices.</param>
/// <param name="self">The state machine's actor, which hears <see cref="Slice"/> and the files' actor's answers.</param>
/// <param name="files">The files' actor.</param>
internal sealed class SnapshotPump(SnapshotSettings settings, ITimeProvider clock, IActorRef self, IActorRef files)
{
    private const int MaxUnwritten = 128;
    private const int BlocksPerMs = 32;
    private const int LongestSliceMs = 50;

    /// <summary>
    /// What is written of a large state must not become many times what clients write; but the log since the last snapshot is in memory,
    /// too.
    /// </summary>
    private const int MostLogs = 8;

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMinutes(1);

    private StateCursor? _cursor;
    private int _unwritten;
    private bool _isSliceDue;
    private TimeSpan _sliceAskedAt;
    private long _entries;
    private long _bytes;
    private long _weight;
    private long _copiedBytes;
    private long _sizeOfLast;
    private long _written;
    private ReplicatedState? _filing;
    private LogIndex? _unusable;
    private LogIndex? _replacement;
    private (long Last, long BeforeLast) _eventBytes;
    private (long Used, long OfFiles) _lastArchive;
    private ((long, long) EventBytes, (long, long) Archive) _beforeBegin;
    private TimeSpan _freesFrom;

    /// <summary>Whether a snapshot is being written, or the files' actor has not yet said that it is done with one.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>Counts what was applied, and begins a snapshot where enough was.</summary>
    /// <param name="isReplay">No leader has confirmed them since the node's start, so they only count.</param>
    public void Applied(IReadOnlyList<Entry> entries, ReplicatedState state, bool isReplay = false)
    {
        _entries += entries.Count;
        for (var i = 0; i < entries.Count; i++)
        {
            _bytes += entries[i].Payload.Length;
            _weight += entries[i].Weight;
        }

        var copied = state.EventArchive.CopiedBytes - _copiedBytes;
        (_bytes, _weight, _copiedBytes) = (_bytes + copied, _weight + copied, _copiedBytes + copied);
        var isDue = (_entries >= settings.Entries || _bytes >= settings.Bytes)
            && _weight >= Math.Min(_sizeOfLast / 2, MostLogs * settings.Bytes);
        isDue |= state.Applied.Index > _unusable;
        if (isReplay || IsBusy || _filing is not null || !(isDue || FreesMuch(state.EventArchive.UsedBytes)))
        {
            return;
        }

        if (state.EventArchive.Plan() is { Count: > 0 } chunks)
        {
            _filing = state;
            files.Tell(new SnapshotMessage.FileEvents(chunks), self);
        }
        else
        {
            Begin(state);
        }
    }

    /// <summary>The newest snapshot cannot be read: another one is due. If that cannot be read either, a third would not help.</summary>
    public void Replace(SnapshotId unusable, ReplicatedState state)
    {
        if (unusable.Last.Index != _replacement && !IsBusy)
        {
            _unusable = unusable.Last.Index;
            Applied([], state);
        }
    }

    /// <summary>The events are in files: the snapshot that refers to them begins, unless the state was replaced meanwhile.</summary>
    /// <param name="filed">Where they are.</param>
    /// <param name="state">The present state; null while another one is being read.</param>
    public void Filed(SnapshotMessage.EventsFiled filed, ReplicatedState? state)
    {
        if (state is not null && _filing == state)
        {
            state.EventArchive.Moved(filed.Places);
            Begin(state);
        }

        _filing = null;
    }

    /// <summary>Writes the next slice. Another one follows through the mailbox, after what waits in it.</summary>
    public void WriteSlice()
    {
        _isSliceDue = false;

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
                files.Tell(SnapshotMessage.End.Instance, self);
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
    /// The files' actor is done with it, one way or the other. Where it was given up the next one is tried in its own time.
    /// </summary>
    public void Ended(bool hasFailed)
    {
        if (hasFailed)
        {
            // The snapshots before it still keep their event files.
            (_eventBytes, _lastArchive) = _beforeBegin;
            _freesFrom = clock.HighResMonotonicClock + PauseAfterFailure;
        }

        Close();
        IsBusy = false;
    }

    /// <summary>The state has been replaced by that of a snapshot: what is being written is of no use.</summary>
    /// <param name="bytes">The snapshot's, with its event files.</param>
    /// <param name="state">Its state.</param>
    public void Replaced(long bytes, ReplicatedState state)
    {
        if (_cursor is not null)
        {
            files.Tell(SnapshotMessage.GiveUp.Instance, self);
        }

        Close();
        (_entries, _bytes, _weight, _sizeOfLast) = (0, 0, 0, bytes - state.EventArchive.Files.Sum(file => file.Length));
        _copiedBytes = state.EventArchive.CopiedBytes;
        _eventBytes = (state.EventArchive.UsedBytes, _eventBytes.Last);
        _lastArchive = (state.EventArchive.UsedBytes, state.EventArchive.UsedBytes);
    }

    /// <summary>At a start: the older snapshot may still keep files of events that are removed.</summary>
    public void Found(long eventFileBytes) => _eventBytes.BeforeLast = eventFileBytes;

    /// <summary>Whether most events that the two kept snapshots refer to are removed: only newer snapshots free their files.</summary>
    private bool FreesMuch(long usedBytes) =>
        Math.Max(_eventBytes.Last, _eventBytes.BeforeLast) - usedBytes > Math.Max(usedBytes, Math.Max(_sizeOfLast, settings.Bytes / 2))
        && clock.HighResMonotonicClock >= _freesFrom;

    private void Begin(ReplicatedState state)
    {
        EventFile[] eventFiles = [.. state.EventArchive.Files.Cast<EventFile>()];
        _cursor = state.BeginSnapshotBeside(eventFiles);
        (_replacement, _unusable) = (_unusable is null ? _replacement : _cursor.Applied.Index, null);

        // Removed events that are still in the files call for another snapshot, but only while something shrinks: the disk may be full.
        var (used, ofFiles) = (state.EventArchive.UsedBytes, eventFiles.Sum(file => file.Length));
        _beforeBegin = (_eventBytes, _lastArchive);
        _eventBytes = (used < _lastArchive.Used || ofFiles < _lastArchive.OfFiles ? ofFiles : used, _eventBytes.Last);
        _lastArchive = (used, ofFiles);
        (IsBusy, _unwritten, _written, _entries, _bytes, _weight) = (true, 0, 0, 0, 0, 0);
        files.Tell(new SnapshotMessage.Begin(new SnapshotId(_cursor.Applied), _cursor.Configuration) { EventFiles = eventFiles }, self);
        ContinueSoon();
    }

    private void ContinueSoon()
    {
        if (_cursor is not null && !_isSliceDue && _unwritten < MaxUnwritten)
        {
            (_isSliceDue, _sliceAskedAt) = (true, clock.HighResMonotonicClock);
            self.Tell(Slice.Instance, self);
        }
    }

    private void Close()
    {
        _cursor?.Dispose();
        _cursor = null;
    }

    /// <summary>It is time for the next slice.</summary>
    public sealed record Slice : INoSerializationVerificationNeeded
    {
        public static readonly Slice Instance = new();
    }
}
