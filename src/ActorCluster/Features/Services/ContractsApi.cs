using ActorCluster.Access;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Services;
using ActorCluster.Core.Spaces;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Services;

/// <summary>
/// Keeps the contracts of one space's services. That takes only a login, because a service that serves named spaces may lack every
/// permission in the default one. Such a user can replace only a contract that it has recorded itself.
/// </summary>
internal sealed class ContractsApi(string space, ServiceLog log)
{
    public static void Declare(HttpRoutes<ContractsApi> web)
    {
        const string Path = ServiceList.Path + "/{service}/contract";
        web.Strict("GET", Path, api => api.ShowAsync, AnyUser, Audited.No,
            new("getContract", "Shows what a service has recorded of its builds", typeof(StoredContract)));
        web.Strict("PUT", Path, api => api.RecordAsync, AnyUser, Audited.No,
            new("recordContract", "Stores the next version of a service's contract", typeof(ServiceAccepted), typeof(StoredContract)));
    }

    private Task<RecordedContract> ReadAsync(HttpContext context) =>
        log.AskAsync<RecordedContract>(new ContractQuery(context.RouteValue("service")), Consistency.Linearizable, context.RequestAborted);

    private async Task ShowAsync(HttpContext context)
    {
        var stored = await ReadAsync(context);
        await HttpReplies.WriteAsync(context, new StoredContract(stored.Version, stored.History));
    }

    private async Task RecordAsync(HttpContext context)
    {
        var next = await context.BodyAsync<StoredContract>();
        if (next is not { Version: > 0, History.Length: > 0 and <= ServiceContracts.MaxHistoryLength })
        {
            throw new BadRequestException($"give a version, and a history of 1 to {ServiceContracts.MaxHistoryLength} characters");
        }

        var stored = await ReadAsync(context);
        var caller = context.Features.Get<Caller>();
        var user = caller?.Login.User ?? "";
        var isStranger = space == Space.Default && caller is { Grants.IsRoot: false } && !caller.MayUse(Space.Default);
        if (isStranger && next.Version > 1 && stored.User != user)
        {
            var denial = $"{user} has no permission in space '{space}', and another user has recorded the contract of '{stored.Service}'";
            await HttpReplies.FailAsync(context, StatusCodes.Status403Forbidden, Client.ErrorCodes.PermissionDenied, denial);
            return;
        }

        await log.ExecuteAsync(new RecordContract(new(stored.Service, next.Version, next.History, user)), context.RequestAborted);
        await HttpReplies.WriteAsync(context, new ServiceAccepted(stored.Service));
    }
}
