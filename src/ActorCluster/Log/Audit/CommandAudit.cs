using ActorCluster.Admission;
using ActorCluster.Core.Audit;
using ActorCluster.Core.StateMachine;
using ActorCluster.Machine.Wire;
using ActorCluster.StateMachine;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Audit;

/// <summary>Adds their records to the commands of an <see cref="AuditedCall"/>. It follows all checks, so no quota refuses them.</summary>
internal sealed class CommandAudit(
    AuditTrail trail, OperationCatalog operations, FormatGate formats, Func<ParsedCommand, CancellationToken, Task<Answer>> submit)
{
    public Task<Answer> SubmitAsync(ParsedCommand command, CancellationToken cancellation)
    {
        if (AuditedCall.Current is not { IsBesideLog: false } call || call.Trail != trail)
        {
            return submit(command, cancellation);
        }

        List<(int, AuditRecord)>? records = null;
        for (var i = 0; i < command.Operations.Length; i++)
        {
            var (kind, _, operation) = command.Operations[i];
            if (call.Propose(operations.Describe(kind, operation), isFirst: i == 0) is { } record)
            {
                (records ??= []).Add((i, record));
            }
        }

        return records is null
            ? submit(command, cancellation)
            : SubmitAsync(command, new AuditChanges(trail.Settings.MaxRecords, records), call, cancellation);
    }

    /// <summary>Returns the records of the operations that took effect, and removes the result that the handler does not expect.</summary>
    private static IEnumerable<AuditRecord> TakeApplied(ParsedCommand command, AuditChanges changes, Answer answer)
    {
        if (answer.Results is [.., { Local: AuditStored stored }])
        {
            answer.Results.RemoveAt(answer.Results.Count - 1);
            return stored.Records;
        }

        var applied =
            from each in changes.Records
            where AuditChanges.TookEffect(command.Operations[each.Position].Value, answer.Results.ElementAtOrDefault(each.Position)?.Local)
            select each.Record;
        return applied.Distinct();
    }

    private async Task<Answer> SubmitAsync(ParsedCommand command, AuditChanges changes, AuditedCall call, CancellationToken cancellation)
    {
        var audited = command.Append(changes);
        if (await formats.AdmitAsync(audited, cancellation) is { } refusal)
        {
            return refusal;
        }

        // A caller who hangs up must not keep the change out of the node's log.
        cancellation.ThrowIfCancellationRequested();
        var answer = await submit(audited, CancellationToken.None);
        if (answer.Failure?.Code is null or Code.AnswerTooLarge)
        {
            foreach (var record in TakeApplied(command, changes, answer))
            {
                call.Settle(record);
                trail.Log(record);
            }
        }
        else if (answer.Failure.Code == Code.OutcomeUnknown)
        {
            foreach (var record in changes.Records.Select(each => each.Record).Distinct())
            {
                call.LeaveUnknown(record);
                trail.Add(record with { Outcome = AuditOutcome.Unknown });
            }
        }

        return answer;
    }
}
