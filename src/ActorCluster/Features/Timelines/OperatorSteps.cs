using ActorCluster.Core.Audit;
using ActorCluster.Core.Timelines;

namespace ActorCluster.Timelines;

/// <summary>Finds in the audit trail what operators have done to the steps of a timeline.</summary>
internal static class OperatorSteps
{
    /// <summary>Returns each step's latest actions, the oldest first.</summary>
    public static async Task<Dictionary<TimelineStep, List<TimelineStep>>> FindAsync(TimelineSource source, IEnumerable<TimelineStep> steps)
    {
        var changeable = steps.Where(step => step.Actions is not null).ToList();
        var found = await source.AskAsync<OperatorActions>(new OperatorActionsQuery(changeable.ConvertAll(step => step.Actions!)));
        Dictionary<TimelineStep, List<TimelineStep>> actions = [];
        foreach (var step in changeable)
        {
            var records = await step.ChooseAsync([.. found.Records.Where(step.Actions!.Matches)]);
            if (records.Count > TimelineStep.MaxEffects)
            {
                step.MarkIncomplete();
            }

            actions[step] = [.. records.TakeLast(TimelineStep.MaxEffects).Select(record => new TimelineStep(ItemOf(record, source)))];
        }

        return actions;
    }

    /// <summary>Only a caller who may search the trail learns who has acted.</summary>
    private static TimelineItem ItemOf(AuditRecord record, TimelineSource source)
    {
        var (caller, change) = (record.Caller, record.Change);
        var user = caller.Name == "" ? caller.User : $"{caller.Name} ({caller.User})";
        return new(ItemKind.Operator, GroupStep.IsDiscard(change) ? "discard" : change.Action[(change.Subject.Length + 1)..])
        {
            At = TimelineStep.TimeOf(record.Id.AtUnixMs),
            Note = Excerpts.Join(
                change.Subject == "workflow" ? change.Details : null,
                source.IsRestricted || user == AuditCaller.Anonymous ? null : $"by {user}",
                record.Count > 1 ? $"{record.Count} times" : null),
            Reason = change.OperatorReason == "" ? null : change.OperatorReason,
        };
    }
}
