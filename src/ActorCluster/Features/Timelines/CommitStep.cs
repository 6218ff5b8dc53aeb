using ActorCluster.Access;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Timelines;
using ActorCluster.Core.Workflows;
using ActorCluster.Workflows;

namespace ActorCluster.Timelines;

/// <summary>A commit. Its cause is a group, a workflow, a schedule or an entity, and its effects are its writes.</summary>
internal sealed class CommitStep(TimelineSource source, LinkedCommit commit)
    : TimelineStep(new(ItemKind.Commit, "") { At = TimeOf(commit.AtUnixMs), HasMore = commit.IsPartial })
{
    public override string Identity => $"commit {commit.Number}";

    public override async Task<TimelineStep?> CauseAsync() => commit.Parts.Find(part => part.IsCause) switch
    {
        HandledPart handled when await EventStep.FindAsync(source, handled.Topic, handled.Offset) is { } cause =>
            await cause.GroupAsync(handled.Group),
        InstancePart workflow => await InstanceAsync(workflow),
        SchedulePart(var name) when source.MayRead(NamedPermissions.Named($"+schedules/{name}")) =>
            new TimelineStep(new(ItemKind.Schedule, name) { Id = name }),
        EntityPart(var id) when source.MayRead(WorkflowPermissions.Of($"@{WorkflowNames.EntityName(id)}")) =>
            new TimelineStep(new(ItemKind.Entity, id) { Id = id }),
        _ => null,
    };

    public override async Task<List<TimelineStep>> EffectsAsync()
    {
        List<TimelineStep> effects = [];
        foreach (var part in commit.Parts.Where(part => !part.IsCause))
        {
            if (effects.Count >= 3 * MaxEffects)
            {
                MarkIncomplete();
                break;
            }

            effects.AddRange(Limited(await StepsOfAsync(part)));
        }

        return effects;
    }

    private async Task<List<TimelineStep>> StepsOfAsync(CommitPart part) => part switch
    {
        EventsPart events => await EventsAsync(events),
        DelayedPart delayed when !source.IsRestricted && source.MayReadTopic(delayed.Topic) => await DelayedAsync(delayed),
        KeysPart keys => await KeysAsync(keys),
        InstancePart instance when await InstanceAsync(instance) is { } step => [step],
        _ => [],
    };

    private async Task<List<TimelineStep>> EventsAsync(EventsPart part)
    {
        List<TimelineStep> steps = [];
        for (var offset = part.First; offset <= Math.Min(part.Last, part.First + MaxEffects); offset++)
        {
            if (await EventStep.FindAsync(source, part.Topic, offset) is { } step)
            {
                steps.Add(step);
            }
        }

        return steps;
    }

    /// <summary>The readers of a topic cannot read an event before it is due, so only administrators see it.</summary>
    private async Task<List<TimelineStep>> DelayedAsync(DelayedPart part)
    {
        var waiting = await source.AskAsync<CommitDelays>(new CommitDelaysQuery(commit.Number, part, MaxEffects + 1));
        var item = new TimelineItem(ItemKind.Delayed, part.Topic) { Topic = part.Topic, DueAt = TimeOf(part.DueUnixMs) };
        var items = waiting.Events
            .Select(each => item with { Note = Excerpts.OfEvent(each.Type, each.Key), Data = Excerpts.Of(each.Data) });
        return [.. items.Select(each => new TimelineStep(each))];
    }

    private async Task<List<TimelineStep>> KeysAsync(KeysPart part)
    {
        var found = await source.AskAsync<CommitKeys>(new CommitKeysQuery(part, MaxEffects + 1, source.MayRead));
        var items = found.Writes.Select(write => new TimelineItem(ItemKind.Key, Excerpts.Of(write.Key))
        {
            Id = Convert.ToBase64String(write.Key.Span),
            State = write.IsDeletion ? "deleted" : "put",
            Data = write.IsDeletion ? null : Excerpts.Of(write.Value),
        });
        if (found.IsCompacted && (found.Writes.Count > 0 || !source.IsRestricted))
        {
            items = items.Append(new(ItemKind.Note, $"revision {part.Revision} is compacted, so keys that were changed later are missing"));
        }

        return [.. items.Select(item => new TimelineStep(item))];
    }

    private async Task<TimelineStep?> InstanceAsync(InstancePart part)
    {
        if (part.Role == InstanceRole.SagaStarted)
        {
            return part.IsPurged ? null : await SagaAsync(part.Id);
        }

        var workflow = part.IsPurged ? WorkflowStep.Purged(source) : await WorkflowStep.FindAsync(source, part.Id);
        if (workflow is null || part.IsPurged || part.Role != InstanceRole.Signaled)
        {
            return workflow;
        }

        return new(new(ItemKind.Signal, $"{part.SignalName} to {workflow.Item.Title}") { Id = part.Id, At = Item.At });
    }

    private async Task<TimelineStep?> SagaAsync(string id)
    {
        var saga = (await source.FindAsync<SagaQueryResult>(new SagaQuery(id)))?.Saga;
        if (saga is null || !source.MayRead(NamedPermissions.SagasOf(saga.Definition)))
        {
            return null;
        }

        var failure = saga.Status == SagaStatus.Completed ? null : saga.History.LastOrDefault(entry => entry.Error != "");
        var item = new TimelineItem(ItemKind.Saga, $"{saga.Definition} {id}")
        {
            Id = id,
            At = TimeOf(saga.StartedUnixMs),
            State = Words.Of(saga.Status),
            Error = failure is null ? null : Excerpts.Of(failure.Error),
        };
        return new(source.WithTrace(item, saga.Trace));
    }
}
