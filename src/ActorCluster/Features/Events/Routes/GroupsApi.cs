using System.Runtime.InteropServices;
using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Kafka;
using ActorCluster.Http;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Events.Routes;

/// <summary>Consumer groups over HTTP. <see cref="EventRoutes"/> has the routes.</summary>
internal sealed class GroupsApi(
    IReplica replica, TopicService topics, ReplicaGroup replicas, AccessGate gate, EventSettings settings, TimeProvider time)
{
    public async Task ListAsync(HttpContext context)
    {
        var page = NamePage.Of(context);
        var query = new GroupStatusQuery(context.Topic()) { Prefix = page.Prefix, From = page.From, Limit = page.ToRead };
        var answer = await replica.ReadAsync(context, query);
        var (groups, last) = (GroupStatuses)answer.Result!;
        var shown = await Task.WhenAll(groups.Take(page.Limit).Select(group => ReplyAsync(context, group, last)));
        await HttpReads.WriteAsync(context, answer, new GroupsReply(shown, page.Next(groups, each => each.Group)));
    }

    /// <summary>A group that does not exist stands at 0.</summary>
    public async Task ShowAsync(HttpContext context)
    {
        var answer = await replica.ReadAsync(context, new GroupStatusQuery(context.Topic(), context.Group()));
        var (groups, last) = (GroupStatuses)answer.Result!;
        await HttpReads.WriteAsync(context, answer, groups is [var group]
            ? await ReplyAsync(context, group, last)
            : new GroupReply(0, last.Value, null, context.Group(), Exists: false, last.Value, 0, 0, [], null));
    }

    public async Task ConfigureAsync(HttpContext context)
    {
        var body = await context.JsonOrEmptyAsync();
        var configure = new ConfigureGroup(context.Topic(), context.Group(), OptionsIn(body), context.From());
        EventRequests.Addressable(configure.Options.DeadLetterTopic ?? "");
        if (await ProblemOfAsync(context, configure.Options.Filter, Consistency.Linearizable) is { } problem)
        {
            throw new BadRequestException($"the filter is invalid: {problem}");
        }

        string[] warnings = configure.Options.Webhook switch
        {
            { Secret: { } secret } when secret.IndexOf(Webhook.SecretPrefix, StringComparison.Ordinal) > 0 && !secret.StartsWith('{') =>
                [$"the secret is used as plain text: if it is base64, leave out what stands before {Webhook.SecretPrefix}"],
            _ => [],
        };
        await OptionRequests.ApplyAsync(context, topics.Calls, configure, body, warnings);
    }

    public async Task DeleteAsync(HttpContext context)
    {
        await ChangeAsync(context, new DeleteGroup(context.Topic(), context.Group()));
        await HttpReplies.WriteAsync(context, new DeletedReply());
    }

    public async Task ReceiveAsync(HttpContext context)
    {
        var body = await context.BodyAsync<ReceiveBody>();
        var receive = new ReceiveEvents(context.Topic(), context.Group(), body.Member, body.Max)
        {
            RedeliverAfterMs = body.RedeliverAfterMs,
            OnePerKey = body.OnePerKey ?? false,
            Rejoin = body.Rejoin,
            CreateAt = !body.Create ? null : body.From is { } from ? EventRequests.StartOf("from", from) : StartAt.First,
        };
        var received = await topics.Calls.ReceiveAsync(
            receive, context.WaitOf(body.WaitMs), context.RequestAborted, guardsUpTo: body.OnePerKey is null);
        var events = received.Events.Select(each => new EventReply(each.Event, each.Delivery));
        var noLeader = received.Events.Count == 0 && replicas.Leader is null;
        await HttpReplies.WriteAsync(context, new ReceivedReply(received.Generation, received.RedeliverAfterMs, events, noLeader));
    }

    public async Task SettleAsync(HttpContext context, Settlement outcome)
    {
        var body = TypedBodies.Read<SettleBody>(WithReadableReason(await context.JsonOrEmptyAsync()));
        var settle = new SettleEvents(context.Topic(), context.Group(), body.Member, body.Generation, outcome, body.Offsets ?? [])
        {
            UpTo = body.UpTo,
            DelayMs = body.DelayMs,
            Reason = body.Reason ?? "",
        };
        var settled = body.Deliveries is { } deliveries
            ? await topics.Calls.RefuseAsync(settle, deliveries, context.RequestAborted)
            : await ChangeAsync(context, settle);
        await HttpReplies.WriteAsync(context, new SettledReply(settled.Position.Value, settled.Count, settled.NotHeld));
    }

    public async Task DeclareAsync(HttpContext context)
    {
        var body = await context.BodyAsync<DeclareBody>();
        var declare = new DeclareInterest(context.Topic(), context.Group(), body.Member, body.Filter, body.HandledTypes ?? [])
        {
            MayCreate = body.Create,
        };
        await ChangeAsync(context, body.IgnoredTypes is [_, ..] ignored ? declare with { IgnoredTypes = ignored } : declare);
        await HttpReplies.WriteAsync(context, new DeclaredReply(IsDeclared: true));
    }

    public async Task LeaveAsync(HttpContext context)
    {
        var body = await context.BodyAsync<LeaveBody>();
        var left = await ChangeAsync(context, new LeaveGroup(context.Topic(), context.Group(), body.Member, body.Generation));
        await HttpReplies.WriteAsync(context, new PositionReply(left.Position.Value));
    }

    public async Task SeekAsync(HttpContext context)
    {
        var to = EventRequests.StartOf("to", (await context.BodyAsync<SeekBody>()).To);
        var moved = await ChangeAsync(context, new SeekGroup(context.Topic(), context.Group(), to));
        await HttpReplies.WriteAsync(context, new PositionReply(moved.Position.Value));
    }

    public async Task PauseAsync(HttpContext context, bool isPaused)
    {
        var wasSo = (await FindAsync(context))?.IsPaused == isPaused;
        var changed = await ChangeAsync(context, new PauseGroup(context.Topic(), context.Group(), isPaused));
        await Changes.WriteAsync(context, new PositionReply(changed.Position.Value), wasSo ? Changes.OfPause("the group", isPaused) : null);
    }

    public async Task DismissAsync(HttpContext context)
    {
        var unchanged = await FindAsync(context) is { Missed: 0 } ? "the group had no missed events" : null;
        var changed = await ChangeAsync(context, new DismissMissed(context.Topic(), context.Group()));
        await Changes.WriteAsync(context, new PositionReply(changed.Position.Value), unchanged);
    }

    public async Task RedriveAsync(HttpContext context)
    {
        var body = await context.BodyAsync<RedriveBody>();
        var redriven = await topics.Calls.RedriveAsync(
            context.Topic(), context.Group(), body.Offsets, body.Discard, context.RequestAborted);
        var unchanged = redriven is { Count: 0, Gone: 0 } && body.Offsets is not [] ? "none was left of the group's dead letters" : null;
        await Changes.WriteAsync(context, new RedrivenReply(redriven.Count, redriven.Gone), unchanged);
    }

    public async Task FetchAsync(HttpContext context)
    {
        var body = await JsonBodies.ReadAsync(context);
        var wait = context.WaitOf(JsonBodies.Number(body, "waitMs", 0));
        var redeliverAfter = JsonBodies.Optional(body, "redeliverAfterMs") is null
            ? (TimeSpan?)null
            : TimeSpan.FromMilliseconds(JsonBodies.Number(body, "redeliverAfterMs", 1, EventRules.MaxRedeliverAfterMs));
        var member = JsonBodies.Text(body, "member");
        var max = (int)Math.Clamp(JsonBodies.Number(body, "max", EventRequests.DefaultPage), 1, int.MaxValue);
        var answer = await topics.FetchAsync(
            context.Topic(), context.Group(), member, max, wait, redeliverAfter, context.RequestAborted);
        var fetched = answer.EnsureSuccess().Results[0].Fetched;
        var isBusy = fetched.BusyWith.Length > 0;
        await HttpReplies.WriteAsync(context, new FetchedReply(
            fetched.Events.Select(each => new EventReply(EventsTranslation.ToCore(each))),
            fetched.Position,
            isBusy ? fetched.BusyWith : null,
            isBusy ? DateTimeOffset.FromUnixTimeMilliseconds(fetched.BusyUntilUnixMs) : null,
            NoLeader: fetched.Events.Count == 0 && replicas.Leader is null,
            IgnoredNames.InQuery(context).Concat(IgnoredNames.InBody(body, "member", "max", "waitMs", "redeliverAfterMs")).ForReply()));
    }

    public async Task AcknowledgeAsync(HttpContext context)
    {
        var body = await JsonBodies.ReadAsync(context);
        var (member, offset) = (JsonBodies.Text(body, "member"), new Offset(JsonBodies.Number(body, "offset", null)));
        var answer = await topics.AcknowledgeAsync(context.Topic(), context.Group(), member, offset, context.RequestAborted);
        await HttpReplies.WriteAsync(context, new PositionReply(answer.EnsureSuccess().Results[0].Acknowledged.Position));
    }

    private async Task<GroupStatus?> FindAsync(HttpContext context)
    {
        var query = new GroupStatusQuery(context.Topic(), context.Group());
        var answer = await replica.ReadAsync(query, Consistency.Linearizable, context.RequestAborted);
        return (answer.Result as GroupStatuses)?.Groups.FirstOrDefault();
    }

    /// <summary>A Kafka group has its members for all its topics together.</summary>
    private async Task<GroupReply> ReplyAsync(HttpContext context, GroupStatus group, Offset last)
    {
        if (group.KafkaGroup is { } name)
        {
            var query = new KafkaGroupQuery(name);
            var view = (await topics.Calls.AskAsync<Found<GroupView>>(query, Consistency.Local, context.RequestAborted)).Value;
            var kafka = view.Group.Advance(Math.Max(view.NowUnixMs, time.GetUtcNow().ToUnixTimeMilliseconds()));
            group = group with { Members = [.. kafka.Members.Keys.Select(id => new GroupMemberStatus(id, kafka.Generation, 0))] };
        }

        var problem = await ProblemOfAsync(context, group.Options.Filter, Consistency.Local);
        return ReplyOf(context, group, last) with { FilterProblem = problem };
    }

    private async Task<string?> ProblemOfAsync(HttpContext context, GroupFilter? filter, ReadDemand level)
    {
        if (filter is not { Where.Length: > 0 })
        {
            return null;
        }

        var query = new FilterProblemQuery(context.Topic(), filter);
        return (await topics.Calls.AskAsync<FilterProblem>(query, level, context.RequestAborted)).Message;
    }

    /// <summary>
    /// The rules give the nodes' hold time only to a group without any option, so other groups get it here. For a web hook the field is
    /// the time limit of a request, which that setting is not about.
    /// </summary>
    private GroupOptions OptionsIn(JsonElement body)
    {
        var options = TypedBodies.Read<GroupOptions>(body);
        if (JsonBodies.Optional(body, "maxBackoffMs") is null)
        {
            options = options with { MaxBackoffMs = Math.Max(options.MaxBackoffMs, options.BackoffMs) };
        }

        return JsonBodies.Optional(body, "redeliverAfterMs") is null && options.Webhook is null && options != new GroupOptions()
            ? options with { RedeliverAfterMs = (long)settings.RedeliverAfter.TotalMilliseconds }
            : options;
    }

    /// <summary>A consumer that cuts its error message inside an emoji must still be able to refuse the event.</summary>
    private static JsonElement WithReadableReason(JsonElement body) =>
        JsonMarshal.GetRawUtf8Value(body) is var json && json.IndexOf("\"reason\""u8) >= 0
            ? JsonElement.Parse(JsonText.EscapeHalves(json.ToArray()).Span)
            : body;

    /// <summary>The reason of a failure can name a web hook's host, or quote what only a consumer may know.</summary>
    private static GroupStatus WithoutDetails(GroupStatus group) => group with
    {
        Options = group.Options.Webhook is { } hook ? group.Options with { Webhook = hook with { Url = "", Secret = "" } } : group.Options,
        Failing = group.Failing is { } failing ? failing with { Reason = "" } : null,
    };

    private GroupReply ReplyOf(HttpContext context, GroupStatus group, Offset last) =>
        GroupReply.Of(gate.HidesSpaceDetails(context) ? WithoutDetails(group) : group, last);

    private Task<TopicChanged> ChangeAsync(HttpContext context, GroupChange change) =>
        topics.Calls.ChangeAsync(change, context.RequestAborted);
}
