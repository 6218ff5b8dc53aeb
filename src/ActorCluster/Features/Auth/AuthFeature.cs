using ActorCluster.Routing;
using ActorCluster.Serving;

namespace ActorCluster.Auth;

/// <summary>Users, roles and logins.</summary>
internal sealed class AuthFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new AuthKinds()];

    /// <summary>The users are in the replicated state, and the pipeline checks them, so there is nothing to start.</summary>
    public override void Start(Replica replica)
    {
    }

    public override void Declare(RouteTable routes) =>
        AuthService.Declare(routes.Grpc(RouteScope.Cluster, "etcdserverpb.Auth", ServiceOf, () => Wire.Auth.Descriptor));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) =>
        replica is { IsDefault: true, Settings.Auth.Oidc: not null, Users: { AreKnown: true, Current.State.IsEnabled: false } }
            ? ["single sign-on is configured, but authentication is off, so anyone has full access: run 'actorcluster auth enable'"]
            : [];

    private static AuthService ServiceOf(Replica replica) =>
        new(replica, replica.View.Auth, replica.Gate, replica.EtcdHeaders, replica.Settings.Tls, replica.Services.Get<IRevocations>());
}
