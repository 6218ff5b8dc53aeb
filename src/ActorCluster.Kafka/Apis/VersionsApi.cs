using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>Tells a client which APIs it can use.</summary>
internal sealed class VersionsApi(NodeView view)
{
    public Task<ApiVersionsResponse> ListAsync(Session session, ApiVersionsRequest request)
    {
        session.Seen.NoteBarrier(view.Machine.Applied.Index.Value);
        return Task.FromResult(ApiTable.Versions);
    }
}
