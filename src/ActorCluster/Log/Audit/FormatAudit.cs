using ActorCluster.Client.Messages;
using ActorCluster.Core.Audit;
using Akka.Event;

namespace ActorCluster.Audit;

/// <summary>Why the members are to agree on a log format.</summary>
/// <param name="Cause">Such as "service orders".</param>
/// <param name="Caller">Null if the request has none on record.</param>
internal sealed record FormatNeed(string Cause, AuditCaller? Caller);

/// <summary>Says who has ended the way back to the previous release, in the audit trail and in the node's log.</summary>
internal sealed class FormatAudit(AuditTrail trail, ILoggingAdapter log)
{
    public const string Action = "cluster.format";

    /// <summary>The operation that stores the record in the agreement's own entry.</summary>
    public StoreAudit Prepare(int format, FormatNeed need)
    {
        var change = new AuditedChange(Action, need.Cause) { Details = AuditDetails.Of(("format", format)) };
        var record = trail.Create(need.Caller ?? new(AuditCaller.UnknownUser, "", ""), change, AuditOutcome.Succeeded);
        return new(trail.Settings.MaxRecords, [record]);
    }

    public void Log(int format, StoreAudit stored)
    {
        var record = stored.Records[0];
        trail.Log(record);
        log.Info(
            "The members have agreed on log format {0} for {1}, at the request of {2}. The data cannot return to release {3}.",
            format, record.Change.Target, record.Caller.User, FormatStatus.ReleaseOf(format - 1));
    }
}
