using System.Globalization;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Groups;

/// <summary>
/// Finds an event at which a group keeps failing: one that has failed three times, or has used up its attempts. A dead letter that a
/// handler has asked for does not count. It reads dead letters on the applying thread, so it suits only a test's node.
/// </summary>
internal sealed record FailingHandlerQuery(string Topic, string Group) : RuleQuery
{
    /// <summary>One or two failures are ordinary.</summary>
    private const int ReportedFailures = 3;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var events = context.Get<EventStore>();
        if (events.Find(Topic)?.Groups.GetValueOrDefault(Group) is not { } group)
        {
            return (new FailingHandler(null), null);
        }

        var retried = group.Backlog.InOrder().Where(open => open is { Failures: >= ReportedFailures, IsBlocking: false })
            .Select(open => open.AsFailing());
        var dead = group.DeadLetters.Select(each => FailureOf(each.Key, events.TopicOf(each.Value.Topic).Log.Find(each.Value.Offset)))
            .Where(each => group.Options.MaxAttempts > 0 && each?.Failures >= group.Options.MaxAttempts);
        return (new FailingHandler(retried.Concat(dead).FirstOrDefault()), null);
    }

    private static FailingEvent? FailureOf(long offset, Event? copy) =>
        int.TryParse(copy?.Headers.GetValueOrDefault(DeadLetterEvents.AttemptsHeader), CultureInfo.InvariantCulture, out var attempts)
            ? new(offset, attempts, copy!.Headers.GetValueOrDefault(DeadLetterEvents.ReasonHeader, ""), RetryAt: null)
            : null;
}

internal sealed record FailingHandler(FailingEvent? Event) : QueryResult;
