using ActorCluster.Client;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Hosting;

/// <summary>
/// Requires somebody to guard the routes of <c>MapActorCluster</c>: the application's authorization, or else the cluster's logins. The
/// application's conventions are complete only when its pipeline is built, which is just before its server listens.
/// </summary>
internal sealed class MappedRoutes(IServiceProvider services) : IStartupFilter
{
    private const string Problem = "the routes of MapActorCluster would let anyone read and write, because the cluster asks for no login: "
        + "add RequireAuthorization() to that call, or AllowAnonymous() if that is intended";

    private static readonly TimeSpan UsersKnownWithin = TimeSpan.FromSeconds(10);

    private ClusterNode? _node;

    private bool HasLogins => _node!.Served.View.Auth.Current.State.IsEnabled;

    private bool HasFallbackPolicy { get; set; }

    public RouteGroupBuilder Map(IEndpointRouteBuilder application, string prefix, ClusterNode node)
    {
        _node = node;

        // Authentication can be turned off while the host runs.
        return node.Pipeline.MapUnder(application, prefix, (context, next) => HasLogins || IsGuarded(context.GetEndpoint()!)
            ? next(context)
            : HttpReplies.FailAsync(context, StatusCodes.Status403Forbidden, ErrorCodes.PermissionDenied, Problem));
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => application =>
    {
        next(application);
        if (_node is { } node)
        {
            Task.Run(() => CheckAsync(node)).GetAwaiter().GetResult();
        }
    };

    /// <summary>A member that waits for its peers cannot tell yet whether there are logins. Its routes refuse meanwhile.</summary>
    private async Task CheckAsync(ClusterNode node)
    {
        var policies = services.GetService<IAuthorizationPolicyProvider>();
        HasFallbackPolicy = policies is not null && await policies.GetFallbackPolicyAsync() is not null;
        var mapped = services.GetRequiredService<EndpointDataSource>().Endpoints.Where(each => each.Metadata.OfType<HttpRoute>().Any());
        if (HasLogins || mapped.All(IsGuarded))
        {
            return;
        }

        await node.WhenServing.WaitAsync(UsersKnownWithin).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!HasLogins && node.Served.Gate.KnowsUsers)
        {
            throw new InvalidOperationException(Problem);
        }
    }

    private bool IsGuarded(Endpoint endpoint) => HasFallbackPolicy
        || endpoint.Metadata.Any(each => each is IAuthorizeData or AuthorizationPolicy or IAuthorizationRequirementData or IAllowAnonymous);
}
