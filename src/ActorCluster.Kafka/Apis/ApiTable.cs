using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;
using ActorCluster.Routing;

namespace ActorCluster.Kafka.Apis;

/// <summary>The versions of an API that a node serves, and the first with Kafka's flexible encoding.</summary>
internal sealed record ApiVersions(short Key, short Min, short Max, short Flexible = short.MaxValue)
{
    public bool Has(RequestHeader request) => request.Key == Key && request.Version >= Min && request.Version <= Max;
}

/// <summary>The classes that answer requests in one space.</summary>
internal sealed record Handlers(
    VersionsApi Versions,
    ClusterApi Cluster,
    MetadataApi Metadata,
    TopicsApi Topics,
    ConfigsApi Configs,
    FetchApi Fetch,
    OffsetsApi Offsets,
    MembersApi Members,
    GroupsApi Groups,
    TransactionsApi Transactions);

internal sealed record Api(
    ApiVersions Range, Audited Audit, Type Request, Func<Handlers, Session, object, Task<object>> HandleAsync, bool NeedsLogin = true);

/// <summary>The APIs that a node serves. Older clients detect features by the lowest versions, so those must stay low.</summary>
internal static class ApiTable
{
    public const short ApiVersionsKey = 18;

    private static readonly Dictionary<short, Api> ByKey = new Api[]
    {
        Of<FetchRequest, FetchResponse>(new(1, 4, 12, Flexible: 12), Audited.No, api => api.Fetch.FetchAsync),
        Of<ListOffsetsRequest, ListOffsetsResponse>(new(2, 1, 7, Flexible: 6), Audited.No, api => api.Fetch.ListOffsetsAsync),
        Of<MetadataRequest, MetadataResponse>(new(3, 0, 12, Flexible: 9), Audited.No, api => api.Metadata.DescribeAsync),
        Of<OffsetCommitRequest, OffsetCommitResponse>(new(8, 2, 8, Flexible: 8), Audited.ByOperations, api => api.Offsets.CommitAsync),
        Of<OffsetFetchRequest, OffsetFetchResponse>(new(9, 1, 8, Flexible: 6), Audited.No, api => api.Offsets.FetchAsync),
        Of<FindCoordinatorRequest, FindCoordinatorResponse>(
            new(10, 0, 4, Flexible: 3), Audited.No, api => api.Cluster.FindCoordinatorAsync),
        Of<JoinGroupRequest, JoinGroupResponse>(
            new(11, 0, 9, Flexible: 6), Audited.No, api => api.Members.JoinAsync,
            (join, error) => JoinGroupResponse.Of(error, join.Member)),
        Of<HeartbeatRequest, HeartbeatResponse>(
            new(12, 0, 4, Flexible: 4), Audited.No, api => api.Members.HeartbeatAsync, (_, error) => new(error)),
        Of<LeaveGroupRequest, LeaveGroupResponse>(
            new(13, 0, 5, Flexible: 4), Audited.No, api => api.Members.LeaveAsync, (_, error) => new(error, [])),
        Of<SyncGroupRequest, SyncGroupResponse>(
            new(14, 0, 5, Flexible: 4), Audited.No, api => api.Members.SyncAsync, (_, error) => new(error)),
        Of<DescribeGroupsRequest, DescribeGroupsResponse>(new(15, 0, 5, Flexible: 5), Audited.No, api => api.Groups.DescribeAsync),
        Of<ListGroupsRequest, ListGroupsResponse>(new(16, 0, 5, Flexible: 3), Audited.No, api => api.Groups.ListAsync),
        Open(Of<SaslHandshakeRequest, SaslHandshakeResponse>(new(17, 0, 1), Audited.No, _ => LoginApi.ShakeHandsAsync)),
        Open(Of<ApiVersionsRequest, ApiVersionsResponse>(
            new(ApiVersionsKey, 0, 4, Flexible: 3), Audited.No, api => api.Versions.ListAsync)),
        Of<CreateTopicsRequest, CreateTopicsResponse>(
            new(19, 0, 7, Flexible: 5), Audited.As("topic.create"), api => api.Topics.CreateAsync),
        Of<DeleteTopicsRequest, DeleteTopicsResponse>(
            new(20, 0, 6, Flexible: 4), Audited.As("topic.delete"), api => api.Topics.DeleteAsync),
        Of<DeleteRecordsRequest, DeleteRecordsResponse>(
            new(21, 0, 2, Flexible: 2), Audited.As("topic.delete-records"), api => api.Topics.DeleteRecordsAsync),
        Of<InitProducerIdRequest, InitProducerIdResponse>(
            new(22, 0, 4, Flexible: 2), Audited.No, api => api.Transactions.InitProducerAsync, (_, error) => new(error)),
        Of<AddPartitionsToTxnRequest, TxnPartitionsResponse>(
            new(24, 0, 3, Flexible: 3), Audited.No, api => api.Transactions.AddPartitionsAsync),
        Of<AddOffsetsToTxnRequest, TxnResponse>(
            new(25, 0, 3, Flexible: 3), Audited.No, api => api.Transactions.AddOffsetsAsync, (_, error) => new(error)),
        Of<EndTxnRequest, TxnResponse>(new(26, 0, 3, Flexible: 3), Audited.No, api => api.Transactions.EndAsync),
        Of<TxnOffsetCommitRequest, TxnPartitionsResponse>(
            new(28, 0, 3, Flexible: 3), Audited.No, api => api.Transactions.CommitOffsetsAsync),
        Of<DescribeConfigsRequest, DescribeConfigsResponse>(new(32, 0, 4, Flexible: 4), Audited.No, api => api.Configs.DescribeAsync),
        Of<AlterConfigsRequest<Config>, AlterConfigsResponse>(
            new(33, 0, 2, Flexible: 2), Audited.As("topic.configure"), api => api.Configs.ReplaceAsync),
        Of<DescribeLogDirsRequest, DescribeLogDirsResponse>(
            new(35, 0, 3, Flexible: 2), Audited.No, api => api.Cluster.DescribeLogDirsAsync),
        Open(Of<SaslAuthenticateRequest, SaslAuthenticateResponse>(
            new(36, 0, 2, Flexible: 2), Audited.No, _ => LoginApi.AuthenticateAsync)),
        Of<CreatePartitionsRequest, CreatePartitionsResponse>(
            new(37, 0, 3, Flexible: 2), Audited.As("topic.add-partitions"), api => api.Topics.GrowAsync),
        Of<DeleteGroupsRequest, DeleteGroupsResponse>(
            new(42, 0, 2, Flexible: 2), Audited.As("group.delete"), api => api.Groups.DeleteAsync),
        Of<AlterConfigsRequest<ConfigChange>, AlterConfigsResponse>(
            new(44, 0, 1, Flexible: 1), Audited.As("topic.configure"), api => api.Configs.ChangeAsync),
        Of<OffsetDeleteRequest, OffsetDeleteResponse>(
            new(47, 0, 0), Audited.As("group.delete-offsets"), api => api.Offsets.DeleteAsync, (_, error) => new(error, 0, [])),
        Of<DescribeClusterRequest, DescribeClusterResponse>(new(60, 0, 1, Flexible: 0), Audited.No, api => api.Cluster.DescribeAsync),
        Of<DescribeTransactionsRequest, DescribeTransactionsResponse>(
            new(65, 0, 0, Flexible: 0), Audited.No, api => api.Transactions.DescribeAsync),
        Of<ListTransactionsRequest, ListTransactionsResponse>(new(66, 0, 0, Flexible: 0), Audited.No, api => api.Transactions.ListAsync),
    }.ToDictionary(api => api.Range.Key);

    /// <summary>Versions before 3 get an error, but librdkafka compresses only for brokers that list them.</summary>
    public static ApiVersions Produce { get; } = new(Key: 0, Min: 0, Max: 9, Flexible: 9);

    public static ApiVersionsResponse Versions => new(
        KafkaError.None,
        [.. ByKey.Values.Select(api => api.Range).Prepend(Produce).Select(range => new ApiRange(range.Key, range.Min, range.Max))]);

    /// <summary>False for a version that is not served.</summary>
    public static bool IsFlexible(RequestHeader request) =>
        request.Version >= (Produce.Has(request) ? Produce : Find(request)?.Range)?.Flexible;

    /// <summary>Null for a produce request, which its connection serves.</summary>
    public static Api? Find(RequestHeader request) => ByKey.TryGetValue(request.Key, out var api) && api.Range.Has(request) ? api : null;

    private static Api Open(Api api) => api with { NeedsLogin = false };

    /// <summary>Without <paramref name="refuse"/>, a failure closes the connection, and the client asks another node.</summary>
    private static Api Of<TRequest, TResponse>(
        ApiVersions range,
        Audited audit,
        Func<Handlers, Func<Session, TRequest, Task<TResponse>>> handlerIn,
        Func<TRequest, KafkaError, TResponse>? refuse = null)
        where TResponse : notnull => new(range, audit, typeof(TRequest), async (handlers, session, request) =>
        {
            try
            {
                return await handlerIn(handlers)(session, (TRequest)request);
            }
            catch (KafkaException refusal) when (refuse is not null)
            {
                return refuse((TRequest)request, refusal.GroupError);
            }
        });
}
