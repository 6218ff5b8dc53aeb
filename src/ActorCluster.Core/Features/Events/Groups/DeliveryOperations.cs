using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Groups;

/// <summary>
/// Rejects its whole command unless a member still holds an event in one delivery. A command that also has the
/// <see cref="Acknowledgement"/> is therefore applied at most once for the event, whichever member sends it and however often.
/// <code>
/// a gets offset 1, and its time runs out; b gets offset 1
/// commit by b → applied, and offset 1 is done
/// commit by a → conflict
/// commit by b → conflict
/// </code>
/// </summary>
internal sealed record RequireDelivery(string Topic, string Group, string Member, long Generation, long Offset, int Delivery)
    : RuleOperation
{
    /// <summary>Begins the message of this conflict.</summary>
    public const string Ended = "the delivery has ended";

    public SettleEvents Acknowledgement => new(Topic, Group, Member, Generation, Settlement.Acknowledge, [Offset]);

    public override Rejection? Check(RuleContext context) => Check(context.Get<EventStore>());

    public Rejection? Check(EventStore events)
    {
        var open = events.TopicOf(Topic).Groups.GetValueOrDefault(Group)?.Backlog.Find(Offset);
        if (open?.Holder is { } holder && holder.Name == Member && holder.Generation == Generation && open.Deliveries == Delivery)
        {
            return null;
        }

        var state = open is null ? "is not pending any more" : "was taken back";
        var message = $"{Ended}: offset {Offset} of topic '{Topic}' {state} in group '{Group}'; nothing was changed";
        return new(RejectionReason.Conflict, message) { IsDeliveryEnded = true };
    }

    public override OperationResult Apply(RuleContext context) => new TopicChanged();
}

/// <summary>Records which events a member's code wants. See <see cref="MemberInterests"/>.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Group">The group.</param>
/// <param name="Member">It need not have joined yet.</param>
/// <param name="Filter">The filter in its code. Empty: it wants all events. Null: it leaves the choice to the group.</param>
/// <param name="HandledTypes">The types of event for which its code has a method.</param>
internal sealed record DeclareInterest(string Topic, string Group, string Member, GroupFilter? Filter, string[] HandledTypes)
    : GroupChange(Topic, Group)
{
    /// <summary>Whether a missing group begins at the first event. Otherwise it must exist.</summary>
    public bool MayCreate { get; init; }

    /// <summary>The types that its code knows, and would only acknowledge.</summary>
    public string[] IgnoredTypes { get; init; } = [];

    internal override void ApplyTo(ConsumerGroup group, long nowUnixMs) => group.Declare(this, nowUnixMs);
}

/// <summary>Asks why a filter cannot match the newest events of a topic. The result holds null if it can.</summary>
internal sealed record FilterProblemQuery(string Topic, GroupFilter Filter) : RuleQuery
{
    private const int SampledEvents = 200;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        if (FilterRules.Check(Filter) is { } invalid)
        {
            return (null, invalid);
        }

        var log = context.Get<EventStore>().TopicOf(Topic).Log;
        var from = Math.Max(log.First, log.Last - SampledEvents + 1);
        return (log.Read(from, Sample), null);

        FilterProblem Sample(EventLog events) => new(new FilterRules(Filter).NameComparedWithNumbers(
            new(() => events.Slice(from, SampledEvents, EventStore.MaxDeliveryBytes))));
    }
}

internal sealed record FilterProblem(string? Message) : QueryResult;
