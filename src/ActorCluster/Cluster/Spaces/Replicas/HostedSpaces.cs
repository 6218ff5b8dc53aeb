using System.Collections.Concurrent;

namespace ActorCluster.Spaces.Replicas;

/// <summary>This node's replicas of named spaces, awake or asleep. Only the node's ticks change the set; any thread may read.</summary>
internal sealed class HostedSpaces
{
    private readonly ConcurrentDictionary<ulong, HostedSpace> _byGroup = [];
    private readonly ConcurrentDictionary<HostedSpace, bool> _stopping = [];

    public IEnumerable<HostedSpace> All => _byGroup.Select(each => each.Value);

    public HostedSpace? Find(ulong group) => _byGroup.TryGetValue(group, out var hosted) ? hosted : null;

    /// <summary>Whether this node holds a replica of a group, or is still stopping one.</summary>
    public bool MayRun(ulong group) => Find(group) is not null || _stopping.Keys.Any(hosted => hosted.Folder.Group == group);

    public void Add(HostedSpace hosted) => _byGroup[hosted.Folder.Group] = hosted;

    public void BeginRemoval(HostedSpace hosted)
    {
        _stopping[hosted] = true;
        _byGroup.TryRemove(hosted.Folder.Group, out _);
    }

    public void EndRemoval(HostedSpace hosted) => _stopping.TryRemove(hosted, out _);
}
