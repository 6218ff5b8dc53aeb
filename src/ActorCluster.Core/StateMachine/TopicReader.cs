using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Machine;
using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Core.StateMachine;

/// <summary>Reads only the topics, events and format of a snapshot. It does not need the snapshot's store.</summary>
internal static class TopicReader
{
    public static EventStore Read(IEnumerable<ReadOnlyMemory<byte>> blocks, IReadOnlyList<IEventFile> files)
    {
        var events = new EventStore();
        var source = new ChunkSource(files);
        Topic? topic = null;
        var isAfterTopics = false;
        foreach (var block in blocks)
        {
            var reader = new CompactReader(block[BlockHeaderSize..]);
            while (KindOf(block) == Block.Events && !reader.IsAtEnd && !isAfterTopics)
            {
                isAfterTopics = (EventRecord)reader.Rest.Span[0] is EventRecord.PlainGroup or EventRecord.Group or EventRecord.Projections;
                if (!isAfterTopics)
                {
                    EventCursor.Read(ref reader, events, source, ref topic);
                }
            }

            if (KindOf(block) == Block.Format)
            {
                events.Format = FormatCursor.Read(ref reader);
            }

            if (KindOf(block) == Block.End)
            {
                TraceRecords.Read(AdditionIn(block, Addition.Traces), events.Restore, ofSaga: (_, _) => { });
            }
        }

        return events;
    }
}
