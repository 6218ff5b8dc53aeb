using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>Asks for the places of a few events in their streams. It is 0 outside a stream, and far from a stream's end.</summary>
internal sealed record VersionsQuery(string Topic, IReadOnlyList<Event> Events) : RuleQuery
{
    /// <summary>The index is read on the applying thread.</summary>
    public const int MaxEvents = 8;

    private const int MaxDistance = 16;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var index = context.Get<EventStore>().TopicOf(Topic).Keys;
        return (new EventVersions([.. Events.Select(VersionOf)]), null);

        long VersionOf(Event each)
        {
            var last = each.Key.Length > 0 && index.Check() is null ? index.VersionOf(each.Key) : 0;
            for (var version = last; version > Math.Max(0, last - MaxDistance); version--)
            {
                if (index.OffsetOf(each.Key, version) == each.Offset.Value)
                {
                    return version;
                }
            }

            return 0;
        }
    }
}

internal sealed record EventVersions(long[] Versions) : QueryResult;
