using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Settings;

namespace ActorCluster.Shared;

/// <summary>What the actors of shared data know of their node.</summary>
/// <param name="Settings">The node's.</param>
/// <param name="Configuration">The members as the log has them now.</param>
internal sealed record SharedParts(NodeSettings Settings, Func<Configuration> Configuration)
{
    /// <summary>The node cannot use its copy until it starts again. Any thread may read it.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Where this node keeps its copy.</summary>
    public string File => DataDirectory.SharedFile(Settings);

    /// <summary>All members, with their addresses; before the log is read, those that the settings name.</summary>
    public IReadOnlyList<(NodeId Name, HostPort? Remoting)> Members => Configuration().Members is { Count: > 0 } members
        ? [.. members.Select(member => (member.Name, AddressOf(member)))]
        : [.. Settings.Members.Select(member => (member.Name, (HostPort?)member.Remoting))];

    /// <summary>An added member's file may name only itself. Then the others are unknown until its log names them.</summary>
    public bool KnowsMembers => Settings.Members.Count > 1 || Configuration().Members.Count > 0;

    /// <summary>Logs of earlier versions do not say it.</summary>
    private HostPort? AddressOf(MemberInfo member) => HostPort.TryParse(member.Remoting, out var remoting)
        ? remoting
        : Settings.Members.FirstOrDefault(named => named.Name == member.Name)?.Remoting;
}
