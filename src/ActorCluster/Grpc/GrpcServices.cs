using System.Collections.Frozen;
using ActorCluster.Grpc.Wire;
using Google.Protobuf.Reflection;
using Grpc.Health.V1;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Grpc;

/// <summary>The services that Grpc.AspNetCore serves. The calls of KV and Cluster pass it by, in <see cref="GrpcEndpoint"/>.</summary>
internal static class GrpcServices
{
    /// <summary>Their methods by path, such as "/etcdserverpb.Watch/Watch".</summary>
    public static FrozenDictionary<string, MethodDescriptor> Methods { get; } =
        new[] { Watch.Descriptor, Lease.Descriptor, Wire.Lock.Descriptor, Election.Descriptor, Maintenance.Descriptor, Health.Descriptor }
            .Append(Auth.Wire.Auth.Descriptor)
            .Append(ActorStores.Wire.Actors.Descriptor)
            .SelectMany(service => service.Methods)
            .ToFrozenDictionary(method => $"/{method.Service.FullName}/{method.Name}", StringComparer.Ordinal);

    public static bool Has(PathString path) => Methods.ContainsKey(path.Value ?? "");

    public static void Add(IServiceCollection services, ClusterNode node, int maxRequestBytes)
    {
        services.AddSingleton(node).AddSingleton<LongCalls>().AddSingleton<CallOutcomes>();
        services.AddSingleton<WatchService>().AddSingleton<LeaseService>().AddSingleton<LockService>().AddSingleton<ElectionService>();
        services.AddSingleton<MaintenanceService>().AddSingleton<HealthService>().AddSingleton<Contenders>().AddSingleton<AuthService>();
        services.AddSingleton<ActorsService>();
        services.AddGrpc(options =>
        {
            options.MaxReceiveMessageSize = maxRequestBytes;
            options.IgnoreUnknownServices = true;
            options.Interceptors.Add<CallOutcomes>();
        });
    }

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<WatchService>();
        routes.MapGrpcService<LeaseService>();
        routes.MapGrpcService<LockService>();
        routes.MapGrpcService<ElectionService>();
        routes.MapGrpcService<MaintenanceService>();
        routes.MapGrpcService<AuthService>();
        routes.MapGrpcService<ActorsService>();
        routes.MapGrpcService<HealthService>();
    }
}
