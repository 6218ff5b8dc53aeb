using ActorCluster.Access;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Workflows;
using ActorCluster.Events;
using ActorCluster.Http;
using ActorCluster.Sagas;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.Dashboard;

/// <summary>The application's work in one space. Lists and totals include only what the caller may read.</summary>
internal sealed class PageWork(
    IReplica replica, NodeView view, GroupSurvey survey, AccessGate gate, Func<Viewer, IEnumerable<string>> viewsInUse)
{
    private const int GroupsInOverview = 5;

    /// <summary><c>GET /ui/api/work</c>.</summary>
    public async Task ReadAsync(HttpContext context)
    {
        var viewer = new Viewer(gate.GrantsOf(context));
        var workflows = (WorkflowCounts)(await replica.ReadAsync(context, new WorkflowCountsQuery())).Result!;
        var byStatus = workflows.ByStatus.ToDictionary(each => Words.Of(each.Key), each => each.Value);
        var groups = await survey.ReadAsync(viewer, context.RequestAborted);
        await HttpReplies.WriteAsync(context, new
        {
            views = viewsInUse(viewer).ToList(),
            workflows = viewer.MayRead("+workflows/") ? byStatus : [],
            definitions = viewer.NamesUnder("+sagas/"),
            sagas = SagaMonitoring.CountsShownTo(viewer, view),
            consumers = GroupTotals.Of(groups),
            groups = Worst(context, groups, GroupsInOverview),
        });
    }

    /// <summary><c>GET /ui/api/groups?problem=&amp;name=</c>: the name is a part of a group's or its topic's.</summary>
    public async Task GroupsAsync(HttpContext context)
    {
        Func<GroupProgress, bool> hasProblem = context.Request.Query["problem"].ToString() switch
        {
            "" => _ => true,
            "failing" => group => group.Failing is not null,
            "dead" => group => group.DeadLetters > 0,
            "lag" => group => group.Lag > 0,
            _ => throw new BadRequestException("the problem must be failing, dead or lag"),
        };
        var name = context.Request.Query["name"].ToString();
        var groups = await survey.ReadAsync(new(gate.GrantsOf(context)), context.RequestAborted);
        var matches = groups.FindAll(group => hasProblem(group) && (HasName(group.Group) || HasName(group.Topic)));
        await HttpReplies.WriteAsync(context, new { groups = Worst(context, matches, PageApi.RowsPerPage), count = matches.Count });

        bool HasName(string text) => text.Contains(name, StringComparison.OrdinalIgnoreCase);
    }

    private static GroupProgress WithoutReason(GroupProgress group) =>
        group.Failing is { } failing ? group with { Failing = failing with { Reason = "" } } : group;

    private List<GroupProgress> Worst(HttpContext context, IEnumerable<GroupProgress> groups, int count)
    {
        var worst = groups.OrderBy(group => group.Failing is null)
            .ThenByDescending(group => group.DeadLetters)
            .ThenByDescending(group => group.Lag)
            .ThenBy(group => group.Topic, StringComparer.Ordinal)
            .ThenBy(group => group.Group, StringComparer.Ordinal)
            .Take(count);
        return [.. gate.HidesSpaceDetails(context) ? worst.Select(WithoutReason) : worst];
    }
}

internal sealed record GroupTotals(int Groups, int Failing, long Lag, long DeadLetters)
{
    public static GroupTotals Of(List<GroupProgress> groups) => new(
        groups.Count, groups.Count(group => group.Failing is not null), groups.Sum(group => group.Lag),
        groups.Sum(group => (long)group.DeadLetters));
}
