using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>
/// Writes <see cref="EventTables.Entries"/> into a backup, without the copies of events that the backup has anyway.
/// <code>
/// record := 0 key value                 a row as it is
///         | 1 topic                     names the topic of the next references
///         | 2 offset version            a reference: the row is made from that event
/// </code>
/// </summary>
internal sealed class IndexRecords : IRecordSource
{
    private readonly IStoreSnapshot _rows;
    private readonly IStoreCursor _cursor;
    private readonly EventCursor _events;
    private string? _topic;
    private bool _hasRow;

    /// <param name="store">The state's rows.</param>
    /// <param name="events">It writes the backup's events before these records.</param>
    public IndexRecords(IStore store, EventCursor events)
    {
        _events = events;
        _rows = store.Snapshot();
        _cursor = _rows.Scan(EventTables.Entries, [], []);
        _hasRow = _cursor.MoveNext();
    }

    private enum Kind : byte
    {
        Row,
        Topic,
        Reference,
    }

    public bool IsUnused => !_hasRow;

    /// <summary>Takes each row as it is written.</summary>
    public DiskEstimate? Estimate { get; init; }

    public bool Write(RecordWriter block, int size)
    {
        for (; _hasRow && block.Length < size; _hasRow = _cursor.MoveNext())
        {
            Estimate?.Add(_cursor.Key, _cursor.Value);
            var topic = new StoreKeyReader(_cursor.Key).Text();
            var value = new CompactReader(_cursor.Value.ToArray());
            var offset = value.Number();
            if (value.IsAtEnd || !_events.HasWritten(topic, offset))
            {
                block.Octet((byte)Kind.Row);
                block.Bytes(_cursor.Key);
                block.Bytes(_cursor.Value);
                continue;
            }

            if (topic != _topic)
            {
                _topic = topic;
                block.Octet((byte)Kind.Topic);
                block.Text(topic);
            }

            block.Numbers((byte)Kind.Reference, offset, new StoreKeyReader(_cursor.Key[^sizeof(long)..]).Number());
        }

        return _hasRow;
    }

    public void Dispose()
    {
        _cursor.Dispose();
        _rows.Dispose();
    }

    /// <summary>References come in the order of their keys. The store sorts them by offset, so that each chunk is read once.</summary>
    public sealed class Loader(EventStore events)
    {
        /// <summary>Topic's number, offset → version. It is empty in a complete state.</summary>
        private static readonly Table References = new(47);

        private readonly List<Topic> _topics = [];

        public void Read(ref CompactReader reader)
        {
            switch ((Kind)reader.Octet())
            {
                case Kind.Row:
                    events.Rows.Put(EventTables.Entries, reader.Bytes().Span, reader.Bytes().Span);
                    break;
                case Kind.Topic:
                    _topics.Add(events.TopicOf(reader.Text()));
                    break;
                case Kind.Reference when _topics.Count > 0:
                    events.Rows.PutNumbers(References, new StoreKey().Number(_topics.Count - 1).Number(reader.Number()), reader.Number());
                    break;
                case var other:
                    throw new FormatException($"a record of the index of streams begins with {(byte)other}");
            }
        }

        /// <summary>Call it when the events and their traces are loaded.</summary>
        public void Complete()
        {
            foreach (var row in events.Rows.Rows(References, [], []))
            {
                var key = new StoreKeyReader(row.Key);
                var topic = _topics[(int)key.Number()];
                topic.Keys.Restore(offset: key.Number(), version: new CompactReader(row.Value).Number());
            }

            events.Rows.DeletePrefix(References, []);
        }
    }
}
