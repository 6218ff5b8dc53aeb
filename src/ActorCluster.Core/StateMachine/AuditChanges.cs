using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;

namespace ActorCluster.Core.StateMachine;

/// <summary>Ends a command with the audit records of its other operations, so that a change and its record commit together.</summary>
/// <param name="MaxRecords">The limit for each series.</param>
/// <param name="Records">Each record, and the position of its operation in the command.</param>
internal sealed record AuditChanges(long MaxRecords, IReadOnlyList<(int Position, AuditRecord Record)> Records) : Operation, IHandCoded
{
    public int Kind => LogKind.AuditChanges;

    public static AuditChanges Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var maxRecords = reader.Number();
        List<(int, AuditRecord)> records = [];
        while (!reader.IsAtEnd)
        {
            records.Add(((int)reader.Number(), AuditRecord.Read(ref reader)));
        }

        return new(maxRecords, records);
    }

    /// <summary>Most operations fail by rejecting their command. Those listed here can do nothing in a command that succeeds.</summary>
    public static bool TookEffect(Operation? operation, OperationResult? result) => (operation, result) switch
    {
        (null or SkippedWrite, _) => false,
        (DecidedTxn txn, _) => DeletesRange(txn),
        (_, DeleteRangeResult deletion) => deletion.Deleted > 0,
        (GuardedChange or PurgeWorkflow or TerminateWorkflow or CancelWorkflow, WorkflowOutcome outcome) => outcome.Changed > 0,
        (SuspendWorkflow or ResumeWorkflow or RetryParkedWork, WorkflowOutcome outcome) => outcome.Changed > 0,
        (_, Outcome outcome) => outcome.Error == KafkaError.None,
        (_, GroupOutcome outcome) => outcome.Parts?.Contains(KafkaError.None) ?? outcome.Error == KafkaError.None,
        (_, TransactionOutcome outcome) => outcome.Error == KafkaError.None,
        _ => true,
    };

    public void Write(RecordWriter writer)
    {
        writer.Number(MaxRecords);
        foreach (var (position, record) in Records)
        {
            writer.Number(position);
            writer.Raw(record.Encode());
        }
    }

    public AuditStored Apply(IStore store, Operation[] operations, OperationResult[] results)
    {
        var stored = Records
            .Where(each => TookEffect(operations.ElementAtOrDefault(each.Position), results.ElementAtOrDefault(each.Position)))
            .Select(each => each.Record).Distinct().ToList();
        var table = new AuditTable(store);
        stored.ForEach(record => table.AddChange(record, MaxRecords));
        return new(stored);
    }

    private static bool DeletesRange(KvOperation step) =>
        step is DeleteRange { Keys.IsSingle: false } || (step is DecidedTxn txn && txn.Steps.Any(DeletesRange));
}
