using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Settings;

namespace ActorCluster.Shared;

/// <summary>What the actors of shared data know of their node.</summary>
/// <param name="Settings">The node's.</param>
/// <param name="Configuration">The members as the log has them now.</param>
/// <param name="OwnId">This member's ID. The log may still name an earlier member of the same name.</param>
internal sealed record SharedParts(NodeSettings Settings, Func<Configuration> Configuration, Func<ulong> OwnId)
{
    /// <summary>The node cannot use its copy until it starts again. Any thread may read it.</summary>
    public bool HasFailed { get; set; }

    /// <summary>The last write of the copy has failed. Any thread may read it.</summary>
    public bool IsDiskFailing { get; set; }

    /// <summary>The node's copy has got the other members' data since it was new. Any thread may read this and the next three.</summary>
    public bool IsFilled { get; set; }

    /// <summary>An attempt to fill the copy has failed.</summary>
    public bool IsStalled { get; set; }

    /// <summary>A member whose copy counts has greeted or answered this node.</summary>
    public bool WasGreeted { get; set; }

    /// <summary>Whether the copy counts for reads at a majority. A founder's does at once: all writes counted it as a member.</summary>
    public bool Counts => IsFilled || (IsFounder && !WasDamaged);

    /// <summary>An earlier copy was deleted or put aside, with writes that it had acknowledged.</summary>
    public bool WasDamaged => IsMissing || System.IO.File.Exists(DamagedFile);

    /// <summary>The node has used a copy, whose file is now deleted or empty.</summary>
    public bool IsMissing => System.IO.File.Exists(UsedFile) && new FileInfo(File) is not { Exists: true, Length: > 0 };

    /// <summary>An empty file that distinguishes a deleted copy from one that never existed.</summary>
    public string UsedFile => $"{File}.used";

    public bool HasOtherMembers => Members.Count > 1 || Settings.Join.Count > 0;

    public string DamagedFile => $"{File}.damaged";

    /// <inheritdoc cref="Replication.Persistence.LostWrites.Admit"/>
    public Func<string, bool> AdmitLoss { get; set; } = _ => true;

    /// <summary>Where this node keeps its copy.</summary>
    public string File => DataDirectory.SharedFile(Settings);

    /// <summary>All members, with their addresses; before the log is read, those that the settings name.</summary>
    public IReadOnlyList<(NodeId Name, HostPort? Remoting)> Members => Configuration().Members is { Count: > 0 } members
        ? [.. members.Select(member => (member.Name, AddressOf(member)))]
        : [.. Settings.Members.Select(member => (member.Name, (HostPort?)member.Remoting))];

    /// <summary>An added member's file may name only itself. Then the others are unknown until its log names them.</summary>
    public bool KnowsMembers => Settings.Members.Count > 1 || Configuration().Members.Count > 0;

    /// <summary>Whether the members lack this node: it is being removed, or is new and reads the log of the time before it.</summary>
    public bool IsOutside => Configuration() is { Members.Count: > 0 } known && known.Find(Settings.Name)?.Id != OwnId();

    public bool IsFounder => !IsOutside && Configuration().Find(Settings.Name)?.Id == MemberInfo.FounderId(Settings.Name);

    /// <summary>Whether this node and these others are a majority. Learners do not count: one may never have started.</summary>
    public bool IsMajorityWith(IReadOnlyCollection<NodeId> others) => Configuration() is { Members.Count: > 0 } known
        ? known.IsQuorum(member => member == Settings.Name || others.Contains(member))
        : others.Count + 1 > Settings.Members.Count / 2;

    /// <summary>Logs of earlier versions do not say it.</summary>
    private HostPort? AddressOf(MemberInfo member) => HostPort.TryParse(member.Remoting, out var remoting)
        ? remoting
        : Settings.Members.FirstOrDefault(named => named.Name == member.Name)?.Remoting;
}
