using ActorCluster.Core.Events;

namespace ActorCluster.Core.ActorStores;

/// <summary>
/// Writes the actors out as they were when it was made. Each of the records 1 to 4 begins a log, whose segments follow it.
/// <code>
/// record := 1 store last-offset dead-pointers             the index of all its events
///         | 2 tag
///         | 3 id marks(6 numbers) bytes snapshot-bytes    the actor's events
///         | 4 identity sequence-number ticks parts arrived     a snapshot of that actor
///         | 5 last content | 6 last file position length skip
/// </code>
/// </summary>
internal sealed class ActorCursor : IRecordSource
{
    private readonly Queue<(ActorRecord Kind, string? Name, long[] Numbers, Segment[] Segments)> _logs = [];
    private readonly Dictionary<IEventFile, int>? _fileNumbers;
    private readonly List<IDisposable> _holds;
    private int _segment = -1;

    /// <param name="files">Those that the stream may refer to; null: it holds all bytes itself.</param>
    public ActorCursor(ActorState state, EventArchive archive, IReadOnlyList<IEventFile>? files)
    {
        IsUnused = state.Stores.Count == 0;
        _fileNumbers = files?.Index().ToDictionary(file => file.Item, file => file.Index);

        // The cursor of topics has opened the files, so this cannot fail; but it lets go of them before this one begins.
        _holds = files is null && !IsUnused ? [.. archive.Files.Select(file => file.Hold())] : [];
        foreach (var (name, store) in state.Stores)
        {
            _logs.Enqueue((ActorRecord.Store, name, [store.LastOffset, store.DeadPointers], store.All.Capture()));
            foreach (var (tag, index) in store.Tags)
            {
                _logs.Enqueue((ActorRecord.Tag, tag, [], index.Capture()));
            }

            foreach (var actor in store.Actors)
            {
                Capture(actor);
            }
        }
    }

    public bool IsUnused { get; }

    public bool Write(RecordWriter block, int size)
    {
        while (block.Length < size && _logs.TryPeek(out var log))
        {
            if (_segment < 0)
            {
                WriteHead(block, log.Kind, log.Name, log.Numbers);
            }
            else
            {
                Write(block, log.Segments[_segment]);
            }

            if (++_segment == log.Segments.Length)
            {
                _logs.Dequeue();
                _segment = -1;
            }
        }

        return _logs.Count > 0;
    }

    public void Dispose()
    {
        _holds.ForEach(hold => hold.Dispose());
        _holds.Clear();
    }

    private static void WriteHead(RecordWriter block, ActorRecord kind, string? name, params ReadOnlySpan<long> numbers)
    {
        block.Octet((byte)kind);
        if (name is not null)
        {
            block.Text(name);
        }

        block.Numbers(numbers);
    }

    private void Capture(StoredActor actor)
    {
        var (highest, deleted, writer, formerWriter, eventWrite, snapshotWrite) = actor.Marks;
        long[] numbers = [highest, deleted, writer, formerWriter, eventWrite, snapshotWrite, actor.Bytes, actor.SnapshotBytes];
        _logs.Enqueue((ActorRecord.Actor, actor.Id, numbers, actor.Events.Capture()));
        foreach (var (head, arrived, parts) in actor.AllSnapshots)
        {
            _logs.Enqueue((ActorRecord.Snapshot, null, [head.Identity, head.SequenceNr, head.Ticks, head.Parts, arrived], parts.Capture()));
        }
    }

    private void Write(RecordWriter block, Segment segment)
    {
        if (_fileNumbers is not null && segment is { Memory: null, Place: var (file, position, length) })
        {
            WriteHead(block, ActorRecord.FiledSegment, null, segment.Last, _fileNumbers[file], position, length, segment.Skip);
        }
        else
        {
            WriteHead(block, ActorRecord.Segment, null, segment.Last);
            block.Bytes(segment.Content().Span);
        }
    }
}

internal enum ActorRecord : byte
{
    Store = 1,
    Tag = 2,
    Actor = 3,
    Snapshot = 4,
    Segment = 5,
    FiledSegment = 6,
}
