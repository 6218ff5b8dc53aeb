using ActorCluster.Http.Routing;

namespace ActorCluster.Auth;

/// <summary>Users, roles and logins.</summary>
internal sealed class AuthFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new AuthKinds()];

    public override void Start(Replica replica) => replica.Services.Add(new AccessGate(replica));

    public override void Declare(RouteTable routes) => Grpc.AuthService.Declare(routes);

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
