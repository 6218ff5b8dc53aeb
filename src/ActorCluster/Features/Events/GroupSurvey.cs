using ActorCluster.Core.Events.Groups;

namespace ActorCluster.Events;

/// <summary>Reads the progress of the consumer groups of all topics, including Kafka's groups, from this node's state.</summary>
internal sealed class GroupSurvey(GroupCalls calls, NodeView view, KafkaUpkeep kafka)
{
    /// <summary>Entries are applied between two queries.</summary>
    private const int GroupsPerQuery = 500;

    public async Task<List<GroupProgress>> ReadAsync(Viewer viewer, CancellationToken cancellation)
    {
        List<GroupProgress> groups = [];
        foreach (var some in EventMonitoring.GroupsShownTo(viewer, view).Chunk(GroupsPerQuery))
        {
            var found = await calls.AskAsync<GroupProgressList>(new GroupProgressQuery(some), Consistency.Local, cancellation);
            groups.AddRange(found.Groups);
        }

        groups.AddRange(
            from each in kafka.Lags
            where viewer.MayRead($"+topics/{each.Topic}")
            select new GroupProgress(each.Topic, each.Group, each.Records) { IsKafka = true });
        return groups;
    }
}
