using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Settings;

namespace ActorCluster.Spaces.Replicas;

/// <summary>Derives the settings of a space's replica from those of its node.</summary>
internal sealed class GroupSettings(NodeSettings own, ReplicaGroup cluster)
{
    /// <summary>Once a space has served, an empty replica only joins. Otherwise three that lost their data would found it anew.</summary>
    public NodeSettings Of(Space space, ReplicaFolder folder, ReplicaRoom room)
    {
        var isFounding = !space.Layout.IsServedIn(cluster.ClusterId);
        return own with
        {
            Members = [.. space.Layout.All.Select(replica => replica.Node).Distinct().Order().Select(MemberOf)],
            Join = isFounding ? [] : [own.Self.Client],
            DataDirectory = folder.Path,
            Replica = new(folder.PersistenceId, own.DataDirectory),
            Backups = null,
            Repair = own.Repair with { JoinsWhenEmpty = false },
            Store = own.Store with { MaxOpenFiles = room.StoreFiles },
            ReadModelStore = own.ReadModelStore is { } shared
                ? new(shared.ConnectionString, $"space_{StableId.Of([shared.Schema]) >> 32:x8}_{space.Id}", shared.TakeoverAfter)
                : null,
        };
    }

    /// <summary>Only the address for remoting matters. That of a removed member is never used.</summary>
    private MemberSettings MemberOf(NodeId name) =>
        name == cluster.Self ? own.Self with { Priority = 0 }
        : HostPort.TryParse(cluster.Members.Find(name)?.Remoting, out var remoting) ? new(name, remoting, remoting, remoting, 0)
        : own.Self with { Name = name, Priority = 0 };
}
