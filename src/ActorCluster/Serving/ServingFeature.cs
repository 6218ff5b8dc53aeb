using System.Text.Json;
using ActorCluster.Http;
using ActorCluster.Http.Routing;

namespace ActorCluster;

/// <summary>What the routes of all features need: each replica's handlers, and the OpenAPI document.</summary>
internal sealed class ServingFeature : ServedFeature
{
    public override void Start(Replica replica) => replica.Services.Add(new ServedReplica(replica));

    public override void Declare(RouteTable routes) => routes.Http(RouteScope.Cluster, _ => routes).Route(
        "GET", OpenApiDocument.Path, table => context => OpenApiDocument.WriteAsync(context, table), AccessRule.Anyone,
        new("getOpenApi", "This document", typeof(JsonElement)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}

internal static class ServingServices
{
    extension(Replica replica)
    {
        public ServedReplica Served => replica.Services.Get<ServedReplica>();
    }
}
