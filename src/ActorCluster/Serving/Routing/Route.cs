using ActorCluster.Grpc;
using ActorCluster.Kv.Wire;
using ActorCluster.Settings;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorCluster.Routing;

/// <summary>Which replica answers a route.</summary>
internal enum RouteScope
{
    /// <summary>That of the space which the request names, or else of its user's default space.</summary>
    Space,

    /// <summary>As for <see cref="Space"/>, but a task hub with the name of a space also selects that space.</summary>
    TaskHub,

    /// <summary>
    /// The default replica, unless the request names a space. This is for probes and upkeep: a user's default space would silently narrow
    /// them, for example a backup to that one space.
    /// </summary>
    NodeUnlessNamed,

    /// <summary>The default replica, because the response is the same in every space.</summary>
    Cluster,

    /// <summary>The data is in no space. A request that names one is refused: it expects an isolation that it would not get.</summary>
    BesideSpaces,

    /// <summary>A permission has its space in its key. A request that names a space is refused, and told so.</summary>
    RolePermissions,
}

/// <summary>Where an application that maps the node's routes under its own path serves a route.</summary>
internal enum RoutePlace
{
    Everywhere,

    /// <summary>If the application has a route of the same shape, that one answers.</summary>
    AfterApplication,

    /// <summary>Only the node's own server has it, because applications often have a route of this name.</summary>
    OwnServer,
}

/// <summary>Something that clients can call: an HTTP route or a gRPC method.</summary>
internal abstract record Route(string Path, RouteScope Scope, AccessRule Access, Audited Audit)
{
    /// <summary>For example "GET /v1/topics" or "/etcdserverpb.KV/Put".</summary>
    public virtual string Name => Path;
}

/// <summary>An HTTP route. <see cref="Bind"/> makes its handler for one replica.</summary>
internal sealed record HttpRoute(
    string Method, string Path, RouteScope Scope, AccessRule Access, Audited Audit, Func<Replica, RequestDelegate> Bind)
    : Route(Path, Scope, Access, Audit)
{
    public override string Name => $"{Method} {Path}";

    /// <summary>Null if the OpenAPI document leaves it out.</summary>
    public RouteDescription? About { get; init; }

    public RoutePlace Place { get; init; }

    /// <summary>Whether its requests count as clients' work in the metrics. Those of probes and of the dashboard do not.</summary>
    public bool IsMeasured { get; init; }
}

/// <summary>A gRPC method. Either <see cref="Direct"/> or <see cref="Service"/> serves it.</summary>
internal sealed record GrpcRoute(string Path, RouteScope Scope, AccessRule Access, Audited Audit) : Route(Path, Scope, Access, Audit)
{
    /// <summary>Stands for every method that no feature declares.</summary>
    public static GrpcRoute Unknown { get; } = new("", RouteScope.Space, AccessRule.Anyone, Audited.No);

    /// <summary>Makes the handler for one replica, if <see cref="GrpcEndpoint"/> serves the method.</summary>
    public Func<Replica, GrpcMethod>? Direct { get; init; }

    /// <summary>The method's class, if Grpc.AspNetCore serves it.</summary>
    public GrpcService? Service { get; init; }

    /// <summary>The size of the largest request, if a direct method takes more than others.</summary>
    public Func<NodeSettings, int>? MaxBytes { get; init; }

    /// <summary>Its paths in etcd's JSON gateway, after "/v3/".</summary>
    public IReadOnlyList<string> GatewayPaths { get; init; } = [];

    /// <summary>Loads the descriptor of its service, which is slow. etcd's services KV and Cluster have none.</summary>
    public Func<ServiceDescriptor>? Describe { get; init; }

    public MessageDescriptor Request => Descriptor?.InputType ?? MessageNamedAfterMethod("Request");

    public MessageDescriptor Response => Descriptor?.OutputType ?? MessageNamedAfterMethod("Response");

    public bool TakesMany => Descriptor is { IsClientStreaming: true };

    public bool GivesMany => Descriptor is { IsServerStreaming: true };

    private string MethodName => Path[(Path.LastIndexOf('/') + 1)..];

    private MethodDescriptor? Descriptor => field ??= Describe?.Invoke().FindMethodByName(MethodName);

    private MessageDescriptor MessageNamedAfterMethod(string ending) =>
        EtcdReflection.Descriptor.FindTypeByName<MessageDescriptor>((MethodName is "Compact" ? "Compaction" : MethodName) + ending);
}

/// <summary>A class that Grpc.AspNetCore serves. Each replica has one instance of it.</summary>
internal sealed record GrpcService(Func<Replica, object> Create, Action<IEndpointRouteBuilder> Map);

/// <summary>A gRPC method that is called through etcd's JSON gateway.</summary>
internal sealed record GatewayRoute(GrpcRoute Method) : Route(Method.Path, Method.Scope, Method.Access, Method.Audit);
