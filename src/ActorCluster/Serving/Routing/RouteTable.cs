using System.Collections.Frozen;
using ActorCluster.Grpc;
using ActorCluster.Serving;
using ActorCluster.Settings;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Routing;

/// <summary>A feature that clients can call.</summary>
internal abstract class ServedFeature : Feature
{
    /// <summary>Declares the feature's HTTP routes and gRPC methods. They serve all replicas of a node.</summary>
    public abstract void Declare(RouteTable routes);
}

/// <summary>All HTTP routes and gRPC methods that features declare, each with its scope, its permission and its audit record.</summary>
internal sealed class RouteTable
{
    private readonly List<Route> _all = [];

    public RouteTable(IEnumerable<Feature> features)
    {
        foreach (var feature in features.OfType<ServedFeature>())
        {
            feature.Declare(this);
        }

        Methods = _all.OfType<GrpcRoute>().ToDictionary(method => method.Path).ToFrozenDictionary(StringComparer.Ordinal);
        Gateway = Methods.Values.SelectMany(method => method.GatewayPaths, (method, path) => (path, new GatewayRoute(method)))
            .ToDictionary();
    }

    public IReadOnlyList<Route> All => _all;

    /// <summary>The gRPC methods by their paths.</summary>
    public FrozenDictionary<string, GrpcRoute> Methods { get; }

    /// <summary>The routes of etcd's JSON gateway by their paths after "/v3/".</summary>
    public IReadOnlyDictionary<string, GatewayRoute> Gateway { get; }

    /// <summary>Begins the HTTP routes that one class answers.</summary>
    /// <param name="scope">Which replica answers them.</param>
    /// <param name="create">Makes the class's instance for a replica, at the first request.</param>
    public HttpRoutes<T> Http<T>(RouteScope scope, Func<Replica, T> create) where T : class => new(_all, create) { Scope = scope };

    /// <summary>Begins the gRPC methods that one class answers.</summary>
    /// <param name="scope">Which replica answers them.</param>
    /// <param name="service">The full name of their service, such as "etcdserverpb.Lease".</param>
    /// <param name="create">Makes the class's instance for a replica, at the first request.</param>
    /// <param name="describe">Loads the service's descriptor.</param>
    public GrpcRoutes<T> Grpc<T>(RouteScope scope, string service, Func<Replica, T> create, Func<ServiceDescriptor>? describe)
        where T : class => new(_all, service, create, describe) { Scope = scope };
}

/// <summary>Declares HTTP routes: for each its handler, its permission and its entry in the OpenAPI document.</summary>
internal sealed record HttpRoutes<T>(List<Route> All, Func<Replica, T> Create) where T : class
{
    public required RouteScope Scope { get; init; }

    public RoutePlace Place { get; init; }

    /// <summary>Declares a route that refuses unknown query parameters, as all new routes should.</summary>
    public void Strict(
        string method, string path, Func<T, RequestDelegate> answer, AccessRule access, Audited audit, RouteDescription about) =>
        Route(method, path, answer, access, audit, about with { IsStrict = true });

    public void Route(
        string method, string path, Func<T, RequestDelegate> answer, AccessRule access, Audited audit, RouteDescription about) =>
        All.Add(RouteOf(method, path, answer, access, audit) with { About = WithReason(about, audit), IsMeasured = true });

    /// <summary>Declares a GET for load balancers and monitors, which often ask with HEAD.</summary>
    public void Probe(string path, Func<T, RequestDelegate> answer, AccessRule access, RouteDescription about)
    {
        All.Add(RouteOf(HttpMethods.Get, path, answer, access, Audited.No) with { About = about });
        Unlisted(HttpMethods.Head, path, answer, access, Audited.No);
    }

    /// <summary>Declares a route that is not in the OpenAPI document.</summary>
    public void Unlisted(string method, string path, Func<T, RequestDelegate> answer, AccessRule access, Audited audit) =>
        All.Add(RouteOf(method, path, answer, access, audit));

    private static RouteDescription WithReason(RouteDescription about, Audited audit) =>
        audit.Action is null || about.Query.Any(parameter => parameter.Name == Audited.ReasonParameter)
            ? about
            : about with { Query = [.. about.Query, Audited.ReasonParameter] };

    private HttpRoute RouteOf(string method, string path, Func<T, RequestDelegate> answer, AccessRule access, Audited audit) =>
        new(method, path, Scope, access, audit, replica => answer(replica.Served.Get(Create))) { Place = Place };
}

/// <summary>Declares gRPC methods: for each its permission, and its paths in etcd's JSON gateway.</summary>
internal sealed record GrpcRoutes<T>(List<Route> All, string Service, Func<Replica, T> Create, Func<ServiceDescriptor>? Describe)
    where T : class
{
    public required RouteScope Scope { get; init; }

    /// <inheritdoc cref="GrpcRoute.MaxBytes"/>
    public Func<NodeSettings, int>? MaxBytes { get; init; }

    /// <summary>Declares a method that Grpc.AspNetCore binds to the class.</summary>
    public void Method(string name, AccessRule access, Audited audit, params string[] gatewayPaths) =>
        All.Add(RouteOf(name, access, audit, gatewayPaths) with { Service = new(Create, endpoints => endpoints.MapGrpcService<T>()) });

    /// <summary>Declares a unary method that bypasses Grpc.AspNetCore. The node's own host passes its messages as objects.</summary>
    public void Direct(string name, Func<T, GrpcMethod> answer, AccessRule access, Audited audit, params string[] gatewayPaths) =>
        All.Add(RouteOf(name, access, audit, gatewayPaths) with
        {
            Direct = replica => answer(replica.Served.Get(Create)),
            MaxBytes = MaxBytes,
        });

    private GrpcRoute RouteOf(string name, AccessRule access, Audited audit, string[] gatewayPaths) =>
        new($"/{Service}/{name}", Scope, access, audit) { Describe = Describe, GatewayPaths = gatewayPaths };
}
