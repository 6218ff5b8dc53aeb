using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Grpc;
using ActorCluster.Http;

namespace ActorCluster.Workflows.Protocol;

/// <summary>The header with a worker's limits, such as <c>{"activities": {"Pay": {"perSecond": 5}}}</c>.</summary>
internal sealed record DeclaredLimits(Dictionary<string, JsonElement>? Activities = null, Dictionary<string, JsonElement>? Workflows = null)
{
    /// <exception cref="GrpcException">The header is invalid.</exception>
    public static List<ChangeLimit> Parse(string header)
    {
        try
        {
            var declared = TypedBodies.Read<DeclaredLimits>(JsonElement.Parse(header));
            return [.. ChangesOf(WorkKind.Activity, declared.Activities), .. ChangesOf(WorkKind.Turn, declared.Workflows)];
        }
        catch (Exception wrong) when (wrong is JsonException or BadRequestException)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"the header {WorkerProtocol.LimitsHeader}: {wrong.Message}");
        }
    }

    private static IEnumerable<ChangeLimit> ChangesOf(WorkKind kind, Dictionary<string, JsonElement>? limits) =>
        (limits ?? []).Select(each => new ChangeLimit(kind, each.Key, LimitChange.Declare, TypedBodies.Read<LimitSettings>(each.Value)));
}
