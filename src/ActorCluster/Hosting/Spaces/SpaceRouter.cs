using System.Security.Cryptography.X509Certificates;
using ActorCluster.Auth;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Spaces;
using ActorCluster.Grpc;
using ActorCluster.Hosting.InProcess;
using ActorCluster.Http;
using ActorCluster.Spaces;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;

namespace ActorCluster.Hosting.Spaces;

/// <summary>
/// Sends a request to its space: to this node's replica, or by a relay to another node's. The space is that of the request's header, else
/// that of its task hub, else its user's default. The replica checks the login and the permissions.
/// </summary>
internal sealed class SpaceRouter(NodeSpaces spaces)
{
    private Replica Root => spaces.Root;

    public Task PassAsync(HttpContext context, RequestDelegate next) => PassAsync(context, next, pathInside: null);

    /// <summary>Does the same for the node's routes under a path of an application's.</summary>
    public void Route(IEndpointConventionBuilder routes)
    {
        int? depth = null;
        routes.Finally(endpoint =>
        {
            // The application may have nested groups. The first route, /livez, shows how many segments their prefixes have.
            var skipped = depth ??= ((RouteEndpointBuilder)endpoint).RoutePattern.PathSegments.Count - 1;
            var answer = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = context =>
                PassAsync(context, answer, "/" + string.Join('/', context.Request.Path.Value!.Split('/').Skip(1 + skipped)));
        });
    }

    private Task PassAsync(HttpContext context, RequestDelegate next, string? pathInside)
    {
        var request = context.Request;
        if (Root.Gate.IsOpen && !request.Headers.ContainsKey(SpaceHeader.Name) && SpaceSelection.TaskHubOf(request) is null
            && JsonGateway.RouteOf(request) is null)
        {
            return next(context);
        }

        return RouteAsync(context, next, pathInside);
    }

    private async Task RouteAsync(HttpContext context, RequestDelegate next, string? pathInside)
    {
        var certificate = pathInside is null ? context.Features.Get<ITlsConnectionFeature>()?.ClientCertificate : null;
        try
        {
            var name = await ChooseAsync(context, pathInside ?? context.Request.Path.Value ?? "", certificate);
            var space = name == Space.Default ? null : await spaces.Plan.FindServedAsync(name, context.RequestAborted)
                ?? throw new FormatException($"there is no space '{PlainText.OneLine(name)}'");
            if (space is not null && pathInside is null && spaces.Access.LocalOf(space) is { } replica)
            {
                var use = await replica.UseAsync();
                next = routed => AnswerAsync(routed, use);
            }
            else if (space is not null)
            {
                var call = spaces.Access.Open(space, RelayProtocol.Http);
                next = routed => RelayAsync(routed, call, pathInside, certificate);
            }
        }
        catch (Exception cause) when (cause is FormatException or ReadUnavailableException)
        {
            await RefuseAsync(context, cause);
            return;
        }

        await next(context);
    }

    private async ValueTask<string> ChooseAsync(HttpContext context, string path, X509Certificate2? certificate)
    {
        var named = SpaceSelection.NamedBy(context.Request);
        if (named is not null)
        {
            context.Response.Headers[SpaceHeader.Name] = named == Space.Default ? named : Checked(named);
        }

        // Any other task hub is served by the default space, as all were before there were spaces.
        if (SpaceSelection.TaskHubOf(context.Request) is { } hub && await PlanAsync(context.RequestAborted) is var plan
            && (plan.Find(hub) is not null || (named is null && plan.Deleted.Contains(hub))))
        {
            return named is null || named == hub ? hub : throw SpaceSelection.Spanning(named, hub);
        }

        if (named == Space.Default || !SpaceSelection.IsForSpace(path, named))
        {
            return Space.Default;
        }

        if (named is not null || OwnCaller.HasSent(context))
        {
            return named ?? Space.Default;
        }

        SpaceChoice.MarkByUser(context);
        return Root.View.Auth.Current is { HasDefaultSpaces: true, State: var users }
            ? SpaceRoles.DefaultSpaceOf(users, Root.Gate.Logins.ClaimedBy(context, certificate, users))
            : Space.Default;

        static string Checked(string name) => Space.CheckName(name) is { } wrong ? throw new FormatException(wrong.Message) : name;
    }

    private async ValueTask<SpacePlan> PlanAsync(CancellationToken cancellation) =>
        spaces.Plan.IsConfirmed ? spaces.Plan.Current : await spaces.Plan.ReadAsync(Consistency.Lease, cancellation);

    private static async Task AnswerAsync(HttpContext context, ReplicaUse use)
    {
        using (use)
        {
            await InProcessServer.Of(use.Node).AnswerAsync(context);
        }
    }

    private static async Task RelayAsync(HttpContext context, RelayCall call, string? path, X509Certificate2? certificate)
    {
        try
        {
            await HttpRelay.SendAsync(context, call, path, certificate);
        }
        catch (RelayException cause) when (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested)
        {
            await RefuseAsync(context, cause);
        }
        catch (Exception cause) when (cause is IOException or OperationCanceledException)
        {
            context.Abort(); // A part of a response must not look like a whole one.
        }
    }

    /// <summary>A missing space is an invalid request. Clients would take "not found" for a missing key or topic.</summary>
    private static Task RefuseAsync(HttpContext context, Exception cause)
    {
        var (status, code, refusal) = cause switch
        {
            FormatException => (StatusCodes.Status400BadRequest, "invalid", new(GrpcStatusCode.InvalidArgument, cause.Message)),
            RelayException { IsUntouched: false } =>
                (StatusCodes.Status504GatewayTimeout, "outcome_unknown", Unavailable(GrpcException.TimedOutText)),
            _ => (StatusCodes.Status503ServiceUnavailable, "unavailable", Unavailable(GrpcException.NoLeaderText)),
        };
        context.Response.Clear();
        if (JsonGateway.RouteOf(context.Request) is not null)
        {
            return JsonGateway.FailAsync(context.Response, refusal);
        }

        if (!GrpcEndpoint.IsGrpc(context.Request))
        {
            return HttpReplies.FailAsync(context, status, code, cause.Message);
        }

        context.Response.ContentType = "application/grpc";
        GrpcEndpoint.Refuse(context, refusal);
        return Task.CompletedTask;

        GrpcException Unavailable(string text) => new(GrpcStatusCode.Unavailable, text) { Detail = cause.Message };
    }
}
