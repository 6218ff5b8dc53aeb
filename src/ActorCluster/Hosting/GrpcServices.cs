using System.Collections.Frozen;
using ActorCluster.Grpc.Wire;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Health.V1;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;
using TaskHub = Microsoft.DurableTask.Protobuf.TaskHubSidecarService;

namespace ActorCluster.Grpc;

/// <summary>The services that Grpc.AspNetCore serves. The calls of KV and Cluster pass it by, in <see cref="GrpcEndpoint"/>.</summary>
internal static class GrpcServices
{
    private static readonly Service[] All =
    [
        Service.Of<WatchService>(Watch.BindService, () => Watch.Descriptor),
        Service.Of<LeaseService>(Lease.BindService, () => Lease.Descriptor),
        Service.Of<LockService>(Wire.Lock.BindService, () => Wire.Lock.Descriptor),
        Service.Of<ElectionService>(Election.BindService, () => Election.Descriptor),
        Service.Of<MaintenanceService>(Maintenance.BindService, () => Maintenance.Descriptor),
        Service.Of<AuthService>(Auth.Wire.Auth.BindService, () => Auth.Wire.Auth.Descriptor),
        Service.Of<ActorsService>(ActorStores.Wire.Actors.BindService, () => ActorStores.Wire.Actors.Descriptor),
        Service.Of<TopicsService>(TopicsService.Bind, () => Client.Wire.Topics.TopicsReflection.Descriptor.Services[0]),
        Service.Of<HealthService>(Health.BindService, () => Health.Descriptor),
        Service.Of<DurableTask.TaskHubService>(TaskHub.BindService, () => TaskHub.Descriptor),
        Service.Of<DurableTask.WorkersService>(
            DurableTask.WorkersService.Bind, () => Client.Wire.Workers.WorkersReflection.Descriptor.Services[0]),
    ];

    private static readonly HashSet<string> Paths = [.. All.SelectMany(service => service.Paths)];

    /// <summary>Their methods by path, such as "/etcdserverpb.Watch/Watch". Slow to load, so a start does not use them.</summary>
    public static FrozenDictionary<string, MethodDescriptor> Methods => field ??= All.SelectMany(service => service.Describe().Methods)
        .ToFrozenDictionary(method => $"/{method.Service.FullName}/{method.Name}", StringComparer.Ordinal);

    public static bool Has(PathString path) => Paths.Contains(path.Value ?? "");

    public static void Add(IServiceCollection services, Replica replica, int maxRequestBytes)
    {
        services.AddSingleton(replica).AddSingleton<LongCalls>().AddSingleton<CallOutcomes>().AddSingleton<Contenders>();
        Array.ForEach(All, service => services.AddSingleton(service.Type));
        services.AddGrpc(options =>
        {
            options.MaxReceiveMessageSize = maxRequestBytes;
            options.IgnoreUnknownServices = true;
            options.Interceptors.Add<CallOutcomes>();
        });
    }

    public static void Map(IEndpointRouteBuilder routes) => Array.ForEach(All, service => service.Map(routes));

    private sealed record Service(Type Type, List<string> Paths, Action<IEndpointRouteBuilder> Map, Func<ServiceDescriptor> Describe)
    {
        public static Service Of<T>(Action<ServiceBinderBase, T?> bind, Func<ServiceDescriptor> describe)
            where T : class
        {
            List<string> paths = [];
            bind(new PathCollector(paths), null);
            return new Service(typeof(T), paths, routes => routes.MapGrpcService<T>(), describe);
        }
    }

    private sealed class PathCollector(List<string> paths) : ServiceBinderBase
    {
        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, UnaryServerMethod<TIn, TOut>? handler) =>
            paths.Add(method.FullName);

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, ServerStreamingServerMethod<TIn, TOut>? handler) =>
            paths.Add(method.FullName);

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, DuplexStreamingServerMethod<TIn, TOut>? handler) =>
            paths.Add(method.FullName);
    }
}
