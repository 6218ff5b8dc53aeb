using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>Lists, describes and deletes groups.</summary>
internal sealed class GroupsApi(KafkaLog log, BrokerDirectory directory)
{
    private const string Type = "classic";

    /// <summary>Clients ask every broker and join the lists, so only the controller names the groups.</summary>
    public async Task<ListGroupsResponse> ListAsync(Session session, ListGroupsRequest request)
    {
        var groups = await log.ReadAsync(new KafkaGroupsQuery(log.NowUnixMs), session.Closed);
        var listed = groups.Where(each => session.MayReadAllTopics() || session.MayManage(each.Group))
            .Select(each => new ListedGroup(each.Group, each.ProtocolType, $"{each.State}", Type))
            .Where(each => Passes(request.States, each.State) && Passes(request.Types, each.Type));
        return new(KafkaError.None, await directory.IsControllerAsync() ? [.. listed] : []);

        static bool Passes(string[] filter, string value) => filter is [] || filter.Contains(value, StringComparer.OrdinalIgnoreCase);
    }

    public async Task<DescribeGroupsResponse> DescribeAsync(Session session, DescribeGroupsRequest request) =>
        new(await request.Names.Distinct().SelectAsync(async name =>
        {
            var view = await log.ReadAsync(new KafkaGroupQuery(name), session.Closed);
            var group = view.Group.Advance(Math.Max(view.NowUnixMs, log.NowUnixMs));
            var mayReadItsTopics = group.Members.Values
                .All(each => ConsumerSubscription.IsPermitted(each, group.ProtocolType, session.MayRead));
            if (!session.MayReadAllTopics() && !session.MayManage(name) && !mayReadItsTopics)
            {
                return new DescribedGroup(KafkaError.GroupAuthorizationFailed, name, "", "", "", []);
            }

            var members = group.Members.Values.Select(each =>
                new DescribedMember(each.Id, each.Instance, each.ClientId, each.Host, each.MetadataFor(group.Protocol), each.Assignment));
            return new(KafkaError.None, name, $"{group.State}", group.ProtocolType, group.Protocol, [.. members]);
        }));

    public async Task<DeleteGroupsResponse> DeleteAsync(Session session, DeleteGroupsRequest request) =>
        new(await request.Names.SelectAsync(async name => new NameError(
            name,
            await MayDeleteAsync(session, name)
                ? (await log.ExecuteAsync<GroupOutcome>(new DeleteKafkaGroup(name), session.Closed)).Error
                : KafkaError.GroupAuthorizationFailed)));

    /// <summary>The group's offsets go with it, and a topic may be keeping its records only for them.</summary>
    private async Task<bool> MayDeleteAsync(Session session, string group)
    {
        if (!session.MayManage(group))
        {
            return false;
        }

        var offsets = await log.ReadAsync(new CommitsQuery(group), session.Closed);
        return offsets.Commits.All(each => session.MayManage(each.Topic) || session.MayConsume(each.Topic, group));
    }
}
