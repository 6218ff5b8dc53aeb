using ActorCluster.Core.Sagas.Rows;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Sagas;

/// <summary>
/// Writes sagas out from a snapshot of the store, the oldest first.
/// <code>
/// record := id definition definition-json input count step-name… status step attempt due
///           count output… count (at step attempt compensating outcome error)… started changed flow? baseline?
/// </code>
/// The highest bit of the status says that a <see cref="FlowCoding">flow</see> follows, and the next bit that a baseline does.
/// </summary>
internal sealed class SagaCursor(TraceRecords traces, IStoreSnapshot rows) : IRecordSource
{
    private const int HasFlow = 0x80;
    private const int HasBaseline = 0x40;

    private readonly IEnumerator<SagaState> _rest =
        rows.Summaries(SagaTables.ByAge).Select(saga => rows.FindSaga(saga.Outline.Id)!).GetEnumerator();
    private bool _hasCurrent;

    /// <inheritdoc/>
    public bool Write(RecordWriter block, int size)
    {
        while (_hasCurrent || _rest.MoveNext())
        {
            _hasCurrent = block.Length >= size;
            if (_hasCurrent)
            {
                return true;
            }

            Write(block, _rest.Current);
            if (_rest.Current.Trace is { } trace)
            {
                traces.Add(_rest.Current.Id, trace);
            }
        }

        return false;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _rest.Dispose();
        rows.Dispose();
    }

    /// <summary>One saga with its trace, as the store has it.</summary>
    internal static ReadOnlyMemory<byte> Pack(SagaState saga)
    {
        var record = new RecordWriter();
        record.Begin(saga.DefinitionJson.Length + saga.Input.Length + 512, 0);
        Write(record, saga);
        if (saga.Trace is { } trace)
        {
            record.Text(trace.Parent);
            record.Text(trace.State);
        }

        return record.Take();
    }

    internal static SagaState Unpack(ReadOnlyMemory<byte> record)
    {
        var reader = new CompactReader(record);
        var saga = Read(ref reader);
        return reader.IsAtEnd ? saga : saga with { Trace = TraceContext.Parse(reader.Text(), reader.Text()) };
    }

    /// <summary>Reads one record. Input and outputs are copied, so that one running saga does not keep a whole block in memory.</summary>
    internal static SagaState Read(ref CompactReader reader) => new(
        reader.Text(),
        reader.Text(),
        reader.Bytes(),
        reader.Bytes().ToArray(),
        ReadMany(ref reader, static (ref CompactReader each) => each.Text()),
        ReadStatus(reader.Octet(), out var hasFlow, out var hasBaseline),
        (int)reader.Number(),
        (int)reader.Number(),
        reader.Number(),
        ReadMany(ref reader, static (ref CompactReader each) => new ReadOnlyMemory<byte>(each.Bytes().ToArray())),
        ReadMany(ref reader, ReadHistory),
        reader.Number(),
        reader.Number())
    {
        Flow = hasFlow ? FlowCoding.Read(ref reader) : null,
        Baseline = hasBaseline ? reader.Bytes().ToArray() : default,
    };

    private static void Write(RecordWriter block, SagaState saga)
    {
        block.Text(saga.Id);
        block.Text(saga.Definition);
        block.Bytes(saga.DefinitionJson.Span);
        block.Bytes(saga.Input.Span);
        block.Number(saga.Steps.Count);
        foreach (var step in saga.Steps)
            block.Text(step);
        block.Octet((byte)((int)saga.Status | (saga.Flow is null ? 0 : HasFlow) | (saga.Baseline.IsEmpty ? 0 : HasBaseline)));
        block.Number(saga.Step);
        block.Number(saga.Attempt);
        block.Number(saga.DueUnixMs);
        block.Number(saga.Outputs.Count);
        foreach (var output in saga.Outputs)
            block.Bytes(output.Span);
        block.Number(saga.History.Count);
        foreach (var entry in saga.History)
            Write(block, entry);
        block.Number(saga.StartedUnixMs);
        block.Number(saga.ChangedUnixMs);
        if (saga.Flow is { } flow)
        {
            FlowCoding.Write(block, flow);
        }

        if (!saga.Baseline.IsEmpty)
        {
            block.Bytes(saga.Baseline.Span);
        }
    }

    private static void Write(RecordWriter block, SagaHistoryEntry entry)
    {
        block.Number(entry.AtUnixMs);
        block.Number(entry.Step);
        block.Number(entry.Attempt);
        block.Octet(entry.Compensating ? (byte)1 : (byte)0);
        block.Text(entry.Outcome);
        block.Text(entry.Error);
    }

    private static SagaHistoryEntry ReadHistory(ref CompactReader reader) =>
        new(reader.Number(), (int)reader.Number(), (int)reader.Number(), reader.Flag(), reader.Text(), reader.Text());

    private static SagaStatus ReadStatus(byte octet, out bool hasFlow, out bool hasBaseline)
    {
        hasFlow = (octet & HasFlow) != 0;
        hasBaseline = (octet & HasBaseline) != 0;
        var status = (SagaStatus)(octet & ~(HasFlow | HasBaseline));
        return Enum.IsDefined(status) ? status : throw new FormatException($"a saga has status {octet}");
    }

    internal static T[] ReadMany<T>(ref CompactReader reader, ReadOne<T> read)
    {
        var many = new T[reader.Count()];
        for (var i = 0; i < many.Length; i++)
            many[i] = read(ref reader);
        return many;
    }

    internal delegate T ReadOne<T>(ref CompactReader reader);
}
