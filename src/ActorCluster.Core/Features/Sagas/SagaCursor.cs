using ActorCluster.Core.Events;
using ActorCluster.Core.Records;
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
internal sealed class SagaCursor(TraceRecords traces, IStoreSnapshot rows) : RecordCursor(RecordsOf(rows, traces), rows)
{
    private const int HasFlow = 0x80;
    private const int HasBaseline = 0x40;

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
        reader.Texts(),
        ReadStatus(reader.Octet(), out var hasFlow, out var hasBaseline),
        (int)reader.Number(),
        (int)reader.Number(),
        reader.Number(),
        reader.List(static (ref each) => new ReadOnlyMemory<byte>(each.Bytes().ToArray())),
        reader.List(ReadHistory),
        reader.Number(),
        reader.Number())
    {
        Flow = hasFlow ? FlowCoding.Read(ref reader) : null,
        Baseline = hasBaseline ? reader.Bytes().ToArray() : default,
    };

    private static IEnumerable<Action<RecordWriter>> RecordsOf(IStoreSnapshot rows, TraceRecords traces)
    {
        foreach (var summary in rows.Summaries(SagaTables.ByAge))
        {
            var saga = rows.FindSaga(summary.Outline.Id)!;
            yield return block => Write(block, saga);
            if (saga.Trace is { } trace)
            {
                traces.Add(saga.Id, trace);
            }
        }
    }

    private static void Write(RecordWriter block, SagaState saga)
    {
        block.Text(saga.Id);
        block.Text(saga.Definition);
        block.Bytes(saga.DefinitionJson.Span);
        block.Bytes(saga.Input.Span);
        block.Texts(saga.Steps);
        block.Octet((byte)((int)saga.Status | (saga.Flow is null ? 0 : HasFlow) | (saga.Baseline.IsEmpty ? 0 : HasBaseline)));
        block.Numbers(saga.Step, saga.Attempt, saga.DueUnixMs);
        block.List(saga.Outputs, static (to, output) => to.Bytes(output.Span));
        block.List(saga.History, Write);
        block.Numbers(saga.StartedUnixMs, saga.ChangedUnixMs);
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
        block.Numbers(entry.AtUnixMs, entry.Step, entry.Attempt);
        block.Flag(entry.Compensating);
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
}
