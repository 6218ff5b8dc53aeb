using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Client.Hosting.Contracts;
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
/// Keeps the contracts of one space's services. A contract is open to the user who has recorded it, and to those who may see its service.
/// A service that serves only named spaces has its client in the default one, where it may lack every permission. It has routes of its own.
/// </summary>
internal sealed class ContractsApi(ServiceLog log, TopicUses topics)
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

    /// <returns>Null after a denial.</returns>
    private async Task<RecordedContract?> ReadAsync(HttpContext context)
    {
        var query = new ContractQuery(context.RouteValue("service"));
        var stored = await log.AskAsync<RecordedContract>(query, Consistency.Linearizable, context.RequestAborted);
        var caller = context.Features.Get<Caller>();
        if (caller is null || await IsOpenToAsync(caller, stored, context.RequestAborted))
        {
            return stored;
        }

        var denial = $"permission denied: {caller.Login.User} needs read permission for '{ServiceVisibility.Prefix}{stored.Service}'";
        await HttpReplies.FailAsync(context, StatusCodes.Status403Forbidden, Client.ErrorCodes.PermissionDenied, denial);
        return null;
    }

    private async Task<bool> IsOpenToAsync(Caller caller, RecordedContract stored, CancellationToken cancellation)
    {
        if (stored.Version == 0 || stored.User == caller.Login.User)
        {
            return true;
        }

        var owned = await log.AskAsync<OwnedNames>(new OwnedNamesQuery(ServicesApi.MaxListedNames), Consistency.Local, cancellation);
        return new Viewer(caller.Grants).MaySee(stored.Service, owned.ByService.GetValueOrDefault(stored.Service) ?? []);
    }

    private async Task ShowAsync(HttpContext context)
    {
        if (await ReadAsync(context) is { } stored)
        {
            var viewer = new Viewer(context.Features.Get<Caller>()?.Grants);
            var uses = await topics.ListAsync(viewer, Consistency.Local, context.RequestAborted);
            var text = JsonSerializer.Serialize(uses, Contract.Format);
            await HttpReplies.WriteAsync(context, new StoredContract(stored.Version, stored.History, text));
        }
    }

    private async Task RecordAsync(HttpContext context)
    {
        var next = await context.BodyAsync<StoredContract>();
        if (next is not { Version: > 0, History.Length: > 0 and <= ServiceContracts.MaxHistoryLength })
        {
            throw new BadRequestException($"give a version, and a history of 1 to {ServiceContracts.MaxHistoryLength} characters");
        }

        if (await ReadAsync(context) is not { } stored)
        {
            return;
        }

        var user = context.Features.Get<Caller>()?.Login.User ?? "";
        await log.ExecuteAsync(new RecordContract(new(stored.Service, next.Version, next.History, user)), context.RequestAborted);
        await HttpReplies.WriteAsync(context, new ServiceAccepted(stored.Service));
    }
}
