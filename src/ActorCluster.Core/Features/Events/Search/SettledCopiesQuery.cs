using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Search;

/// <summary>A redrive or a discard leaves the copy in the dead-letter topic. This finds the copies that their groups have let go.</summary>
/// <param name="Topic">The dead-letter topic.</param>
/// <param name="Copies">Some of its events.</param>
/// <param name="IncludesTopic">Chooses the topics of the originals. The result says nothing about the others.</param>
internal sealed record SettledCopiesQuery(string Topic, IReadOnlyList<Event> Copies, Func<string, bool> IncludesTopic) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        Dictionary<long, bool> settled = [];
        foreach (var copy in Copies)
        {
            if (DeadLetterEvents.OriginOf(copy) is not var (source, name, offset) || !IncludesTopic(source))
            {
                continue;
            }

            var topic = context.Get<EventStore>().TopicOf(source);
            var group = topic.Groups.GetValueOrDefault(name);
            if (group?.DeadLetterTopic == Topic && group.DeadLetters.GetValueOrDefault(offset)?.Offset != copy.Offset.Value)
            {
                settled[copy.Offset.Value] = offset >= topic.Log.First;
            }
        }

        return (new SettledCopies(settled), null);
    }
}

/// <param name="HasOriginal">By the offset of each such copy, whether retention has kept its original.</param>
internal sealed record SettledCopies(IReadOnlyDictionary<long, bool> HasOriginal) : QueryResult;
