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
/// Keeps the contracts of one space's services, for any user of that space. A service that serves only named spaces has its client in the
/// default one, where it may lack every permission. It has routes of its own, and can replace only a contract that its user has recorded.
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

    public static void DeclareForStrangers(HttpRoutes<ContractsApi> web)
    {
        const string Path = StoredContract.PathForStrangers + "/{service}";
        var hasNoOwnSpace = Request((caller, _) =>
        {
            if (caller.DefaultSpace != Space.Default)
            {
                caller.RequireNoStranger();
            }
        });
        web.Strict("GET", Path, api => api.ShowAsync, hasNoOwnSpace, Audited.No,
            new("getSharedContract", "Shows the contract of a service that serves only named spaces", typeof(StoredContract)));
        web.Strict("PUT", Path, api => api.RecordAsync, hasNoOwnSpace, Audited.No,
            new("recordSharedContract", "Stores that service's next contract", typeof(ServiceAccepted), typeof(StoredContract)));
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
