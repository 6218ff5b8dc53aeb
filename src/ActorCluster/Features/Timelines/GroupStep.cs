using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Timelines;

namespace ActorCluster.Timelines;

/// <summary>A group's state for one event. Its effects are its handler's commits and its dead letter.</summary>
internal sealed class GroupStep(TimelineSource source, EventStep handled, GroupState state, IReadOnlyList<LinkedCommit> commits)
    : TimelineStep(ItemOf(handled.Topic, state, source.HidesReasons))
{
    public override string Identity => $"group {state.Group}";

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
                behind is null ? null : $"behind #{behind} of the same key",
                isPending && state.IsPaused ? "the group is paused" : null,
                isPending && state.LacksMembers ? "the group has no members" : null),
        };
    }
}
