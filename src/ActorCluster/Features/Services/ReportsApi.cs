using ActorCluster.Access;
using ActorCluster.AppTables;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Services;
using ActorCluster.Core.Spaces;
using ActorCluster.Http;
using ActorCluster.Peers;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Client.Messages.InstanceReport;

namespace ActorCluster.Services;

/// <summary>
/// Takes the reports of instances at the default replica, so that they wake no space. A report needs only a login: an instance that has
/// lost a permission must still be able to say so.
/// </summary>
/// <param name="board">This node's board.</param>
/// <param name="log">The default space's log.</param>
/// <param name="peers">All other nodes. One that misses a report gets the next one.</param>
/// <param name="tables">Takes the reports of tables.</param>
/// <param name="hasLeader">Whether this node knows a leader.</param>
/// <param name="pause">The default replica's.</param>
internal sealed class ReportsApi(
    ServiceBoard board, ServiceLog log, IPeerCalls peers, BoardSharing tables, Func<bool> hasLeader, PauseView pause)
{
    public static readonly Question<ReportedInstance, object> Question = new("actorcluster-services", TimeSpan.FromSeconds(1));

    public static void Declare(HttpRoutes<ReportsApi> web) => web.Strict(
        "PUT", ServiceList.Path + "/{service}/instances/{instance}", api => api.ReportAsync, AccessRule.Local(AccessRule.AnyUser),
        Audited.No, new("reportInstance", "Takes the report of a service's instance", typeof(InstanceAccepted), typeof(InstanceReport)));

    private static string? ProblemOf(InstanceReport report) => report switch
    {
        _ when Words.Find<InstanceStage>(report.Stage) is null or InstanceStage.Starting =>
            "the stage must be running, stopping or stopped",
        { Build.Length: > MaxNameLength } or { Release.Length: > MaxNameLength } or { Defaults.Length: > MaxNameLength } =>
            $"a version may have {MaxNameLength} characters",
        { TopicsId.Length: > MaxNameLength } => $"the ID of the topics may have {MaxNameLength} characters",
        { SilenceTimeoutMs: not (0 or (>= MinSilenceTimeoutMs and <= MaxSilenceTimeoutMs)) } =>
            $"the silence timeout must be 0, or from {MinSilenceTimeoutMs} to {MaxSilenceTimeoutMs} ms",
        { MinInstances: < 1 or > MaxMinInstances } => $"the least number of instances must be from 1 to {MaxMinInstances}",
        { Parts.Length: > MaxParts } or { Tables.Length: > MaxTables } => $"a report may have {MaxParts} parts and {MaxTables} tables",
        { Versions: { } versions } when versions.Length > MaxVersions || versions.Any(each => each is null) =>
            $"a report may have {MaxVersions} versions of tables, and none may be null",
        _ when !report.Parts.All(IsValid) =>
            $"a part needs a known kind and cause, a name of up to {MaxNameLength} characters, and a problem of up to {MaxProblemLength}",
        _ => null,
    };

    private static bool IsValid(PartReport? part) =>
        part is { Name.Length: > 0 and <= MaxNameLength, Problem: null or { Length: <= MaxProblemLength } }
        && Words.Find<PartKind>(part.Kind) is not null && (part.Cause is null || Words.Find<ProblemCause>(part.Cause) is not null);

    private static ReportedInstance InstanceOf(HttpContext context, InstanceReport report, Caller? caller)
    {
        var service = new ServiceId(report.Space ?? caller?.DefaultSpace ?? Space.Default, context.RouteValue("service"));
        var id = context.RouteValue("instance");
        var invalid = ServiceOperation.CheckName(service.Name) ?? Names.Check("instance", id) ?? Names.Check("space", service.Space);
        if ((invalid?.Message ?? ProblemOf(report)) is { } problem)
        {
            throw new BadRequestException(problem);
        }

        return new(service, id, report with { Tables = null }, caller?.Login.User);
    }

    private async Task ReportAsync(HttpContext context)
    {
        var caller = context.Features.Get<Caller>();
        var report = await context.BodyAsync<InstanceReport>();
        var instance = InstanceOf(context, report, caller);
        var space = instance.Service.Space;
        if (!MayReport(caller, instance))
        {
            var denial = $"{caller!.Login.User} has no permission in space '{space}', or that space does not exist";
            await HttpReplies.FailAsync(context, StatusCodes.Status403Forbidden, Client.ErrorCodes.PermissionDenied, denial);
            return;
        }

        var isKnown = space == Space.Default || board.IsRegistered(instance.Service);
        if (!isKnown && !(await log.ListSpacesAsync(context.RequestAborted)).Contains(space))
        {
            throw new BadRequestException($"there is no space '{space}'");
        }

        board.Add(instance);
        var taken = space == Space.Default ? TablesIn(report, caller) : [];
        await Task.WhenAll([peers.AskOthersAsync(Question, instance), .. taken.Select(tables.AddAsync)]);
        if (!hasLeader())
        {
            // The other nodes may not hear this one, and would take the instance for silent.
            throw new ReadUnavailableException("this node knows no leader: report to another node");
        }

        if (!board.IsRegistered(instance.Service) && report.Stage != Words.Of(InstanceStage.Stopped))
        {
            await log.TryStoreAsync(new RegisterService(instance.Service), context.RequestAborted);
        }

        var expired = board.InstancesOf(instance.Service).Where(each => each.HasExpired).Select(each => each.Id).ToArray();
        var accepted = new InstanceAccepted(
            [.. taken.Select(table => table.Id)], expired, board.VersionsBeside(instance),
            pause.Covers(report.Space ?? Core.Spaces.Space.Default));
        await HttpReplies.WriteAsync(context, accepted);
    }

    /// <summary>A table that is left out sends its own report, and then learns why it is refused.</summary>
    private static List<ReportedTable> TablesIn(InstanceReport report, Caller? caller) =>
    [
        .. from carried in report.Tables ?? []
           where carried is not null
           let table = new ReportedTable(TableSpace.Default, carried.Topic, carried.Id, carried.Report)
           where ReportCheck.ProblemOf(table) is null && (caller is null || ReportCheck.MayReport(caller.Grants, table.Topic, table.Id))
           select table,
    ];

    /// <summary>
    /// A service that serves only named spaces has its client in the default space, where it may lack every permission. An instance in a
    /// named space goes on reporting after it has lost its own.
    /// </summary>
    private bool MayReport(Caller? caller, ReportedInstance instance)
    {
        var space = instance.Service.Space;
        return caller is null or { Grants.IsRoot: true } || space == Space.Default || space == caller.DefaultSpace || caller.MayUse(space)
            || board.InstancesOf(instance.Service).Exists(each => each.Id == instance.Id);
    }
}
