using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

internal sealed record Api(ApiRange Range, Type Request, Func<Session, object, Task<object>> HandleAsync, bool NeedsLogin = true);

/// <summary>The APIs that a node serves. Older clients detect features by the lowest versions, so those must stay low.</summary>
internal static class ApiTable
{
    public const short ApiVersionsKey = 18;

    private static readonly Dictionary<short, Api> ByKey = new Api[]
    {
        Of<FetchRequest, FetchResponse>(1, 4, 11, FetchApi.FetchAsync),
        Of<ListOffsetsRequest, ListOffsetsResponse>(2, 1, 5, FetchApi.ListOffsetsAsync),
        Of<MetadataRequest, MetadataResponse>(3, 0, 8, MetadataApi.DescribeAsync),
        Of<OffsetCommitRequest, OffsetCommitResponse>(8, 2, 7, OffsetsApi.CommitAsync),
        Of<OffsetFetchRequest, OffsetFetchResponse>(9, 1, 5, OffsetsApi.FetchAsync),
        Of<FindCoordinatorRequest, FindCoordinatorResponse>(10, 0, 2, MetadataApi.FindCoordinatorAsync),
        Of<JoinGroupRequest, JoinGroupResponse>(11, 0, 5, MembersApi.JoinAsync, (join, no) => JoinGroupResponse.Of(no, join.Member)),
        Of<HeartbeatRequest, HeartbeatResponse>(12, 0, 3, MembersApi.HeartbeatAsync, (_, error) => new(error)),
        Of<LeaveGroupRequest, LeaveGroupResponse>(13, 0, 3, MembersApi.LeaveAsync, (_, error) => new(error, [])),
        Of<SyncGroupRequest, SyncGroupResponse>(14, 0, 3, MembersApi.SyncAsync, (_, error) => new(error)),
        Of<NamesRequest, DescribeGroupsResponse>(15, 0, 4, GroupsApi.DescribeAsync),
        Of<EmptyRequest, ListGroupsResponse>(16, 0, 2, GroupsApi.ListAsync),
        Of<SaslHandshakeRequest, SaslHandshakeResponse>(17, 0, 1, LoginApi.ShakeHandsAsync) with { NeedsLogin = false },
        Of<EmptyRequest, ApiVersionsResponse>(ApiVersionsKey, 0, 4, (_, _) => Task.FromResult(Versions)) with { NeedsLogin = false },
        Of<CreateTopicsRequest, CreateTopicsResponse>(19, 0, 4, TopicsApi.CreateAsync),
        Of<NamesRequest, DeleteTopicsResponse>(20, 0, 3, TopicsApi.DeleteAsync),
        Of<DeleteRecordsRequest, DeleteRecordsResponse>(21, 0, 1, TopicsApi.DeleteRecordsAsync),
        Of<InitProducerIdRequest, InitProducerIdResponse>(22, 0, 1, ProduceApi.InitAsync, (_, error) => new(error)),
        Of<DescribeConfigsRequest, DescribeConfigsResponse>(32, 0, 2, ConfigsApi.DescribeAsync),
        Of<AlterConfigsRequest<Config>, AlterConfigsResponse>(33, 0, 1, ConfigsApi.ReplaceAsync),
        Of<SaslAuthenticateRequest, SaslAuthenticateResponse>(36, 0, 1, LoginApi.AuthenticateAsync) with { NeedsLogin = false },
        Of<CreatePartitionsRequest, CreatePartitionsResponse>(37, 0, 1, TopicsApi.GrowAsync),
        Of<NamesRequest, DeleteGroupsResponse>(42, 0, 1, GroupsApi.DeleteAsync),
        Of<AlterConfigsRequest<ConfigChange>, AlterConfigsResponse>(44, 0, 0, ConfigsApi.ChangeAsync),
    }.ToDictionary(api => api.Range.Key);

    /// <summary>Versions before 3 get an error, but librdkafka compresses only for brokers that list them.</summary>
    public static ApiRange Produce { get; } = new(Key: 0, Min: 0, Max: 8);

    public static ApiVersionsResponse Versions => new(KafkaError.None, [Produce, .. ByKey.Values.Select(api => api.Range)]);

    public static bool Has(this ApiRange range, RequestHeader request) =>
        request.Key == range.Key && request.Version >= range.Min && request.Version <= range.Max;

    /// <summary>Null for a produce request, which its connection serves.</summary>
    public static Api? Find(RequestHeader request) => ByKey.TryGetValue(request.Key, out var api) && api.Range.Has(request) ? api : null;

    /// <summary>Without <paramref name="refuse"/>, a failure closes the connection, and the client asks another node.</summary>
    private static Api Of<TRequest, TResponse>(
        short key, short min, short max, Func<Session, TRequest, Task<TResponse>> handle,
        Func<TRequest, KafkaError, TResponse>? refuse = null)
        where TResponse : notnull => new(new(key, min, max), typeof(TRequest), async (session, request) =>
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
