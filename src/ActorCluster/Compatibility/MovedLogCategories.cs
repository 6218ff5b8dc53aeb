using ActorCluster.Journal.Marked;
using ActorCluster.Journal.Segments;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.Replication.Membership;
using ActorCluster.Replication.Persistence;
using ActorCluster.Replication.Roles;
using ActorCluster.Sagas.Calls;
using ActorCluster.Sagas.Running;
using ActorCluster.Spaces.Replicas;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Compatibility;

/// <summary>
/// Applies a host's log filter for a class of 0.7.0 to that class's current category. Each class has moved one namespace down, so a filter
/// for a namespace needs no help.
/// </summary>
internal static class MovedLogCategories
{
    private static readonly Dictionary<string, Type> s_classes = new(StringComparer.OrdinalIgnoreCase)
    {
        ["ActorCluster.Journal.MarkWriter"] = typeof(MarkWriter),
        ["ActorCluster.Journal.SegmentWriter"] = typeof(SegmentWriter),
        ["ActorCluster.ReadModels.ProjectionActor"] = typeof(ProjectionActor),
        ["ActorCluster.Replication.BootstrapActor"] = typeof(BootstrapActor),
        ["ActorCluster.Replication.CandidateActor"] = typeof(CandidateActor),
        ["ActorCluster.Replication.FollowerActor"] = typeof(FollowerActor),
        ["ActorCluster.Replication.JournalActor"] = typeof(JournalActor),
        ["ActorCluster.Replication.LeaderActor"] = typeof(LeaderActor),
        ["ActorCluster.Replication.MemberActor"] = typeof(MemberActor),
        ["ActorCluster.Replication.RecoveringActor"] = typeof(RecoveringActor),
        ["ActorCluster.Sagas.CodeCalls"] = typeof(CodeCalls),
        ["ActorCluster.Sagas.SagaTermActor"] = typeof(SagaTermActor),
        ["ActorCluster.Spaces.GroupDuties"] = typeof(GroupDuties),
    };

    /// <summary>The last rule for a category wins. So the copies go first, in their order, and yield to a rule for the new name.</summary>
    public static void CopyRules(LoggerFilterOptions options)
    {
        foreach (var rule in options.Rules.Reverse().ToList())
        {
            if (s_classes.TryGetValue(rule.CategoryName ?? "", out var moved))
            {
                options.Rules.Insert(0, new(rule.ProviderName, moved.FullName, rule.LogLevel, rule.Filter));
            }
        }
    }
}
