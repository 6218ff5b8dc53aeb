using ActorCluster.Access;
using ActorCluster.Audit;
using ActorCluster.Client.Messages;
using ActorCluster.Core.Schedules;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Core.Auth.KeyAccess;
using static ActorCluster.Routing.AccessRule;
using static ActorCluster.Schedules.Routes.ScheduleTranslation;

namespace ActorCluster.Schedules.Routes;

/// <summary>The routes under <c>/v1/schedules</c>.</summary>
internal sealed class SchedulesApi(IReplica replica, ScheduleService schedules, AuthView auth)
{
    private const string One = "/v1/schedules/{name}";
    private const string Permission = "+schedules/{name}";
    private const int NextShown = 5;
    private const int LargestPage = 200;

    public static void Declare(HttpRoutes<SchedulesApi> web)
    {
        web.Strict("GET", "/v1/schedules", api => api.ListAsync, Request(CheckList), Audited.No,
            new("listSchedules", "Lists schedules by name", typeof(SchedulePage))
            {
                Query = ["prefix", "after", new("limit", typeof(int))],
                IsRead = true,
            });
        web.Strict("PUT", One, api => api.PutAsync, Request(CheckPutAsync), Audited.As("schedule.put"),
            new("putSchedule", "Creates or replaces a schedule", typeof(ScheduleReply), typeof(ScheduleBody)));
        web.Strict("GET", One, api => api.ShowAsync, Needs(Read, Permission), Audited.No,
            new("getSchedule", "Shows a schedule with its next and its latest runs", typeof(ScheduleReply))
            {
                Query = [new("next", typeof(int)) { Description = "How many occurrences to list" }],
                IsRead = true,
            });
        web.Strict("DELETE", One, api => api.DeleteAsync, Needs(Write, Permission), Audited.As("schedule.delete"),
            new("deleteSchedule", "Deletes a schedule; its runs go on", typeof(ScheduleDeleted)));
        web.Strict("POST", $"{One}/pause", api => context => api.PauseAsync(context, isPaused: true), Needs(ReadWrite, Permission),
            Audited.As("schedule.pause"),
            new("pauseSchedule", "Stops a schedule from firing", typeof(ScheduleReply)) { CanBeUnchanged = true });
        web.Strict("POST", $"{One}/resume", api => context => api.PauseAsync(context, isPaused: false), Needs(ReadWrite, Permission),
            Audited.As("schedule.resume"),
            new("resumeSchedule", "Lets a schedule fire again from now on", typeof(ScheduleReply)) { CanBeUnchanged = true });
        web.Strict("POST", $"{One}/trigger", api => api.TriggerAsync, Needs(ReadWrite, Permission), Audited.As("schedule.trigger"),
            new("triggerSchedule", "Fires a schedule now", typeof(ScheduleTriggered)));
    }

    private static void CheckList(Caller caller, HttpContext context) =>
        caller.RequireReadingSome(NamedPermissions.AllUnder($"+schedules/{context.Request.Query["prefix"]}"));

    private static async ValueTask CheckPutAsync(Caller caller, HttpContext context)
    {
        caller.Require(ReadWrite, NamedPermissions.Named($"+schedules/{context.NameInPath("name")}"));
        var spec = ToCore(await PeekAsync(context, TypedBodies.BodyAsync<ScheduleBody>));
        caller.Require(Write, NamedPermissions.Named(ScheduleActions.PermissionOf(spec.Action)));
    }

    private static long? UnlessZero(long value) => value == 0 ? null : value;

    private static string UserOf(HttpContext context) => context.Features.Get<Caller>()?.Owner ?? "";

    private async Task ListAsync(HttpContext context)
    {
        var (query, limit) = (context.Request.Query, Choices.Count(context, "limit", 100, 1, LargestPage));
        var viewer = new Viewer(context.Features.Get<Caller>()?.Grants);
        var page = new SchedulesQuery(query["prefix"].ToString(), query["after"].ToString(), limit + 1);
        var answer = await replica.ReadAsync(context, page with { Includes = name => viewer.MayRead($"+schedules/{name}") });
        var found = ((FoundSchedules)answer.Result!).Schedules;
        var shown = found.Take(limit).Select(schedule => ToReply(schedule, next: 1, recent: 1));
        await HttpReads.WriteAsync(context, answer, new SchedulePage([.. shown], found.Count > limit ? found[limit - 1].Name : null));
    }

    private async Task PutAsync(HttpContext context)
    {
        var put = new PutSchedule(context.NameInPath("name"), ToCore(await context.BodyAsync<ScheduleBody>()), UserOf(context));
        var (timing, action, overlap, missed) = put.Spec;
        AuditedCall.NameDetails(
            ("cron", timing.Cron), ("timeZone", timing.TimeZone), ("everyMs", UnlessZero(timing.EveryMs)),
            ("startUnixMs", UnlessZero(timing.StartUnixMs)), ("endUnixMs", UnlessZero(timing.EndUnixMs)),
            (Words.Of(action.Kind), action.Name), ("eventType", action.EventType), ("version", action.WorkflowVersion),
            ("overlap", overlap), ("missed", missed));
        AuditedCall.NoteHiddenValue(); // The action's input is a payload.
        await HttpReplies.WriteAsync(context, ToReply(await schedules.PutAsync(put, context.RequestAborted), NextShown));
    }

    private async Task ShowAsync(HttpContext context)
    {
        var next = Choices.Count(context, "next", NextShown, 0, 1000);
        var answer = await replica.ReadAsync(context, new ScheduleQuery(context.NameInPath("name")));
        await (answer.Result is FoundSchedules { Schedules: [var found] }
            ? HttpReads.WriteAsync(context, answer, ToReply(found, next))
            : HttpReplies.FailAsync(context, answer.Rejection!));
    }

    private async Task DeleteAsync(HttpContext context)
    {
        var name = context.NameInPath("name");
        await schedules.ChangeAsync(new DeleteSchedule(name), context.RequestAborted);
        await HttpReplies.WriteAsync(context, new ScheduleDeleted(name));
    }

    private async Task PauseAsync(HttpContext context, bool isPaused)
    {
        var name = context.NameInPath("name");
        var before = await replica.ReadAsync(new ScheduleQuery(name), Consistency.Linearizable, context.RequestAborted);
        var changed = await schedules.ChangeAsync(new PauseSchedule(name, isPaused), context.RequestAborted);
        var wasSo = before.Result is FoundSchedules { Schedules: [var found] } && found.IsPaused == isPaused;
        await Changes.WriteAsync(context, ToReply(changed!, NextShown), wasSo ? Changes.OfPause("the schedule", isPaused) : null);
    }

    /// <summary>The run has the caller's permissions. They are checked here, against the very action that is performed.</summary>
    private async Task TriggerAsync(HttpContext context)
    {
        var answer =
            await replica.ReadAsync(new ScheduleQuery(context.NameInPath("name")), Consistency.Linearizable, context.RequestAborted);
        if (answer.Result is not FoundSchedules { Schedules: [var found] })
        {
            await HttpReplies.FailAsync(context, answer.Rejection!);
            return;
        }

        var (user, needed) = (UserOf(context), ScheduleActions.PermissionOf(found.Spec.Action));
        if (OwnerRights.Problem(auth.Current.State, user, Write, needed) is { } denied)
        {
            var code = Client.ErrorCodes.PermissionDenied;
            await HttpReplies.FailAsync(context, StatusCodes.Status403Forbidden, code, $"permission denied: {denied}");
            return;
        }

        var id = await schedules.TriggerAsync(found, user, context.RequestAborted);
        await HttpReplies.WriteAsync(context, new ScheduleTriggered(id));
    }
}
