using ActorCluster.Background;
using ActorCluster.Core.Raft;
using ActorCluster.Journal.Segments;
using ActorCluster.Replication.Persistence;

namespace ActorCluster.Tests.Seeded;

/// <summary>
/// Uses the journals as the archive and the erasure do, which need real files. A reader at the leader must get exactly the agreed entries,
/// and a purge must leave no trace of an erased event.
/// </summary>
internal sealed class SeededJournalUsers(SeededCluster cluster) : Feature
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<SeededNode, LogIndex> _purged = [];
    private LogIndex _read;

    public (LogIndex Index, byte[] Secret) LastErasure { get; set; }

    /// <summary>How often the reader's next entry was gone.</summary>
    public int Gaps { get; private set; }

    public override void Start(Replica replica)
    {
        replica.Log.Committed.Hold(() => _read);
        replica.Background.Add(BackgroundTask.Every(Pause, "the reading", TaskRole.Leader, stop => ReadAsync(replica, stop)));
        if (cluster.Profile.Purges)
        {
            replica.Background.Add(BackgroundTask.Every(Pause, "the purge", TaskRole.ServingReplica, _ => PurgeAsync(replica)));
        }
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    private async Task ReadAsync(Replica replica, CancellationToken stop)
    {
        var applied = replica.View.Machine.Applied.Index;
        while (_read is var after && after < applied)
        {
            var page = await replica.Log.Committed.ReadAsync(after, stop);
            if (after != _read)
            {
                return; // Another leader has read on meanwhile.
            }

            if (page is null)
            {
                Gaps++;
                _read = applied;
                return;
            }

            foreach (var entry in page.Entries.Where(entry => entry.Index <= applied))
            {
                if (entry.Index != _read.Next || !cluster.Checks.IsAgreed(entry))
                {
                    cluster.Loop.Fail($"{replica.Name} reads {entry.Id} after {_read}, which the log does not have there");
                }

                _read = entry.Index;
            }
        }
    }

    private async Task PurgeAsync(Replica replica)
    {
        var node = cluster.Nodes.Single(each => each.Name == replica.Name);
        var (erased, secret) = LastErasure;
        var through = replica.View.Machine.Applied.Index;
        var isDue = erased > _purged.GetValueOrDefault(node) && erased <= through;
        if (!isDue || !await replica.Maintenance.SnapshotAsync()
            || !await replica.Maintenance.SnapshotAsync(dropsThrough: replica.View.Machine.Applied.Index))
        {
            return;
        }

        var purge = new PurgeJournal(through, SparesHold: false);
        for (var attempt = 0; attempt < 3; attempt++)
        {
            if (await ScheduledAsk.SendAsync(replica.System, replica.Log.Actors.Journal, purge, Pause) is true)
            {
                _purged[node] = erased;
                var folder = node.Disk.FolderOf(SegmentLogs.DefaultId);
                foreach (var name in folder.Names().Where(name => folder.BytesOf(name).AsSpan().IndexOf(secret) >= 0))
                {
                    cluster.Loop.Fail($"{name} of {node.Name} has an erased event after its purge through {through}");
                }

                return;
            }

            await Task.Delay(Pause, replica.UpkeepTime);
        }
    }
}
