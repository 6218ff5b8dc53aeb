using System.Collections.Concurrent;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Grpc;

/// <summary>Has Grpc.AspNetCore serve the methods that are not direct. A service is bound at its first call.</summary>
internal sealed class GrpcServices(IServiceProvider services)
{
    private readonly ConcurrentDictionary<string, RequestDelegate> _handlers = [];
    private readonly Lock _binding = new();

    public static void AddTo(IServiceCollection services, int maxRequestBytes) => services.AddSingleton<CallOutcomes>().AddGrpc(options =>
    {
        options.MaxReceiveMessageSize = maxRequestBytes;
        options.IgnoreUnknownServices = true;
        options.Interceptors.Add<CallOutcomes>();
    });

    public Task AnswerAsync(HttpContext context, GrpcRoute method, RequestTarget target)
    {
        context.Features.Set(method);
        context.Features.Set(target);
        context.RequestServices = new WithInstance(target.Served.InstanceOf(method.Service!), services);
        return (_handlers.TryGetValue(method.Path, out var handler) ? handler : Bind(method))(context);
    }

    private RequestDelegate Bind(GrpcRoute method)
    {
        lock (_binding)
        {
            if (!_handlers.ContainsKey(method.Path))
            {
                var endpoints = new Endpoints(services);
                method.Service!.Map(endpoints);
                foreach (var endpoint in endpoints.DataSources.SelectMany(source => source.Endpoints).Cast<RouteEndpoint>())
                {
                    _handlers[endpoint.RoutePattern.RawText!] = endpoint.RequestDelegate!;
                }
            }

            return _handlers[method.Path];
        }
    }

    /// <summary>Grpc.AspNetCore asks the request's services for the instance to call, and gets that of the request's replica.</summary>
    private sealed class WithInstance(object instance, IServiceProvider others) : IServiceProvider
    {
        public object? GetService(Type serviceType) => serviceType == instance.GetType() ? instance : others.GetService(serviceType);
    }

    private sealed record Endpoints(IServiceProvider ServiceProvider) : IEndpointRouteBuilder
    {
        public ICollection<EndpointDataSource> DataSources { get; } = [];

        public IApplicationBuilder CreateApplicationBuilder() => new ApplicationBuilder(ServiceProvider);
    }
}
