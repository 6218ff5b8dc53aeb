using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>A group's committed offsets.</summary>
internal sealed class OffsetsApi(KafkaLog log)
{
    public async Task<OffsetCommitResponse> CommitAsync(Session session, OffsetCommitRequest request)
    {
        var commits = request.Topics.Map(
            (topic, each) => new PartitionCommit(topic, each.Index, each.Offset, each.Metadata, each.LeaderEpoch));
        return new(await ChangeAsync(session, request.Group, commits, each => each.Partition, all => StoreAsync(session, request, all)));
    }

    public async Task<OffsetDeleteResponse> DeleteAsync(Session session, OffsetDeleteRequest request)
    {
        MembersApi.RequireName(request.Group);
        var partitions = request.Topics.Map((topic, index) => new PartitionName(topic, index));
        return new(KafkaError.None, 0, await ChangeAsync(session, request.Group, partitions, each => each.Partition, async all =>
        {
            var outcome = await log.ExecuteAsync<GroupOutcome>(new DeleteOffsets(request.Group, all), session.Closed);
            return outcome.Parts ?? throw new KafkaException(outcome.Error, $"group '{request.Group}' is missing or in use");
        }));
    }

    public async Task<OffsetFetchResponse> FetchAsync(Session session, OffsetFetchRequest request)
    {
        var wanted = session.Request.Version >= 8 ? request.Groups : [new(request.Group, request.Topics)];
        var groups = await wanted.DistinctBy(each => each.Group)
            .SelectAsync(each => FetchGroupAsync(session, each, request.RequiresStable));
        return new(groups.FirstOrDefault()?.Topics ?? [], KafkaError.None, groups);
    }

    /// <summary>Changes the partitions that the user may consume in the group, and refuses the others.</summary>
    public static async Task<OfTopic<PartitionError>[]> ChangeAsync<T>(
        Session session, string group, OfTopic<T>[] topics, Func<T, int> indexOf, Func<T[], Task<IReadOnlyList<KafkaError>>> change)
    {
        T[] allowed = [.. topics.Where(topic => session.MayConsume(topic.Name, group)).SelectMany(topic => topic.Partitions)];
        var errors = new Queue<KafkaError>(allowed.Length == 0 ? [] : await change(allowed));
        return topics.Map((topic, each) =>
            new PartitionError(indexOf(each), session.MayConsume(topic, group) ? errors.Dequeue() : KafkaError.GroupAuthorizationFailed));
    }

    private async Task<GroupCommits> FetchGroupAsync(Session session, WantedCommits request, bool requiresStable)
    {
        var (all, unstable) = await log.ReadAsync(new CommitsQuery(request.Group), session.Closed);
        var byPlace = all.ToDictionary(each => new PartitionName(each.Topic, each.Partition));
        var wanted = request.Topics?.Map((topic, index) => new PartitionName(topic, index)).Flat()
            ?? byPlace.Keys.Concat(requiresStable ? unstable : []).Where(each => session.MayRead(each.Topic));
        return new(request.Group, wanted.ByTopic().Map(Find));

        CommittedOffset Find(string topic, int index) =>
            !session.MayRead(topic) ? new(index, -1, -1, "", KafkaError.TopicAuthorizationFailed)
            : requiresStable && unstable.Contains(new(topic, index)) ? new(index, -1, -1, "", KafkaError.UnstableOffsetCommit)
            : byPlace.TryGetValue(new(topic, index), out var found)
                ? new(index, found.Offset, found.LeaderEpoch, found.Metadata, KafkaError.None)
            : new(index, -1, -1, "", KafkaError.None);
    }

    private async Task<IReadOnlyList<KafkaError>> StoreAsync(Session session, OffsetCommitRequest request, PartitionCommit[] commits)
    {
        try
        {
            MembersApi.RequireName(request.Group);

            // A client that has given up this connection may have committed later offsets elsewhere.
            var view = await log.ReadAsync(new KafkaGroupQuery(request.Group), Consistency.Local, CancellationToken.None);
            var seen = session.Closed.IsCancellationRequested ? 0 : view.Index;
            var sender = new MemberName(request.Member, request.Instance, request.Generation);
            var commit = commits.Any(each => each.LeaderEpoch >= 0)
                ? new CommitWithEpochs(request.Group, sender, seen, commits)
                : new CommitOffsets(request.Group, sender, seen, commits);
            var outcome = await log.ExecuteAsync<GroupOutcome>(commit, CancellationToken.None);
            return outcome.Parts ?? Array.ConvertAll(commits, _ => outcome.Error);
        }
        catch (KafkaException refusal)
        {
            return Array.ConvertAll(commits, _ => refusal.GroupError);
        }
    }
}
