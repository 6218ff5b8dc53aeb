using ActorCluster.Access;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Services;
using ActorCluster.Core.Spaces;
using ActorCluster.Http;
using ActorCluster.Machine;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Services;

/// <summary>The routes of one space's services.</summary>
/// <param name="space">The space's name.</param>
/// <param name="own">The space's log, which has the owners of its names.</param>
/// <param name="registry">The default space's log.</param>
/// <param name="board">The node's board.</param>
/// <param name="gate">Knows what a caller may see.</param>
internal sealed class ServicesApi(string space, ServiceLog own, ServiceLog registry, ServiceBoard board, AccessGate gate)
{
    public const int MaxListedNames = 100;

    public static void Declare(HttpRoutes<ServicesApi> web)
    {
        var consumes = Request((caller, context) =>
            NamedPermissions.CheckGroupAsync(caller, context.RouteValue("topic"), context.RouteValue("group")));
        web.Strict("GET", ServiceList.Path, api => api.ListAsync, Local(Request((caller, _) => caller.RequireNoStranger())), Audited.No,
            new("listServices", "Lists the named services with their instances", typeof(ServiceList)));
        web.Strict("DELETE", ServiceList.Path + "/{service}", api => api.RetireAsync, Administrator, Audited.As("service.retire"),
            new("retireService", "Stops expecting a service to run, and frees its names in this space", typeof(ServiceAccepted)));
        web.Strict("PUT", "/v1/topics/{topic}/groups/{group}/owner", api => api.ClaimAsync, consumes, Audited.No,
            new("claimGroup", "Makes a service an owner of a group", typeof(ServiceAccepted), typeof(OwnerClaim)));
    }

    private static CommandFailedException Refusal(RejectionReason reason, string message) =>
        new(Failures.Of(new Rejection(reason, message)));

    private static InstanceReply ReplyOf(KnownInstance instance, bool withCauses)
    {
        var report = instance.Report;
        var all = report.Parts.Concat(instance.WorstCircuits.Select(circuit => circuit.Part));
        List<PartReport> parts = [.. all.Select(part => withCauses ? part : part with { Problem = null })];
        return new(instance.Id, Words.Of(instance.State), report.Build, report.Release, parts, instance.AgeMs);
    }

    private async Task ListAsync(HttpContext context)
    {
        var withCauses = !gate.HidesSpaceDetails(context);
        var owned = await own.AskAsync<OwnedNames>(new OwnedNamesQuery(MaxListedNames), Consistency.Local, context.RequestAborted);
        var viewer = new Viewer(gate.GrantsOf(context));
        var known = ServiceMonitoring.ShownTo(viewer, space, board.All).ToList();

        var uses = await new TopicUses(space, own, board).ListAsync(viewer, Consistency.Local, context.RequestAborted);

        // These have never finished a start, or serve this space from another one.
        var owners = owned.ByService.Keys.Select(name => new ServiceId(space, name)).Except(known.Select(each => each.Id));
        var replies =
            from service in known.Concat(owners.Select(id => new KnownService(id, Instances: [], WithoutWorkMs: 0)))
            let names = service.Id.Space == space ? owned.ByService.GetValueOrDefault(service.Id.Name) ?? [] : []
            where viewer.Monitors || viewer.MaySee(service.Id.Name, names)
            select new ServiceReply(
                service.Id.Name, service.Id.Space, Words.Of(service.State),
                [.. service.Instances.Select(instance => ReplyOf(instance, withCauses))], [.. names.Select(name => $"{name}")],
                [.. ServiceWarnings.ForList(service, withCauses)],
                service.Id.Space == space ? TopicUses.LinksOf(service.Id.Name, uses) : []);
        await HttpReplies.WriteAsync(context, new ServiceList([.. replies]));
    }

    private async Task ClaimAsync(HttpContext context)
    {
        var name = new ServedName(NameKind.Group, context.RouteValue("topic"), context.RouteValue("group"));
        if ((Names.Check("topic", name.Scope) ?? Names.Check("group", name.Name)) is { } invalid)
        {
            throw new BadRequestException(invalid.Message);
        }

        var asked = await context.BodyAsync<OwnerClaim>();
        var claim = ServiceLog.ClaimOf(asked, [name]);
        await (asked.IsTrial
            ? own.AskAsync<ClaimStatus>(new ClaimQuery(claim), Consistency.Linearizable, context.RequestAborted)
            : own.ClaimAsync(claim, Consistency.Linearizable, context.RequestAborted));
        await HttpReplies.WriteAsync(context, new ServiceAccepted(claim.Service));
    }

    private async Task RetireAsync(HttpContext context)
    {
        var cancellation = context.RequestAborted;
        var service = new ServiceId(space, context.RouteValue("service"));
        var registered = await registry.AskAsync<RegisteredServices>(new RegistryQuery(), Consistency.Linearizable, cancellation);
        var owned = await own.AskAsync<OwnedNames>(new OwnedNamesQuery(MaxPerService: 1), Consistency.Linearizable, cancellation);
        var isRegistered = registered.Services.Contains(service);
        if (!isRegistered && !owned.ByService.ContainsKey(service.Name))
        {
            var missing = $"space '{space}' knows no service '{PlainText.OneLine(service.Name)}'";
            throw Refusal(RejectionReason.NotFound, $"{missing}; for a service of another space, select that space");
        }

        // A service that only owns names here serves this space from the default one.
        if (board.InstancesOf(isRegistered ? service : service with { Space = Space.Default }).Exists(each => each.Reports))
        {
            throw Refusal(RejectionReason.Conflict, $"service '{service.Name}' still runs: stop its instances first");
        }

        await own.ExecuteAsync(new ReleaseNames(service.Name), cancellation);
        if (isRegistered)
        {
            await registry.ExecuteAsync(new RetireService(service), cancellation);
        }

        await HttpReplies.WriteAsync(context, new ServiceAccepted(service.Name));
    }
}
