using System.Text.Json;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Spaces;
using ActorCluster.Events;
using ActorCluster.Settings;
using ActorCluster.Spaces.Transport;
using Google.Protobuf;

namespace ActorCluster.Spaces.Forwarding;

internal enum ForwardVerb
{
    BeginAtFirst,
    BeginNow,
    Fetch,
    End,
}

/// <summary>A request to the space that a rule copies from.</summary>
/// <param name="Verb">What is asked.</param>
/// <param name="Rule">The rule, with its position.</param>
/// <param name="TargetSpace">The space that has the rule.</param>
/// <param name="MaxEvents">The most events that a fetch returns.</param>
internal sealed record ForwardRequest(ForwardVerb Verb, ForwardRule Rule, string TargetSpace, int MaxEvents = 0);

/// <summary>
/// The source's side of forwarding. A consumer group there follows the rule's position, so that the source shows its lag, and a topic that
/// removes consumed events waits for it.
/// </summary>
internal sealed class ForwardSource(TopicService topics, RequestSettings limits)
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);

    /// <summary>Answers <see cref="RelayProtocol.Events"/>.</summary>
    public async Task ServeAsync(RelayCall call)
    {
        var request = JsonSerializer.Deserialize<ForwardRequest>((await call.RequireAsync()).Span)!;
        var (rule, calls, publishes) = (request.Rule, topics.Calls, new Machine.Wire.Command());
        var group = $"forward:{request.TargetSpace}:{(rule.Topic.Length < 100 ? rule.Topic : $"{StableId.Of([rule.Topic]):x}")}";
        var bounds = await calls.AskAsync<OffsetResult>(new OffsetQuery(rule.SourceTopic, StartAt.Now), Consistency.Lease, call.Aborted);
        switch (request.Verb)
        {
            case ForwardVerb.End when (await FindAsync(calls, rule, group, Consistency.Linearizable, call.Aborted)).Exists == true:
                await calls.ChangeAsync(new DeleteGroup(rule.SourceTopic, group), call.Aborted);
                break;
            case ForwardVerb.BeginAtFirst or ForwardVerb.BeginNow:
                rule = rule with { Position = (request.Verb == ForwardVerb.BeginNow ? bounds.Offset : bounds.First).Value - 1 };
                var from = StartAt.Offset(rule.Position + 1);
                await calls.ChangeAsync(new ConfigureGroup(rule.SourceTopic, group, GroupOptions.Default, from), call.Aborted);
                break;
            case ForwardVerb.Fetch:
                await CheckAsync(calls, rule, bounds, call.Aborted);
                var holding = HoldAsync(calls, rule, group, call.Aborted);
                var events = await FetchAsync(request, call.Aborted);
                await holding;
                rule = events is [.., var last] ? rule with { Position = last.Offset.Value, PositionUnixMs = last.AtUnixMs } : rule;
                publishes.Operations.Add(PublishesOf(rule.Topic, events).Select(TopicService.OperationOf));
                break;
        }

        await call.SendAsync(JsonSerializer.SerializeToUtf8Bytes(rule));
        await call.SendAsync(publishes.ToByteArray());
    }

    private static async Task CheckAsync(GroupCalls calls, ForwardRule rule, OffsetResult bounds, CancellationToken cancellation)
    {
        const string Remedy = "delete the rule and add it again to go on";
        if (bounds.First.Value > rule.Position + 1)
        {
            throw new RelayException($"the source has removed its events {rule.Position + 1} to {bounds.First.Value - 1}; {Remedy}");
        }

        var query = new EventsQuery(rule.SourceTopic, new(Math.Max(1, rule.Position)), 1, 1) { SkipsRemoved = true };
        var last = rule.PositionUnixMs == 0 ? [] : (await calls.AskAsync<EventsResult>(query, Consistency.Local, cancellation)).Events;
        if (bounds.Offset.Value <= rule.Position
            || (last is [{ IsGap: false } known] && known.Offset.Value == rule.Position && known.AtUnixMs != rule.PositionUnixMs))
        {
            throw new RelayException($"the source lacks the forwarded event {rule.Position}, as after a restore; {Remedy}");
        }
    }

    /// <summary>Never creates the group: a fetch that outlives its rule would leave one behind.</summary>
    private static async Task HoldAsync(GroupCalls calls, ForwardRule rule, string group, CancellationToken cancellation)
    {
        if (await FindAsync(calls, rule, group, Consistency.Local, cancellation) is { Exists: true } found
            && found.Position.Value != rule.Position)
        {
            await calls.ChangeAsync(new SeekGroup(rule.SourceTopic, group, StartAt.Offset(rule.Position + 1)), cancellation);
        }
    }

    private static Task<GroupResult> FindAsync(
        GroupCalls calls, ForwardRule rule, string group, Consistency level, CancellationToken cancellation) =>
        calls.AskAsync<GroupResult>(new GroupQuery(rule.SourceTopic, group) { WithExistence = true }, level, cancellation);

    private async Task<IReadOnlyList<Event>> FetchAsync(ForwardRequest request, CancellationToken cancellation)
    {
        var rule = request.Rule;
        var query = new EventsQuery(rule.SourceTopic, new(rule.Position + 1), request.MaxEvents, limits.MaxBytes / 2);
        using var news = topics.NewsOf(rule.SourceTopic);
        if ((await topics.Calls.AskAsync<EventsResult>(query, Consistency.Local, cancellation)).Events is [_, ..] events)
        {
            return events;
        }

        await news.WaitAsync(Wait, topics.Calls.Time, cancellation);
        return (await topics.Calls.AskAsync<EventsResult>(query, Consistency.Local, cancellation)).Events;
    }

    /// <summary>Events of one trace share an operation. Message IDs stay behind: they are unique only in their own topic.</summary>
    private static List<Publish> PublishesOf(string topic, IReadOnlyList<Event> events)
    {
        List<Publish> publishes = [];
        List<NewEvent> run = [];
        foreach (var each in events.Where(each => !each.IsErased))
        {
            if (publishes is not [.., var last] || last.Trace != each.Trace)
            {
                publishes.Add(new(topic, run = []) { Trace = each.Trace });
            }

            var copy = new NewEvent(each.Type, each.Key, each.Data) { Headers = each.Headers, IsBinary = each.IsBinary };
            run.Add(copy with { ExpiresAfterMs = each.ExpiresAfterMs });
        }

        return publishes;
    }
}
