using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Timelines;

/// <summary>Lists the dead letters of a group that can be redriven, by their offsets.</summary>
internal sealed record DeadLettersQuery(string Topic, string Group, long After, int Limit) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        if ((Names.Check("topic", Topic) ?? Names.Check("group", Group)) is { } invalid)
        {
            return (null, invalid);
        }

        if (context.Get<EventStore>().TopicOf(Topic).Groups.GetValueOrDefault(Group) is not { } group)
        {
            return (null, new(RejectionReason.NotFound, $"topic '{Topic}' has no group '{Group}'"));
        }

        var letters = group.DeadLetters.Where(each => each.Key > After).Take(Limit).Select(each => OpenLetter.Of(group, each));
        return (new OpenLetters([.. letters], group.DeadLetters.Count), null);
    }
}

/// <summary>Finds each group's oldest dead letter of one key, however long the key's stream is.</summary>
internal sealed record KeyLettersQuery(string Topic, string Key) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var hash = GroupMembers.HashOf(Key);
        List<OpenLetter> letters =
        [
            .. from consumers in context.Get<EventStore>().TopicOf(Topic).Groups.Values
               from letter in consumers.DeadLetters.Where(each => each.Value.Key == hash).Take(1)
               select OpenLetter.Of(consumers, letter),
        ];
        return (new OpenLetters(letters, letters.Count), null);
    }
}

/// <param name="Offset">The event's offset in the group's topic.</param>
/// <param name="Copy">Its place in the dead-letter topic.</param>
/// <param name="HoldsKey">Whether the later events of its key wait for it.</param>
internal sealed record OpenLetter(long Offset, DeadLetter Copy, bool HoldsKey)
{
    public static OpenLetter Of(ConsumerGroup group, KeyValuePair<long, DeadLetter> letter) =>
        new(letter.Key, letter.Value, group.Backlog.Find(letter.Key) is { IsBlocking: true });
}

/// <param name="Letters">Those that were asked for.</param>
/// <param name="Count">The number of all.</param>
internal sealed record OpenLetters(IReadOnlyList<OpenLetter> Letters, int Count) : QueryResult;
