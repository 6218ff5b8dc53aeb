using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>The versions of an API that a node serves, and the first with Kafka's flexible encoding.</summary>
internal sealed record ApiVersions(short Key, short Min, short Max, short Flexible = short.MaxValue)
{
    public bool Has(RequestHeader request) => request.Key == Key && request.Version >= Min && request.Version <= Max;
}

internal sealed record Api(ApiVersions Range, Type Request, Func<Session, object, Task<object>> HandleAsync, bool NeedsLogin = true);

/// <summary>The APIs that a node serves. Older clients detect features by the lowest versions, so those must stay low.</summary>
internal static class ApiTable
{
    public const short ApiVersionsKey = 18;

    private static readonly Dictionary<short, Api> ByKey = new Api[]
    {
        Of<FetchRequest, FetchResponse>(new(1, 4, 12, Flexible: 12), FetchApi.FetchAsync),
        Of<ListOffsetsRequest, ListOffsetsResponse>(new(2, 1, 7, Flexible: 6), FetchApi.ListOffsetsAsync),
        Of<MetadataRequest, MetadataResponse>(new(3, 0, 12, Flexible: 9), MetadataApi.DescribeAsync),
        Of<OffsetCommitRequest, OffsetCommitResponse>(new(8, 2, 8, Flexible: 8), OffsetsApi.CommitAsync),
        Of<OffsetFetchRequest, OffsetFetchResponse>(new(9, 1, 8, Flexible: 6), OffsetsApi.FetchAsync),
        Of<FindCoordinatorRequest, FindCoordinatorResponse>(new(10, 0, 4, Flexible: 3), ClusterApi.FindCoordinatorAsync),
        Of<JoinGroupRequest, JoinGroupResponse>(
            new(11, 0, 9, Flexible: 6), MembersApi.JoinAsync, (join, error) => JoinGroupResponse.Of(error, join.Member)),
        Of<HeartbeatRequest, HeartbeatResponse>(new(12, 0, 4, Flexible: 4), MembersApi.HeartbeatAsync, (_, error) => new(error)),
        Of<LeaveGroupRequest, LeaveGroupResponse>(new(13, 0, 5, Flexible: 4), MembersApi.LeaveAsync, (_, error) => new(error, [])),
        Of<SyncGroupRequest, SyncGroupResponse>(new(14, 0, 5, Flexible: 4), MembersApi.SyncAsync, (_, error) => new(error)),
        Of<DescribeGroupsRequest, DescribeGroupsResponse>(new(15, 0, 5, Flexible: 5), GroupsApi.DescribeAsync),
        Of<ListGroupsRequest, ListGroupsResponse>(new(16, 0, 5, Flexible: 3), GroupsApi.ListAsync),
        Open(Of<SaslHandshakeRequest, SaslHandshakeResponse>(new(17, 0, 1), LoginApi.ShakeHandsAsync)),
        Open(Of<ApiVersionsRequest, ApiVersionsResponse>(new(ApiVersionsKey, 0, 4, Flexible: 3), ListVersionsAsync)),
        Of<CreateTopicsRequest, CreateTopicsResponse>(new(19, 0, 7, Flexible: 5), TopicsApi.CreateAsync),
        Of<DeleteTopicsRequest, DeleteTopicsResponse>(new(20, 0, 6, Flexible: 4), TopicsApi.DeleteAsync),
        Of<DeleteRecordsRequest, DeleteRecordsResponse>(new(21, 0, 2, Flexible: 2), TopicsApi.DeleteRecordsAsync),
        Of<InitProducerIdRequest, InitProducerIdResponse>(new(22, 0, 4, Flexible: 2), ProduceApi.InitAsync, (_, error) => new(error)),
        Of<AddPartitionsToTxnRequest, TxnPartitionsResponse>(new(24, 0, 3, Flexible: 3), TransactionsApi.AddPartitionsAsync),
        Of<AddOffsetsToTxnRequest, TxnResponse>(new(25, 0, 3, Flexible: 3), TransactionsApi.AddOffsetsAsync, (_, error) => new(error)),
        Of<EndTxnRequest, TxnResponse>(new(26, 0, 3, Flexible: 3), TransactionsApi.EndAsync),
        Of<TxnOffsetCommitRequest, TxnPartitionsResponse>(new(28, 0, 3, Flexible: 3), TransactionsApi.CommitOffsetsAsync),
        Of<DescribeConfigsRequest, DescribeConfigsResponse>(new(32, 0, 4, Flexible: 4), ConfigsApi.DescribeAsync),
        Of<AlterConfigsRequest<Config>, AlterConfigsResponse>(new(33, 0, 2, Flexible: 2), ConfigsApi.ReplaceAsync),
        Of<DescribeLogDirsRequest, DescribeLogDirsResponse>(new(35, 0, 3, Flexible: 2), ClusterApi.DescribeLogDirsAsync),
        Open(Of<SaslAuthenticateRequest, SaslAuthenticateResponse>(new(36, 0, 2, Flexible: 2), LoginApi.AuthenticateAsync)),
        Of<CreatePartitionsRequest, CreatePartitionsResponse>(new(37, 0, 3, Flexible: 2), TopicsApi.GrowAsync),
        Of<DeleteGroupsRequest, DeleteGroupsResponse>(new(42, 0, 2, Flexible: 2), GroupsApi.DeleteAsync),
        Of<AlterConfigsRequest<ConfigChange>, AlterConfigsResponse>(new(44, 0, 1, Flexible: 1), ConfigsApi.ChangeAsync),
        Of<OffsetDeleteRequest, OffsetDeleteResponse>(new(47, 0, 0), OffsetsApi.DeleteAsync, (_, error) => new(error, 0, [])),
        Of<DescribeClusterRequest, DescribeClusterResponse>(new(60, 0, 1, Flexible: 0), ClusterApi.DescribeAsync),
        Of<DescribeTransactionsRequest, DescribeTransactionsResponse>(new(65, 0, 0, Flexible: 0), TransactionsApi.DescribeAsync),
        Of<ListTransactionsRequest, ListTransactionsResponse>(new(66, 0, 0, Flexible: 0), TransactionsApi.ListAsync),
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

    private static Task<ApiVersionsResponse> ListVersionsAsync(Session session, ApiVersionsRequest request)
    {
        session.Seen.NoteBarrier(session.Cluster.Replica.View.Machine.Applied.Index.Value);
        return Task.FromResult(Versions);
    }

    private static Api Open(Api api) => api with { NeedsLogin = false };

    /// <summary>Without <paramref name="refuse"/>, a failure closes the connection, and the client asks another node.</summary>
    private static Api Of<TRequest, TResponse>(
        ApiVersions range, Func<Session, TRequest, Task<TResponse>> handle, Func<TRequest, KafkaError, TResponse>? refuse = null)
        where TResponse : notnull => new(range, typeof(TRequest), async (session, request) =>
        {
            try
            {
                return await handle(session, (TRequest)request);
            }
            catch (KafkaException refusal) when (refuse is not null)
            {
                return refuse((TRequest)request, refusal.GroupError);
            }
        });
}
