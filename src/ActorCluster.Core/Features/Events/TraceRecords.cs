using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events;

/// <summary>
/// Collects the traces of events and sagas while a state is written out. Traces are stored apart from the records of events and sagas,
/// because earlier releases know no trace field in those records.
/// <code>
/// record := 1 topic offset traceparent tracestate
///         | 2 saga traceparent tracestate
/// </code>
/// </summary>
internal sealed class TraceRecords
{
    private const byte OfEvent = 1;
    private const byte OfSaga = 2;

    private readonly RecordWriter _records = new();

    public void Add(string topic, Offset offset, TraceContext trace)
    {
        _records.Octet(OfEvent);
        _records.Text(topic);
        _records.Number(offset.Value);
        Add(trace);
    }

    public void Add(string saga, TraceContext trace)
    {
        _records.Octet(OfSaga);
        _records.Text(saga);
        Add(trace);
    }

    /// <summary>Returns all records and empties this collection.</summary>
    public ReadOnlyMemory<byte> Take() => _records.Take();

    /// <summary>Reads all trace records.</summary>
    /// <param name="records">The bytes that <see cref="Take"/> returned.</param>
    /// <param name="ofEvent">Receives the trace of each event.</param>
    /// <param name="ofSaga">Receives the trace of each saga.</param>
    /// <exception cref="FormatException">The bytes are not valid trace records.</exception>
    public static void Read(
        ReadOnlyMemory<byte> records, Action<string, Offset, TraceContext?> ofEvent, Action<string, TraceContext?> ofSaga)
    {
        for (var reader = new CompactReader(records); !reader.IsAtEnd;)
        {
            switch (reader.Octet())
            {
                case OfEvent:
                    ofEvent(reader.Text(), new Offset(reader.Number()), TraceContext.Parse(reader.Text(), reader.Text()));
                    break;
                case OfSaga:
                    ofSaga(reader.Text(), TraceContext.Parse(reader.Text(), reader.Text()));
                    break;
                case var other:
                    throw new FormatException($"a record of traces begins with {other}");
            }
        }
    }

    private void Add(TraceContext trace)
    {
        _records.Text(trace.Parent);
        _records.Text(trace.State);
    }
}
