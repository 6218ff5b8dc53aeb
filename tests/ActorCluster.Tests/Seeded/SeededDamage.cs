using ActorCluster.Core.Raft;
using ActorCluster.Snapshots;

namespace ActorCluster.Tests.Seeded;

/// <summary>Damages snapshot files and fills disks, at several nodes at once. One good copy of the state always remains.</summary>
internal sealed class SeededDamage(SeededCluster cluster)
{
    private readonly Random _random = cluster.Loop.Random;

    /// <summary>Whether no running node knows of damage, and each could start from its newest snapshot.</summary>
    public bool IsRepaired => cluster.Nodes.All(node => node.Running is not { } running
        || (running.View.Damage.Problem is null && IsIntact(node, running.View.Member.Snapshot)));

    /// <summary>Spares one node, and the snapshots that are newer than that node's.</summary>
    public void DamageFiles(Action<SeededNode> crash)
    {
        if (cluster.AnyUp() is not { Running.View.Member.Snapshot: var kept } spared || !IsIntact(spared, kept))
        {
            return;
        }

        foreach (var node in cluster.Nodes.Where(node => node != spared && _random.Next(4) > 0))
        {
            var files = new SnapshotFiles(node.Snapshots);
            foreach (var id in files.List().Where(id => id.Last.Index <= kept && _random.Next(8) > 0))
            {
                var name = Path.GetFileName(files.PathOf(id));
                cluster.Loop.Trace.Say(node.Name.Name, $"{name}: {node.Snapshots.Damage(name, _random)}");
            }

            if (_random.Next(3) > 0)
            {
                crash(node);
            }
        }
    }

    public void FillDisks()
    {
        foreach (var node in cluster.Nodes.Where(_ => _random.Next(3) > 0))
        {
            SetFull(node, true);
            cluster.Loop.After(TimeSpan.FromMilliseconds(_random.Next(50, 1500)), () => SetFull(node, false));
        }
    }

    private static bool IsIntact(SeededNode node, LogIndex index)
    {
        var files = new SnapshotFiles(node.Snapshots);
        return index == LogIndex.Zero
            || files.List().Any(id => id.Last.Index == index && SnapshotFiles.ChecksumOf(files.Open(id)) is not null);
    }

    private void SetFull(SeededNode node, bool isFull)
    {
        cluster.Loop.Trace.Say(node.Name.Name, isFull ? "the disk is full" : "the disk has room");
        node.Disk.IsFull = node.Snapshots.IsFull = isFull;
    }
}
