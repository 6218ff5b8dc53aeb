using ActorCluster.Core.Workflows;

namespace ActorCluster.Workflows.Protocol;

/// <summary>
/// The activity <c>actorcluster.commit:NAME</c> is a commit with a name, which the SDKs compare in each replay. The rules know only one
/// name for commits, so a tag keeps the rest.
/// </summary>
internal static class NamedCommits
{
    private const string Prefix = WorkflowNames.Commit + ":";
    private const string Tag = WorkflowTags.CommitName;

    public static bool IsCommit(Microsoft.DurableTask.Protobuf.ScheduleTaskAction? task) =>
        task is not null && (task.Name == WorkflowNames.Commit || task.Name.StartsWith(Prefix, StringComparison.Ordinal));

    public static WorkflowEvent ToCore(WorkflowEvent action)
    {
        if (action is not { Kind: WorkflowEventKind.ActivityScheduled, Name: { } name }
            || !name.StartsWith(Prefix, StringComparison.Ordinal))
        {
            return action;
        }

        var tags = action.Tags?.ToDictionary() ?? [];
        tags[Tag] = name[Prefix.Length..];
        return action with { Name = WorkflowNames.Commit, Tags = tags };
    }

    /// <summary>The name that the workflow's code has used for an action.</summary>
    public static string? NameOf(WorkflowEvent action) =>
        action.Name == WorkflowNames.Commit && action.Tags?.GetValueOrDefault(Tag) is { } name ? Prefix + name : action.Name;
}
