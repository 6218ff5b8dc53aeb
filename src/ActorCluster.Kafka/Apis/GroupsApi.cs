using ActorCluster.Core.Kafka;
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
        if (!session.MayReadAllTopics())
        {
            return new(KafkaError.GroupAuthorizationFailed, []);
        }

        var groups = await log.ReadAsync(new KafkaGroupsQuery(log.NowUnixMs), session.Closed);
        var listed = groups.Select(each => new ListedGroup(each.Group, each.ProtocolType, $"{each.State}", Type))
            .Where(each => Passes(request.States, each.State) && Passes(request.Types, each.Type));
        return new(KafkaError.None, await directory.IsControllerAsync() ? [.. listed] : []);

        static bool Passes(string[] filter, string value) => filter is [] || filter.Contains(value, StringComparer.OrdinalIgnoreCase);
    }

    public async Task<DescribeGroupsResponse> DescribeAsync(Session session, DescribeGroupsRequest request) =>
        new(await request.Names.Distinct().InTurnAsync(async name =>
        {
            var view = await log.ReadAsync(new KafkaGroupQuery(name), session.Closed);
            var group = view.Group.Advance(Math.Max(view.NowUnixMs, log.NowUnixMs));
            var topics = group.Members.Values.Select(ConsumerSubscription.TopicsOf);
            if (!session.MayReadAllTopics() && topics.Any(some => some?.All(session.MayRead) != true))
            {
                return new DescribedGroup(KafkaError.GroupAuthorizationFailed, name, "", "", "", []);
            }

            var members = group.Members.Values.Select(each =>
                new DescribedMember(each.Id, each.Instance, each.ClientId, each.Host, each.MetadataFor(group.Protocol), each.Assignment));
            return new(KafkaError.None, name, $"{group.State}", group.ProtocolType, group.Protocol, [.. members]);
        }));

    public async Task<DeleteGroupsResponse> DeleteAsync(Session session, DeleteGroupsRequest request) =>
        new(await request.Names.InTurnAsync(async name => new NameError(
            name,
            session.IsRoot
                ? (await log.ExecuteAsync<GroupOutcome>(new DeleteKafkaGroup(name), session.Closed)).Error
                : KafkaError.GroupAuthorizationFailed)));
}
