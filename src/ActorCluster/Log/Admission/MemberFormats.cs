using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Machine;
using ActorCluster.ReadModels;

namespace ActorCluster;

/// <summary>Asks members for their log formats, and for the topics that their read models follow.</summary>
internal sealed class MemberFormats(Replica replica)
{
    private readonly ConcurrentDictionary<NodeId, IReadOnlyList<ProjectedOffset>> _projectionsOfOthers = [];

    /// <summary>The agreement names every member's read models, so that retention waits for them from its first event on.</summary>
    public Machine.Wire.Operation[] ProjectionsOfMembers() =>
    [
        .. _projectionsOfOthers.Select(other => EventKinds.Projections(other.Key.Name, other.Value)),
        EventKinds.Projections(replica.Name.Name, replica.Positions.Initial),
    ];

    public async Task<int?> LogFormatOfAsync(NodeId member)
    {
        var report = await ReportActor.AskAsync(replica, member, BreakerMove.None, "", CancellationToken.None, withDefinitions: true);
        if (report?.Projections is { } projections)
        {
            _projectionsOfOthers[member] = projections;
        }

        return report?.LogFormat;
    }
}
