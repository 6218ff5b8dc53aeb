using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Keeps a trace of the signals that no code will get. An instance's end has a tag for each name. Its worker knows the signals that the
/// code has left, and the rules add those that no turn has read.
/// </summary>
internal static class DroppedSignals
{
    private const int MaxNames = 20;
    private const int MaxCauseLength = 300;

    /// <summary>A line for each name; null if the instance has dropped none.</summary>
    public static List<string>? Describe(WorkflowEvent? end) => CountsIn(end) is { Count: > 0 } counts
        ? [.. counts.Select(each => each.Value == 1 ? $"'{each.Key}'" : $"'{each.Key}', {each.Value} times")]
        : null;

    /// <summary>The tags of an end that a worker has sent, without any others; null if it has none.</summary>
    public static Dictionary<string, string>? Among(IEnumerable<KeyValuePair<string, string>>? tags)
    {
        var dropped = tags?.Where(IsDropped).Where(tag => tag.Key.Length <= WorkflowTags.DroppedPrefix.Length + WorkflowNames.MaxLength)
            .Where(tag => int.TryParse(tag.Value, out var count) && count > 0).Take(MaxNames).ToDictionary();
        return dropped is { Count: > 0 } ? dropped : null;
    }

    /// <summary>Returns the end with the signals in the instance's inbox.</summary>
    public static WorkflowEvent AddUnread(WorkflowStore workflows, Instance instance, WorkflowEvent end)
    {
        if (instance.Inbox.Count == 0 || workflows.Context.Earlier.OverlooksDroppedSignals)
        {
            return end;
        }

        var counts = CountsIn(end);
        var tags = end.Tags?.ToDictionary() ?? [];
        var names = instance.Inbox.Peek(workflows.Store).Where(each => each.Kind == WorkflowEventKind.EventRaised && !IsReserved(each.Name))
            .CountBy(signal => signal.Name!).Take(MaxNames).ToList();
        foreach (var (name, count) in names)
        {
            tags[WorkflowTags.DroppedPrefix + name] = $"{counts.GetValueOrDefault(name) + count}";
            workflows.Context.Notify(new SignalDropped(instance.Id, name, "the instance has ended before a turn could read it"));
        }

        return names.Count == 0 ? end : end with { Tags = tags };
    }

    /// <summary>The sender has no way to learn of it.</summary>
    public static void NoteUndelivered(WorkflowStore workflows, Instance sender, WorkflowEvent sent)
    {
        if (!IsReserved(sent.Name))
        {
            var cause = $"'{sender.Id}' has sent it to an instance that is missing or has ended";
            workflows.Context.Notify(new SignalDropped(sent.Target!, sent.Name!, cause));
        }
    }

    /// <summary>A signal has no caller that could get its operation's exception.</summary>
    public static void NoteFailed(WorkflowStore workflows, Entity entity, WorkflowEvent signal, WorkflowFailure failure)
    {
        var cause = $"its operation has thrown {failure.Type}: {failure.Message}";
        cause = string.Concat(cause.EnumerateRunes().Take(MaxCauseLength));
        workflows.Context.Notify(new SignalDropped(entity.Id, signal.Name ?? "", cause));
        if (!workflows.Context.Earlier.OverlooksDroppedSignals)
        {
            entity.Dropped = new((entity.Dropped?.Count ?? 0) + 1, workflows.NowUnixMs, signal.Name ?? "", cause);
        }
    }

    private static bool IsReserved(string? name) => name?.StartsWith("actorcluster.", StringComparison.Ordinal) != false;

    private static bool IsDropped(KeyValuePair<string, string> tag) =>
        tag.Key.StartsWith(WorkflowTags.DroppedPrefix, StringComparison.Ordinal);

    private static SortedDictionary<string, long> CountsIn(WorkflowEvent? end) => new(
        (end?.Tags?.Where(IsDropped) ?? [])
            .ToDictionary(tag => tag.Key[WorkflowTags.DroppedPrefix.Length..], tag => end!.NumberIn(tag.Key) ?? 1),
        StringComparer.Ordinal);
}
