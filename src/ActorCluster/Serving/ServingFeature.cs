using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Background;
using ActorCluster.Grpc;
using ActorCluster.Oidc;
using ActorCluster.Routing;
using ActorCluster.Settings;

namespace ActorCluster.Serving;

/// <summary>What the routes of all features need: each replica's handlers and access checks, and the OpenAPI document.</summary>
internal sealed class ServingFeature : ServedFeature
{
    public override void Start(Replica replica)
    {
        var auth = replica.Settings.Auth;
        var logins = replica.IsDefault
            ? new Logins(new Passwords(auth.BcryptCost), new Tokens(auth.TokenTtl, replica.Time), StartProvider(replica, auth.Oidc))
            : replica.Node.Default.Gate.Logins;
        var ofLogins = replica.IsDefault ? new(replica.Audit, replica.View.Auth, replica.Time) : replica.Node.Default.Gate.Audit.Logins;
        var audit = new RequestAudit(replica.Audit, ofLogins, replica.AuditWriter.WriteAheadAsync);
        var gate = new AccessGate(replica.Users, replica.View, replica, replica.Node.Operations, logins) { Audit = audit };
        var maxBytes = replica.Settings.Requests.MaxBytes;
        var uploads = new Uploads(replica.Node.Uploads, replica.Log.Requests.Throttle, replica.UpkeepTime);
        replica.Services.Add(new ServedReplica(gate, replica.View, replica.Scope, replica.Metrics, uploads, maxBytes, make => make(replica))
        {
        });
    }

    public override void Declare(RouteTable routes) => routes.Http(RouteScope.Cluster, _ => routes).Route(
        "GET", OpenApiDocument.Path, table => context => OpenApiDocument.WriteAsync(context, table), AccessRule.Anyone, Audited.No,
        new("getOpenApi", "This document", typeof(JsonElement)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    /// <summary>The node starts without waiting for the provider. The provider's tokens do not follow a test's clock.</summary>
    private static ProviderTokens? StartProvider(Replica replica, OidcSettings? oidc)
    {
        if (oidc is null)
        {
            return null;
        }

        var metadata = new ProviderMetadata(oidc.Issuer, ProviderMetadata.NewClient(oidc.Issuer), replica.UpkeepTime);
        replica.Background.Add(new("the refresh of the identity provider's keys", TaskRole.Replica, async cancellation =>
        {
            await metadata.ReadAgainAsync(cancellation);
            return NextRun.After(oidc.RefreshKeysEvery);
        }));
        return new(oidc, metadata, new(replica.Scope.Log, replica.UpkeepTime), replica.UpkeepTime);
    }
}

internal static class ServingServices
{
    extension(Replica replica)
    {
        public ServedReplica Served => replica.Services.Get<ServedReplica>();

        /// <summary>Checks the access rights of client requests. Calls from within the process bypass this check.</summary>
        public AccessGate Gate => replica.Served.Gate;

        public ResponseHeaders EtcdHeaders => new(replica.Group, replica.View);
    }
}
