using ActorCluster.Core.Raft;
using ActorCluster.Replication;
using ActorCluster.Settings;

namespace ActorCluster;

/// <summary>Asks a cluster for its members, until a majority of it has confirmed the answer.</summary>
/// <param name="settings">The joining node's settings; <see cref="NodeSettings.Join"/> names the members to ask.</param>
/// <param name="cancellationToken">Cancelled when the node stops.</param>
internal delegate Task<KnownCluster> MemberLookup(NodeSettings settings, CancellationToken cancellationToken);

/// <summary>A cluster's members and ID, as confirmed by a majority.</summary>
/// <param name="Members">Its members.</param>
/// <param name="ClusterId">Its ID in their journals; 0 if an early version created it, which did not write one.</param>
internal sealed record KnownCluster(Configuration Members, ulong ClusterId);

/// <summary>Joins a node with empty data to an existing cluster, as the learner that was added under its name.</summary>
internal static class ClusterJoin
{
    /// <exception cref="NotAdmittedException">
    /// Thrown by the task if the cluster does not know this node, or knows it as a voter that must have data.
    /// </exception>
    public static async Task<IReadOnlyList<JournalEvent>> BeginAsync(
        NodeSettings settings, MemberLookup? lookup, CancellationToken cancellationToken)
    {
        if (lookup is null)
        {
            throw new NotAdmittedException(
                NodeFailureKind.NotAdmitted,
                $"{settings.Name} has no data, and there is a cluster already; this program cannot ask its members");
        }

        var (members, clusterId) = await lookup(settings, cancellationToken);
        var self = settings.Self;
        if (members.Find(self.Name) is not { } found)
        {
            throw new NotAdmittedException(
                NodeFailureKind.NotAdmitted,
                $"{self.Name} is no member of the cluster of {members}; "
                + $"first: actorcluster member add {self.Name} --remoting {self.Remoting} --client {self.Client} --http {self.Http}")
            {
                EmptyFolder = $"{self.Name} has an empty folder, and is not in the cluster of {members}",
            };
        }

        // A voter without its data could vote twice in one term.
        if (!members.IsLearner(self.Name))
        {
            throw new NotAdmittedException(
                NodeFailureKind.Refused,
                DataErrorMessages.Text(settings, $"are empty, and not those that {self.Name} voted with (says the cluster of {members})"))
            {
                EmptyFolder = $"{self.Name} has an empty folder, but has voted in the cluster of {members}",
            };
        }

        var joined = new JournalEvent.Joined(found.Id, members);
        return clusterId == 0 ? [joined] : [joined, new JournalEvent.BelongsTo(clusterId)];
    }

    /// <summary>The other members' client addresses, from a configuration and from the settings.</summary>
    public static IReadOnlyList<HostPort> ToBeAsked(NodeSettings settings, Configuration members)
    {
        var known = members.Members.Where(member => member.Name != settings.Name).Select(member =>
            HostPort.TryParse(member.Client, out var client) ? client : (HostPort?)null).OfType<HostPort>();
        return [.. known.Union(settings.Members.Where(member => member.Name != settings.Name).Select(member => member.Client))];
    }
}

/// <summary>The cluster does not know the joining node, or knows it as a voter that must have data.</summary>
/// <param name="kind">Which of the two it is.</param>
/// <param name="message">The problem and its remedy.</param>
internal sealed class NotAdmittedException(NodeFailureKind kind, string message) : Exception(message)
{
    public NodeFailureKind Kind => kind;

    /// <summary>The problem without the manual remedy, if admitting a new member would solve it.</summary>
    public string? EmptyFolder { get; init; }
}
