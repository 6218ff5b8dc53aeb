using ActorCluster.Access;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Events.Search;
using ActorCluster.Core.Timelines;
using ActorCluster.Events;

namespace ActorCluster.Timelines;

/// <summary>A group's state for one event. Its effects are its handler's commits and its dead letter.</summary>
internal sealed class GroupStep(TimelineSource source, EventStep handled, GroupState state, IReadOnlyList<LinkedCommit> commits)
    : TimelineStep(ItemOf(handled.Topic, state, source.HidesReasons) with { Repairs = RepairsOf(source, handled, state) })
{
    private const string Redrive = "group.redrive";
    private const int MaxSearchedBytes = 1 << 20;

    public GroupState State => state;

    public EventStep Event => handled;

    public IReadOnlyList<LinkedCommit> Commits => commits;

    public override string Identity => $"group {state.Group}";

    public override ActionFilter Actions => new([Redrive], [TargetOf(discards: false), TargetOf(discards: true)], handled.AtUnixMs);

    public static bool IsDiscard(AuditedChange change) =>
        change.Action == Redrive && change.Target.EndsWith(TopicKinds.DiscardMark, StringComparison.Ordinal);

    /// <summary>A redrive of all dead letters names no offset. It concerns this event if that has died since its last redrive.</summary>
    public override async Task<List<AuditRecord>> ChooseAsync(List<AuditRecord> matches)
    {
        var deathsUnixMs = matches.Exists(IsOfAll) ? await FindDeathsAsync() : [];
        List<AuditRecord> chosen = [];
        foreach (var record in matches)
        {
            var lastUnixMs = chosen is [.., var last] ? last.Id.AtUnixMs : 0;
            var wasDead = deathsUnixMs.Exists(death => death > lastUnixMs && death <= record.Id.AtUnixMs);
            if (IsOfAll(record) ? wasDead : EventDetails.NameOffset(record.Change.Details, handled.Offset))
            {
                chosen.Add(record);
            }
        }

        return chosen;
    }

    public override Task<TimelineStep?> CauseAsync() => Task.FromResult<TimelineStep?>(handled);

    public override async Task<List<TimelineStep>> EffectsAsync()
    {
        List<TimelineStep> effects = [.. Limited(commits).Select(commit => new CommitStep(source, commit))];
        if (state.DeadLetter is { } copy && await EventStep.FindAsync(source, copy.Topic, copy.Offset) is { } letter)
        {
            effects.Add(letter);
        }

        return effects;
    }

    private static bool IsOfAll(AuditRecord record) => record.Change.Details == EventDetails.AllOffsets;

    private static TimelineRepair[]? RepairsOf(TimelineSource source, EventStep handled, GroupState state) =>
        state.State == DeliveryState.Dead && source.MayWrite(NamedPermissions.Named($"+groups/{handled.Topic}/{state.Group}"))
            ? [new(RepairAction.Redrive) { Offset = handled.Offset }]
            : null;

    private static TimelineItem ItemOf(string topic, GroupState state, bool hidesReason)
    {
        var isPending = state.State is DeliveryState.Waiting or DeliveryState.Retrying;
        var behind = isPending ? state.Behind : null;
        return new(ItemKind.Group, state.Group)
        {
            Topic = topic,
            Offset = behind,
            Id = state.Group,
            State = Words.Of(state.State),
            Error = hidesReason ? null : state.Failing?.Reason,
            DueAt = state.Failing?.RetryAt,
            Note = Excerpts.Join(
                state.Failing is { } failing ? $"attempt {failing.Failures} has failed" : null,
                hidesReason && state.Failing is not null ? "only an administrator sees why" : null,
                state.HoldsKey ? "it holds its key, so later events wait" : null,
                behind is null ? null : $"behind #{behind} of the same key",
                isPending && state.IsPaused ? "the group is paused" : null,
                isPending && state.LacksMembers ? "the group has no members" : null),
        };
    }

    private string TargetOf(bool discards) => TopicKinds.RedriveTarget(handled.Topic, state.Group, discards);

    /// <summary>The times of the event's copies, as far as one step of a search in the dead-letter topic finds them.</summary>
    private async Task<List<long>> FindDeathsAsync()
    {
        if (state.DeadLetterTopic is not { } topic)
        {
            return [];
        }

        var search = new SearchQuery(topic, MaxEffects, MaxSearchedBytes)
        {
            SinceUnixMs = handled.AtUnixMs,
            Filter = new(new() { Where = [$"@headers['dead-letter-offset'] = '{handled.Offset}'"] }),
        };
        var copies = (await source.AskAsync<SearchStep>(search)).Hits.Select(hit => hit.Event);
        var origin = (handled.Topic, state.Group, handled.Offset);
        return [.. copies.Where(copy => DeadLetterEvents.OriginOf(copy) == origin).Select(copy => copy.AtUnixMs)];
    }
}
