using ActorCluster.Core.Audit;

namespace ActorCluster.Audit;

/// <summary>An audit record as the node's log and <c>GET /v1/audit</c> show it.</summary>
internal sealed record AuditEntry(
    DateTimeOffset At,
    string User,
    string UserName,
    string Action,
    string Target,
    string Details,
    string OperatorReason,
    string Outcome,
    string Reason,
    long Count,
    string Address,
    string Protocol,
    string Space,
    string Node)
{
    public static AuditEntry Of(AuditRecord record, string space) => new(
        DateTimeOffset.FromUnixTimeMilliseconds(record.Id.AtUnixMs),
        record.Caller.User,
        record.Caller.Name,
        record.Change.Action,
        record.Change.Target,
        record.Change.Details,
        record.Change.OperatorReason,
        record.Outcome.ToString().ToLowerInvariant(),
        record.Reason,
        record.Count,
        record.Caller.Address,
        record.Caller.Protocol,
        space,
        record.Id.Node);
}
