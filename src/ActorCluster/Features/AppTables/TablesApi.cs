using System.Globalization;
using ActorCluster.Access;
using ActorCluster.Audit;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Http;
using ActorCluster.Machine;
using ActorCluster.Routing;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.AppTables;

/// <summary>
/// The routes of one space's tables. An operator's request is a key, so it wakes an idle table, and waits for a stopped application.
/// </summary>
internal sealed class TablesApi(IReplica replica, TableSpace space, BoardSharing sharing, AccessGate gate, TimeProvider time)
{
    private const string Path = "/v1/topics/{topic}/tables/{table}";

    private readonly TableReplies _replies = new(replica, time);

    public static void Declare(HttpRoutes<TablesApi> web)
    {
        var manages = Request((caller, context) => caller.RequireManager(context.RouteValue("topic")));
        web.Strict("GET", TableList.Path, api => api.ListAsync, Local(AnyUser), Audited.No,
            new("listTables", "Lists the applications' tables and projections", typeof(TableList)));
        web.Strict("PUT", Path, api => api.ReportAsync, Local(Request(RequireApplication)), Audited.No,
            new("reportTable", "Takes an application's report of a table", typeof(TableAccepted), typeof(TableReport)));
        web.Strict("POST", Path + "/rebuild", api => api.RebuildAsync, manages, Audited.As("table.rebuild"),
            new("rebuildTable", "Asks a table's application for a rebuild", typeof(TableAccepted)));
        web.Strict("POST", Path + "/retry", api => api.RetryAsync, manages, Audited.As("table.retry"),
            new("retryTable", "Asks a table's application to retry its parked streams", typeof(TableAccepted))
            {
                CanBeUnchanged = true,
                Query = [new("offset", typeof(long)) { Description = "The event whose timeline is to show the retry" }],
            });
        web.Strict("DELETE", Path, api => api.ForgetAsync, manages, Audited.As("table.forget"),
            new("forgetTable", "Drops a table's last report and its waiting requests", typeof(TableAccepted)));
    }

    private static void RequireApplication(Caller caller, HttpContext context)
    {
        foreach (var (access, keys) in ReportCheck.PermissionsOf(context.RouteValue("topic"), context.RouteValue("table")))
        {
            caller.Require(access, keys);
        }
    }

    private static CommandFailedException Refusal(RejectionReason reason, string message) =>
        new(Failures.Of(new Rejection(reason, message)));

    private static ByteString KeyOf(KnownTable table, TableRequest request) => ByteString.CopyFromUtf8(TableKeys.Of(table.Id, request));

    private async Task ListAsync(HttpContext context)
    {
        var viewer = new Viewer(gate.GrantsOf(context));
        List<TableReply> tables = [];
        foreach (var table in TableMonitoring.ShownTo(viewer, sharing.Board.Of(space)))
        {
            tables.Add(await _replies.OfAsync(table, gate.HidesSpaceDetails(context), context.RequestAborted));
        }

        await HttpReplies.WriteAsync(context, new TableList(tables, TableMonitoring.SpacesWithProblems(sharing.Board, space, viewer)));
    }

    private async Task ReportAsync(HttpContext context)
    {
        var report = await context.BodyAsync<TableReport>();
        var table = new ReportedTable(space, context.RouteValue("topic"), context.RouteValue("table"), report);
        if (ReportCheck.ProblemOf(table) is { } problem)
        {
            throw new BadRequestException(problem);
        }

        await sharing.AddAsync(table);
        await HttpReplies.WriteAsync(context, new TableAccepted(table.Id));
    }

    private async Task RebuildAsync(HttpContext context)
    {
        var tables = Find(context);
        var table = tables[0];
        var source = await _replies.FindTopicAsync(table.Topic, context.RequestAborted);
        if (table.Report.IsProjection && source is { FirstOffset: > 1 and var first })
        {
            var problem = $"topic '{table.Topic}' has lost its events before offset {first}: "
                + "to rebuild without them, call RebuildAsync with that offset in the application";
            await HttpReplies.FailAsync(context, StatusCodes.Status409Conflict, Client.ErrorCodes.Conflict, problem);
            return;
        }

        await RequestAsync(context, tables, TableRequest.Rebuild);
    }

    private Task RetryAsync(HttpContext context)
    {
        if (context.Request.Query["offset"].ToString() is { Length: > 0 } text)
        {
            if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var offset))
            {
                throw new BadRequestException("the offset must be a whole number");
            }

            AuditedCall.NameDetails(("offset", offset));
        }

        var tables = Find(context);
        var unchanged = tables.Exists(table => table.NeedsAttention) ? null : "the table had no parked stream at its last report";
        return tables[0].Report.IsProjection
            ? throw new BadRequestException($"{tables[0].Report.Name} is a projection, which parks no streams")
            : RequestAsync(context, tables, TableRequest.Retry, unchanged);
    }

    private async Task ForgetAsync(HttpContext context)
    {
        var tables = Find(context);
        var deletions =
            from table in tables
            from request in Enum.GetValues<TableRequest>()
            select new Operation { DeleteRange = new() { Key = KeyOf(table, request) } };
        (await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), [.. deletions]), context.RequestAborted)).EnsureSuccess();
        await Task.WhenAll(tables.Select(sharing.ForgetAsync));
        await HttpReplies.WriteAsync(context, new TableAccepted(tables[0].Id));
    }

    private async Task RequestAsync(HttpContext context, List<KnownTable> tables, TableRequest request, string? unchanged = null)
    {
        if (tables.Find(table => TableKeys.IsStandIn(table.Id)) is { Report.Name: var name })
        {
            throw Refusal(RejectionReason.Conflict, $"the application of {name} cannot read its database: repair that first");
        }

        var puts = tables.Select(table => new Operation { Put = new() { Key = KeyOf(table, request) } });
        (await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), [.. puts]), context.RequestAborted)).EnsureSuccess();
        await Changes.WriteAsync(context, new TableAccepted(tables[0].Id), unchanged);
    }

    /// <returns>One table, or the same local table in each instance.</returns>
    private List<KnownTable> Find(HttpContext context)
    {
        var topic = context.RouteValue("topic");
        var name = context.NameInPath("table");
        var found = sharing.Board.Of(space).FindAll(each => each.Topic == topic && (each.Id == name || each.Report.Name == name));
        if (found is [])
        {
            throw Refusal(RejectionReason.NotFound, $"no application has reported a table '{name}' of topic '{topic}'");
        }

        var areCopies = found.TrueForAll(each => each.Report.Instance is not null && each.Report.Context == found[0].Report.Context);
        if (found.Count > 1 && !areCopies)
        {
            throw new BadRequestException(
                $"several databases have a table '{name}': name one of the IDs {string.Join(", ", found.Select(each => each.Id))}");
        }

        return found;
    }
}
