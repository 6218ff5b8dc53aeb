using ActorCluster.Client.Administration;
using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Spaces.Pausing;

/// <summary>The routes that pause and resume a space or the cluster.</summary>
internal sealed class PauseApi(PlanView plans, PauseView pause)
{
    public static void Declare(HttpRoutes<PauseApi> web)
    {
        web.Strict("GET", "/v1/cluster/pause", api => api.ShowAsync, Root, Audited.No,
            new("getPauses", "Shows whether the cluster or any space is paused", typeof(PauseStatus)));
        web.Strict("PUT", "/v1/cluster/pause", api => context => api.SetAsync(context, space: null, isPaused: true), Root,
            Audited.As("cluster.pause"),
            new("pauseCluster", "Stops the automatic work of all spaces", typeof(PauseStatus)) { CanBeUnchanged = true });
        web.Strict("DELETE", "/v1/cluster/pause", api => context => api.SetAsync(context, space: null, isPaused: false), Root,
            Audited.As("cluster.resume"),
            new("resumeCluster", "Resumes all spaces that were not paused by name", typeof(PauseStatus)) { CanBeUnchanged = true });
        web.Strict("PUT", "/v1/spaces/{space}/pause", api => context => api.SetSpaceAsync(context, isPaused: true), Root,
            Audited.As("space.pause"),
            new("pauseSpace", "Stops a space's automatic work", typeof(PauseStatus)) { CanBeUnchanged = true });
        web.Strict("DELETE", "/v1/spaces/{space}/pause", api => context => api.SetSpaceAsync(context, isPaused: false), Root,
            Audited.As("space.resume"),
            new("resumeSpace", "Resumes a space", typeof(PauseStatus)) { CanBeUnchanged = true });
    }

    private async Task ShowAsync(HttpContext context)
    {
        await plans.ReadAsync(Consistency.Linearizable, context.RequestAborted);
        await ReplyAsync(context);
    }

    private async Task SetSpaceAsync(HttpContext context, bool isPaused)
    {
        var space = context.NameInPath("space");
        var plan = await plans.ReadAsync(Consistency.Linearizable, context.RequestAborted);
        if (space != Space.Default && plan.Find(space) is null)
        {
            await HttpReplies.FailAsync(context, new Rejection(RejectionReason.NotFound, plan.AbsenceOf(space)));
        }
        else if (!isPaused && pause.IsClusterPaused)
        {
            const string Problem = "the whole cluster is paused: pause the spaces that must wait by name, and run 'actorcluster resume'";
            await HttpReplies.FailAsync(context, new Rejection(RejectionReason.Conflict, Problem));
        }
        else
        {
            await SetAsync(context, space, isPaused);
        }
    }

    private async Task SetAsync(HttpContext context, string? space, bool isPaused)
    {
        await plans.ReadAsync(Consistency.Linearizable, context.RequestAborted);
        var wasSo = (space is null ? pause.IsClusterPaused : pause.Spaces.Contains(space)) == isPaused;
        await plans.PauseAsync(space, isPaused, context.RequestAborted);
        await ReplyAsync(context, wasSo ? Changes.OfPause(space is null ? "the cluster" : $"space {space}", isPaused) : null);
    }

    private Task ReplyAsync(HttpContext context, string? unchanged = null) =>
        Changes.WriteAsync(context, new PauseStatus(pause.IsClusterPaused, pause.Spaces), unchanged);
}
