using ActorCluster.Http.Routing;

namespace ActorCluster.Auth;

/// <summary>Users, roles and logins.</summary>
internal sealed class AuthFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new AuthKinds()];

    /// <summary>The users are in the replicated state, and the pipeline checks them, so there is nothing to start.</summary>
    public override void Start(Replica replica)
    {
    }

    public override void Declare(RouteTable routes) => Grpc.AuthService.Declare(routes);

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
