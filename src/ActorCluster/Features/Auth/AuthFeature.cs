using ActorCluster.Background;
using ActorCluster.Routing;
using ActorCluster.Serving;
using ActorCluster.Settings;

namespace ActorCluster.Auth;

/// <summary>Users, roles and logins.</summary>
internal sealed class AuthFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new AuthKinds()];

    public override void Start(Replica replica)
    {
        if (replica is { IsDefault: true, Settings.RequiresLogins: true })
        {
            var first = new FirstLogin(Path.GetDirectoryName(replica.Settings.DataDirectory)!, replica, replica.View.Auth);
            replica.Background.Add(new("the first login of root", TaskRole.ServingReplica, first.RunAsync));
        }
    }

    public override void Declare(RouteTable routes)
    {
        AuthService.Declare(routes.Grpc(RouteScope.Cluster, "etcdserverpb.Auth", ServiceOf, () => Wire.Auth.Descriptor));
        LogoutApi.Declare(routes.Http(RouteScope.Cluster, root => new LogoutApi(root, root.Services.Get<IRevocations>())));
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses)
    {
        if (replica is { IsDefault: true, Settings: { IsInsecure: true, IsReachable: true } })
        {
            yield return Exposure.InsecureWarning;
        }
    }

    /// <summary>An open cluster's rolling upgrade stops at its first node, which would refuse all clients.</summary>
    public override string? Unreadiness(LocalNode node) =>
        node.Settings is { MustBeSecure: true, Auth.Oidc: null } && node.Default.Users.AreConfirmed
        && !node.Default.View.Auth.Stored.IsEnabled
            ? "this node must be secure, so it asks for logins, but authentication is off. Turn it on with "
                + "'actorcluster auth init --data DIRECTORY' on one member's machine, or keep it off with actorcluster.insecure = on"
            : null;

    private static AuthService ServiceOf(Replica replica) =>
        new(replica, replica.View.Auth, replica.Gate, replica.EtcdHeaders, replica.Settings, replica.Services.Get<IRevocations>());
}
