using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Routing;
using Grpc.Core;
using Grpc.Health.V1;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace ActorCluster.Health;

/// <summary>gRPC's health checks, for the server as a whole: it serves while it knows a leader.</summary>
internal sealed class HealthService(ReplicaGroup group, Task whenServing, Func<string?> objection)
    : global::Grpc.Health.V1.Health.HealthBase
{
    public static void Declare(GrpcRoutes<HealthService> grpc)
    {
        grpc.Method(nameof(Check), AccessRule.Anyone, Audited.No);
        grpc.Method(nameof(Watch), AccessRule.Anyone, Audited.No);
    }

    public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) => request.Service.Length > 0
        ? throw new GrpcException(GrpcStatusCode.NotFound, "unknown service")
        : Task.FromResult(new HealthCheckResponse { Status = StatusOf(request) });

    public override Task Watch(
        HealthCheckRequest request, IServerStreamWriter<HealthCheckResponse> responseStream, ServerCallContext context) =>
        LongCalls.RunAsync(context, async cancellationToken =>
        {
            using var seconds = new PeriodicTimer(TimeSpan.FromSeconds(1));
            for (ServingStatus? told = null; ; await seconds.WaitForNextTickAsync(cancellationToken))
            {
                if (StatusOf(request) is var status && status != told)
                {
                    told = status;
                    await responseStream.WriteAsync(new HealthCheckResponse { Status = status }, cancellationToken);
                }
            }
        });

    private ServingStatus StatusOf(HealthCheckRequest request) =>
        request.Service.Length > 0 ? ServingStatus.ServiceUnknown
        : whenServing.IsCompletedSuccessfully && group.Leader is not null && objection() is null ? ServingStatus.Serving
        : ServingStatus.NotServing;
}
