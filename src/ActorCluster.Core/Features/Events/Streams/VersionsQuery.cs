using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>Asks for the places of a few events in their streams. The place is 0 if an event is in no stream, or in a long one.</summary>
internal sealed record VersionsQuery(string Topic, IReadOnlyList<Event> Events) : RuleQuery
{
    /// <summary>The index is read on the applying thread.</summary>
    public const int MaxEvents = 8;

    private const int MaxVersion = 16;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var index = context.Get<EventStore>().TopicOf(Topic).Keys;
        return (new EventVersions([.. Events.Select(VersionOf)]), null);

        long VersionOf(Event each)
        {
            var last = each.Key.Length > 0 && index.Check() is null ? index.VersionOf(each.Key) : 0;
            var version = last <= MaxVersion ? last : 0;
            while (version > 0 && index.OffsetOf(each.Key, version) != each.Offset.Value)
            {
                version--;
            }

            return version;
        }
    }
}

internal sealed record EventVersions(long[] Versions) : QueryResult;
