using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Roles;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Replication.Membership;

/// <summary>
/// Detects messages from members of another cluster. For example: n1 has lost its data and is started with a file that names only itself,
/// so it creates a cluster of its own; n2 and n3 still count it as a member, and clients that know all three get different answers.
/// <para>
/// The newly created cluster stops, because no client relies on it yet. An older cluster keeps running whatever messages it receives, and
/// both sides log a warning.
/// </para>
/// </summary>
/// <param name="parts">The node's settings, its fault and its view.</param>
internal sealed class OtherCluster(RoleParts parts)
{
    private static readonly TimeSpan NewFor = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan WarnAgainAfter = TimeSpan.FromMinutes(1);

    private readonly Dictionary<NodeId, TimeSpan> _warned = [];
    private TimeSpan? _createdAt;

    private TimeSpan Now => parts.Scheduler.HighResMonotonicClock;

    /// <summary>Called once the journal has been read.</summary>
    /// <param name="isNew">This process has created the cluster.</param>
    /// <returns>False if the node was refused at an earlier start; it then stops again.</returns>
    public bool Begin(bool isNew)
    {
        if (isNew)
        {
            _createdAt = Now;
        }

        if (DataDirectory.RefusalIn(parts.Settings) is not { } refusal)
        {
            return true;
        }

        parts.Fault.Report(refusal, null, NodeFailureKind.Refused);
        return false;
    }

    /// <summary>Handles a message whose sender belongs to another cluster, or does not name its cluster.</summary>
    /// <returns>A warning for the log, if one is due.</returns>
    public string? Hear(PeerEnvelope envelope, Address from)
    {
        var (own, other) = (parts.View.ClusterId, envelope.Identity.ClusterId);
        if (own == 0 || other == 0 || own == other)
        {
            return null;
        }

        var (self, sender) = (parts.Settings.Name, envelope.From);
        var isOurs = parts.View.Member.Configuration.Find(sender) is not null;

        // Only a leader sends entries, and only to members: the other cluster works, and counts on this node.
        if (!isOurs && _createdAt is { } created && Now - created < NewFor && envelope.Messages.Any(message => message is AppendRequest))
        {
            Stop($"{self} has just created a cluster of its own, {own:x16}, but {sender} at {from} leads cluster {other:x16}, "
                + $"of which {self} is a member too: clients would get different answers. "
                + $"If {self} belongs to {sender}, let its settings name {sender} and get its data from there: "
                + $"actorcluster member repair {self} --config FILE. "
                + $"If it is to be a cluster of its own, remove it there first: actorcluster member remove {self}");
            return null;
        }

        var warning = $"{sender} at {from} belongs to another cluster, {other:x16}; that of {self} is {own:x16}. "
            + "Their data differs: clients must not use both as one. "
            + (isOurs
                ? $"{DataErrorMessages.AfterRestore}. "
                    + $"Otherwise, if {sender} belongs here: actorcluster member repair {sender} --config FILE"
                : $"If {self} does not belong there, remove it there: actorcluster member remove {self}");
        parts.View.Warn(warning, Now);
        if (_warned.TryGetValue(sender, out var last) && Now - last < WarnAgainAfter)
        {
            return null;
        }

        _warned[sender] = Now;
        return warning;
    }

    private void Stop(string reason)
    {
        reason = DataDirectory.Refuse(parts.Settings, reason);
        parts.Requests.Close(Failures.Refused(parts.Settings.Name));
        parts.Fault.Report(reason, null, NodeFailureKind.Refused);
    }
}
