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

    /// <summary>Only a caller who may search the trail learns who has acted. Null for any other, and without a login.</summary>
    public static string? UserOf(AuditRecord record, TimelineSource source) => record.Caller switch
    {
        _ when source.IsRestricted => null,
        { Name: "", User: AuditCaller.Anonymous } => null,
        { Name: "", User: var user } => user,
        var caller => $"{caller.Name} ({caller.User})",
    };

    private static TimelineItem ItemOf(AuditRecord record, TimelineSource source)
    {
        var change = record.Change;
        return new(ItemKind.Operator, GroupStep.IsDiscard(change) ? "discard" : change.Action[(change.Subject.Length + 1)..])
        {
            At = TimelineStep.TimeOf(record.Id.AtUnixMs),
            Note = Excerpts.Join(
                change.Subject == "workflow" ? change.Details : null,
                UserOf(record, source) is { } user ? $"by {user}" : null,
                record.Count > 1 ? $"{record.Count} times" : null),
            Reason = change.OperatorReason == "" ? null : change.OperatorReason,
        };
    }
}
