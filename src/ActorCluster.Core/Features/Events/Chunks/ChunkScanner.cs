using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Topics;

namespace ActorCluster.Core.Events.Chunks;

/// <summary>Finds the chunks among the records of an <see cref="EventCursor"/>, without building a state.</summary>
internal sealed class ChunkScanner(ChunkSource source)
{
    private readonly EventStore _scratch = new();
    private long _nextOffset;
    private bool _isAfterTopics;

    /// <summary>The topic of the last chunk.</summary>
    public string Topic { get; private set; } = "";

    /// <summary>That topic's first offset. Its first chunk may begin earlier.</summary>
    public long FirstOffset { get; private set; }

    /// <summary>Splits the next block's records. The chunk is null for other records, and for lost events.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Records, EventChunk? Chunk)> Split(ReadOnlyMemory<byte> records)
    {
        while (!records.IsEmpty)
        {
            var reader = new CompactReader(records);
            var chunk = _isAfterTopics ? null : Read(ref reader);
            var rest = _isAfterTopics ? default : reader.Rest;
            yield return (records[..^rest.Length], chunk);
            records = rest;
        }
    }

    private EventChunk? Read(ref CompactReader reader)
    {
        var kind = (EventRecord)reader.Octet();
        if (ChunkRecords.IsChunk(kind))
        {
            var chunk = ChunkRecords.Read(ref reader, kind, Topic, _nextOffset, source);
            _nextOffset = chunk.Last + 1;
            return chunk.IsLost ? null : chunk;
        }

        if (kind == EventRecord.Topic)
        {
            var topic = new Topic(reader.Text(), _scratch);
            EventCursor.ReadHead(ref reader, topic);
            Topic = topic.Name;
            FirstOffset = topic.Log.First;
            _nextOffset = topic.Log.Last + 1;
        }
        else
        {
            Skip(ref reader, kind);
        }

        return null;
    }

    private void Skip(ref CompactReader reader, EventRecord kind)
    {
        switch (kind)
        {
            case EventRecord.PlainTopic:
                reader.Text();
                EventChunk.ReadPlain(ref reader, Offset.First);
                break;
            case EventRecord.PlainEvent:
                EventChunk.ReadPlain(ref reader, Offset.First);
                break;
            case EventRecord.Event:
                EventChunk.Read(ref reader, Offset.First);
                break;
            case EventRecord.Gap:
                break;
            case EventRecord.TopicExtras:
                SkipNumbers(ref reader, 5);
                break;
            case EventRecord.Cleanup:
                SkipNumbers(ref reader, 2);
                CleanupCoding.Read(ref reader, TopicOptions.Default);
                break;
            case EventRecord.MessageId or EventRecord.DigestedMessageId:
                reader.Bytes();
                SkipNumbers(ref reader, kind == EventRecord.MessageId ? 2 : 4);
                break;
            case EventRecord.PlainGroup or EventRecord.Group or EventRecord.Projections:
                _isAfterTopics = true;
                break;
            default:
                throw new FormatException($"a record of events begins with {(byte)kind}");
        }
    }

    private static void SkipNumbers(ref CompactReader reader, int count)
    {
        for (var i = 0; i < count; i++)
        {
            reader.Number();
        }
    }
}
