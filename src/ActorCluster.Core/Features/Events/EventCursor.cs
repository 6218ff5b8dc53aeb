using System.Collections.Immutable;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events;

/// <summary>
/// Writes topics and groups out as they were when it was made. Small topics and groups with default options get the
/// shorter records 0 to 2.
/// <code>
/// record := 1 topic plain-event     the first event of the next topic, in the order of their names
///         | 3 topic exists generation first stored removed-bytes options     the next topic
///         | 4, 5, 12, 15, 16, 19, 20, 30                                     its next chunk: see <see cref="ChunkRecords"/>
///         | 0 plain-event | 6 event | 18                                     its next event, or a gap
///         | 7 message-id offset at | 9 message-id offset at content-hash command-hash
///         | 11 is-indexed indexed-through delayed next-number due            its index and delayed events
///         | 17 gaps lost-through cleanup-options                             see <see cref="CleanupCoding"/>
///         | 13 routing                                                       see <see cref="GroupRecords"/>
///         | 10 report                                                        see <see cref="ProjectionPositions"/>
///         | 2 group | 8 group sharing                                        see <see cref="GroupRecords"/>
/// </code>
/// </summary>
internal sealed class EventCursor : IRecordSource
{
    private readonly TraceRecords _traces;
    private readonly Dictionary<string, ImmutableList<EventChunk>> _chunks = [];
    private readonly List<IDisposable> _holds = [];
    private readonly Queue<(int Count, Action<RecordWriter, int> Write)> _runs = [];
    private readonly Dictionary<string, WrittenOffsets> _indexed = [];
    private readonly IStoreSnapshot _rows;
    private readonly bool _keepsBatches;
    private Dictionary<IEventFile, int>? _fileNumbers;
    private int _written;

    public EventCursor(
        TraceRecords traces, IReadOnlyList<Topic> topics, EventStore store, IReadOnlyList<IEventFile>? files, bool isCheckpoint)
    {
        _traces = traces;
        _keepsBatches = store.Archive.KeepsBatches;
        _fileNumbers = files?.Index().ToDictionary(file => file.Item, file => file.Index);
        _holds.Add(new FileHolds(files is null ? store.Archive.Files : []));
        _rows = store.Rows.Snapshot();
        _holds.Add(_rows);
        foreach (var topic in topics)
        {
            Capture(topic);
            if (isCheckpoint)
            {
                topic.Ids.Flush();
            }
            else
            {
                var ids = topic.Ids.Capture(_rows).GetEnumerator();
                _runs.Enqueue((topic.Ids.Count, (block, _) => WriteNextId(block, ids)));
            }
        }

        foreach (var topic in topics)
        {
            foreach (var group in topic.Groups.Values)
            {
                var write = GroupRecords.Capture(topic.Name, group);
                _runs.Enqueue((1, (block, _) => write(block)));
            }
        }

        ReportProjections[] reports = [.. store.Projections.Reports];
        _runs.Enqueue((reports.Length, (block, i) => ProjectionPositions.Write(block, reports[i])));
    }

    /// <summary>Writes the chunks of a backup. If it is null, their events are encoded anew.</summary>
    public ChunkWriter? Copier { get; set; }

    /// <summary>Whether the finished records surely have an indexed event. Otherwise the index may have its last copy.</summary>
    public bool HasWritten(string topic, long offset) => _indexed.TryGetValue(topic, out var written) && written.Contains(offset);

    /// <summary>Makes it refer to the places that chunks have got since it was made. Nothing may be written yet.</summary>
    /// <param name="places">The chunks that were planned just before it was made.</param>
    /// <param name="inUse">The files of the running state.</param>
    /// <returns>The files that the snapshot must name, instead of those that it began with.</returns>
    public IReadOnlyList<IEventFile> Moved(IReadOnlyDictionary<EventChunk, ChunkPlace> places, IEnumerable<IEventFile> inUse)
    {
        var moves = new ChunkMoves(places);
        foreach (var (topic, chunks) in _chunks.ToList())
        {
            _chunks[topic] = moves.ApplyTo(chunks, files: null);
        }

        IEventFile[] files = [.. inUse.Union(_chunks.Values.SelectMany(all => all).Select(each => each.Place?.File).OfType<IEventFile>())];
        _fileNumbers = files.Index().ToDictionary(file => file.Item, file => file.Index);
        return files;
    }

    /// <inheritdoc/>
    public bool Write(RecordWriter block, int size)
    {
        for (; _runs.TryPeek(out var run); _runs.Dequeue(), _written = 0)
        {
            for (; _written < run.Count; _written++)
            {
                if (block.Length >= size)
                {
                    return true;
                }

                run.Write(block, _written);
            }
        }

        return false;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _holds.ForEach(hold => hold.Dispose());
        _holds.Clear();
    }

    /// <summary>Reads one record.</summary>
    /// <param name="reader">Stands before it.</param>
    /// <param name="store">Takes it.</param>
    /// <param name="source">Has the bytes that chunks refer to.</param>
    /// <param name="topic">The topic of the record before.</param>
    internal static void Read(ref CompactReader reader, EventStore store, ChunkSource source, ref Topic? topic)
    {
        var kind = (EventRecord)reader.Octet();
        switch (kind)
        {
            case EventRecord.PlainTopic:
                topic = NewTopic(store, reader.Text());
                topic.Log.Restore(EventChunk.ReadPlain(ref reader, Offset.First));
                break;
            case EventRecord.Topic:
                topic = NewTopic(store, reader.Text());
                ReadHead(ref reader, topic);
                break;
            case var _ when ChunkRecords.IsChunk(kind) && topic is { Log.Tail.Count: 0 }:
                topic.Log.Restore(ChunkRecords.Read(ref reader, kind, topic.Name, topic.Log.Last + 1, source));

                // The agreed format comes later in the stream, and chunks may move to files before then.
                store.Archive.KeepsBatches |= kind == EventRecord.StoredChunk;
                break;
            case EventRecord.Cleanup when topic is not null:
                topic.Log.Gaps = reader.Number();
                topic.Log.LostThrough = reader.Number();
                topic.Options = CleanupCoding.Read(ref reader, topic.Options);
                break;
            case EventRecord.Gap when topic is not null:
                topic.Log.Restore(Event.Gap(topic.Log.Last + 1));
                break;
            case EventRecord.TopicExtras when topic is not null:
                topic.Options = topic.Options with { IndexByKey = reader.Flag() };
                topic.Keys.IndexedThrough = reader.Number();
                topic.Delayed.Totals = new(reader.Number(), reader.Number(), reader.Number());
                break;
            case EventRecord.Interests:
                GroupRecords.ReadInterests(ref reader, store);
                break;
            case EventRecord.Routing:
                GroupRecords.ReadRouting(ref reader, store);
                break;
            case EventRecord.PlainEvent when topic is not null:
                topic.Log.Restore(EventChunk.ReadPlain(ref reader, new(topic.Log.Last + 1)));
                break;
            case EventRecord.Event when topic is not null:
                topic.Log.Restore(EventChunk.Read(ref reader, new(topic.Log.Last + 1)));
                break;
            case EventRecord.MessageId when topic is not null:
                topic.Ids.Add(new SeenId(reader.Text(), reader.Number(), reader.Number()));
                break;
            case EventRecord.DigestedMessageId when topic is not null:
                topic.Ids.Add(new(reader.Text(), reader.Number(), reader.Number(), new((ulong)reader.Number(), (ulong)reader.Number())));
                break;
            case EventRecord.Projections:
                store.Projections.Read(ref reader);
                break;
            case EventRecord.PlainGroup or EventRecord.Group:
                GroupRecords.Read(ref reader, store, kind);
                break;
            default:
                throw new FormatException($"a record of events begins with {(byte)kind}");
        }
    }

    private static Topic NewTopic(EventStore store, string name)
    {
        var topic = store.Open(name);
        topic.Exists = topic.Exists ? throw new FormatException($"topic '{name}' is there twice") : true;
        topic.Ids.Load();
        return topic;
    }

    internal static ChunkPlace ReadPlace(ref CompactReader reader, IReadOnlyList<IEventFile> files) => new(
        files.ElementAtOrDefault((int)reader.Number()) ?? throw new FormatException("it refers to a file of events that it does not name"),
        reader.Number(),
        (int)reader.Number());

    internal static void ReadHead(ref CompactReader reader, Topic topic)
    {
        (topic.Exists, topic.Generation) = (reader.Flag(), reader.Number());
        topic.Log.Restore(reader.Number(), reader.Number(), reader.Number());
        topic.Options = new TopicOptions
        {
            MaxAgeMs = reader.Number(),
            MaxBytes = reader.Number(),
            MaxEvents = reader.Number(),
            RemoveConsumed = reader.Flag(),
            DuplicateWindowMs = reader.Number(),
        };
    }

    private void Capture(Topic topic)
    {
        var (log, options) = (topic.Log, topic.Options);
        var chunks = _chunks[topic.Name] = log.Chunks;
        Event[] tail = [.. log.Tail.SkipWhile(each => each.Offset.Value < log.First)];
        var delayed = topic.Delayed.Totals;
        long[] extras = [options.IndexByKey ? 1 : 0, topic.Keys.IndexedThrough, delayed.Count, delayed.NextNumber, delayed.DueUnixMs];
        var hasExtras = options.IndexByKey || delayed.Count > 0;
        var isPlain = tail is [{ Offset.Value: 1 } first, ..] && EventChunk.IsPlain(first) && topic.Generation == 0
            && options == TopicOptions.Default && !hasExtras && log.Gaps == 0;
        long[] head =
        [
            topic.Exists ? 1 : 0, topic.Generation, log.First, chunks.Count > 0 ? chunks[0].First : log.First,
            chunks.Count > 0 ? chunks.Sum(chunk => chunk.Bytes) + tail.Sum(EventChunk.SizeOf) - log.Bytes : 0,
            options.MaxAgeMs, options.MaxBytes, options.MaxEvents, options.RemoveConsumed ? 1 : 0, options.DuplicateWindowMs,
        ];
        _runs.Enqueue((isPlain ? 0 : 1, (block, _) => WriteNamed(block, EventRecord.Topic, topic.Name, head)));
        _runs.Enqueue((hasExtras ? 1 : 0, (block, _) => block.Numbers([(byte)EventRecord.TopicExtras, .. extras])));
        if (log.Gaps > 0 || CleanupCoding.IsNeeded(options))
        {
            long[] cleanup = [(byte)EventRecord.Cleanup, log.Gaps, log.LostThrough, .. CleanupCoding.NumbersOf(options)];
            _runs.Enqueue((1, (block, _) => block.Numbers(cleanup)));
        }

        if (options.IndexByKey)
        {
            _indexed[topic.Name] = new(log.First, log.LostThrough);
        }

        _runs.Enqueue((chunks.Count, (block, i) => WriteChunk(block, log, i)));
        _runs.Enqueue((tail.Length, (block, i) => WriteEvent(block, topic.Name, tail[i], beginsTopic: isPlain && i == 0)));
    }

    private static void WriteNextId(RecordWriter block, IEnumerator<SeenId> ids)
    {
        ids.MoveNext();
        var (id, offset, atUnixMs, digest) = ids.Current;
        if (digest == default)
        {
            WriteNamed(block, EventRecord.MessageId, id, offset, atUnixMs);
        }
        else
        {
            WriteNamed(block, EventRecord.DigestedMessageId, id, offset, atUnixMs, (long)digest.Content, (long)digest.Command);
        }
    }

    private static void WriteNamed(RecordWriter block, EventRecord kind, string name, params ReadOnlySpan<long> numbers)
    {
        block.Octet((byte)kind);
        block.Text(name);
        block.Numbers(numbers);
    }

    /// <summary>A move may have joined chunks since they were counted.</summary>
    private void WriteChunk(RecordWriter block, EventLog log, int index)
    {
        if (_chunks[log.Topic].ElementAtOrDefault(index) is not { } chunk)
        {
            return;
        }

        if (_fileNumbers is not null && chunk.Place is { } place)
        {
            ChunkRecords.WritePlace(block, chunk, _fileNumbers[place.File], place.Position, place.Checksum);
        }
        else if (log.IsStillLost(chunk) || !TryCopy(block, log, chunk))
        {
            ChunkRecords.WriteLost(block, chunk);
            _indexed.GetValueOrDefault(log.Topic)?.NoteLost(chunk.Range);
        }
        else if (chunk.HasGaps)
        {
            _indexed.GetValueOrDefault(log.Topic)?.NoteGapsIn(chunk.Range);
        }
    }

    /// <returns>False if the chunk's only copy turns out to be damaged.</returns>
    private bool TryCopy(RecordWriter block, EventLog log, EventChunk chunk)
    {
        var length = block.Length;
        try
        {
            if (Copier is not null && (_keepsBatches || chunk.Batch is null) && !HasUnshortenedErasure(log.Topic, chunk))
            {
                Copier(block, log.Topic, chunk);
            }
            else
            {
                ChunkRecords.WriteEvents(block, chunk);
            }

            return true;
        }
        catch (Exception failure) when (log.NoteLoss(chunk, failure))
        {
            block.Truncate(length);
            return false;
        }
    }

    private bool HasUnshortenedErasure(string topic, EventChunk chunk)
    {
        var from = new StoreKey().Text(topic).Number(chunk.First);
        using var listed = _rows.Scan(EventTables.Unshortened, from, new StoreKey().Text(topic).Number(chunk.Last + 1));
        return listed.MoveNext();
    }

    private void WriteEvent(RecordWriter block, string topic, Event each, bool beginsTopic)
    {
        if (each.IsGap)
        {
            block.Octet((byte)EventRecord.Gap);
            _indexed.GetValueOrDefault(topic)?.NoteGapsIn(new(each.Offset.Value, each.Offset.Value));
            return;
        }

        if (!EventChunk.IsPlain(each))
        {
            block.Octet((byte)EventRecord.Event);
            EventChunk.Write(block, each);
            return;
        }

        block.Octet((byte)(beginsTopic ? EventRecord.PlainTopic : EventRecord.PlainEvent));
        if (beginsTopic)
        {
            block.Text(topic);
        }

        EventChunk.WritePlain(block, each);
        if (each.Trace is { } trace)
        {
            _traces.Add(topic, each.Offset, trace);
        }
    }
}

internal enum EventRecord : byte
{
    PlainEvent = 0,
    PlainTopic = 1,
    PlainGroup = 2,
    Topic = 3,
    Chunk = 4,
    FiledChunk = 5,
    Event = 6,
    MessageId = 7,
    Group = 8,
    DigestedMessageId = 9,
    Projections = 10,
    TopicExtras = 11,
    Erased = 12,
    Routing = 13,
    Interests = 14,
    SparseChunk = 15,
    DescribedChunk = 16,
    Cleanup = 17,
    Gap = 18,
    StoredChunk = 19,
    DetachedChunk = 20,
    LostChunk = 30,
}
