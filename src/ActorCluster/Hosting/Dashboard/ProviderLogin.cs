using ActorCluster.Access;
using ActorCluster.Http;
using ActorCluster.Oidc;
using Microsoft.AspNetCore.Http;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace ActorCluster.Hosting.Dashboard;

/// <summary>The dashboard's login through the OpenID Connect provider. The flow is null if the settings name no client for it.</summary>
internal sealed class ProviderLogin(CodeFlow? flow, AccessGate gate, AuthView auth)
{
    private CodeFlow Flow => flow ?? throw new BadRequestException("single sign-on needs actorcluster.auth.oidc.dashboard.client-id");

    /// <summary><c>GET /ui/api/provider</c> gives {"isOffered"}.</summary>
    public Task DescribeAsync(HttpContext context) => HttpReplies.WriteAsync(context, new { isOffered = flow is not null });

    /// <summary><c>POST /ui/api/provider/start</c>: {"redirectUri"}. The provider accepts only the URIs registered there.</summary>
    public async Task StartAsync(HttpContext context)
    {
        var body = await JsonBodies.ReadObjectAsync(context, "redirectUri");
        await HttpReplies.WriteAsync(context, await Flow.StartAsync(JsonBodies.Text(body, "redirectUri"), context.RequestAborted));
    }

    /// <summary><c>POST /ui/api/provider/login</c>: {"code", "verifier", "redirectUri"}.</summary>
    public async Task LoginAsync(HttpContext context)
    {
        var body = await JsonBodies.ReadObjectAsync(context, "code", "verifier", "redirectUri");
        var redeeming = Flow.RedeemAsync(
            JsonBodies.Text(body, "code"), JsonBodies.Text(body, "verifier"), JsonBodies.Text(body, "redirectUri"), context.RequestAborted);
        await RespondAsync(context, redeeming);
    }

    /// <summary><c>POST /ui/api/provider/renew</c>: {"refreshToken"}.</summary>
    public async Task RenewAsync(HttpContext context)
    {
        var body = await JsonBodies.ReadObjectAsync(context, "refreshToken");
        await RespondAsync(context, Flow.RenewAsync(JsonBodies.Text(body, "refreshToken"), context.RequestAborted));
    }

    /// <summary>Checks the new token at once, so that the login form can show why it is of no use.</summary>
    private async Task RespondAsync(HttpContext context, Task<OpenIdConnectMessage> issuing)
    {
        try
        {
            var issued = await issuing;
            var login = await gate.Logins.ByProviderAsync(issued.AccessToken, auth.Current.State, context.RequestAborted);
            var lifetimeMs = (long)gate.Logins.TimeLeftOf(login)!.Value.TotalMilliseconds;
            gate.Audit.NoteUse(context, login);
            context.Response.Headers.CacheControl = "no-store";
            await HttpReplies.WriteAsync(context, new { token = issued.AccessToken, refreshToken = issued.RefreshToken, lifetimeMs });
        }
        catch (AccessRefusedException refusal)
        {
            gate.Audit.NoteRefusal(context, refusal, claimed: null);
            await HttpReplies.FailAsync(context, StatusCodes.Status401Unauthorized, Client.ErrorCodes.Unauthenticated, refusal.Detail!);
        }
    }
}
