using ActorCluster.Core.Raft;
using ActorCluster.Journal.Segments;
using ActorCluster.Raft;
using ActorCluster.Tests.Journal;

namespace ActorCluster.Tests.Seeded;

/// <summary>Damages the journals of a healthy cluster in ways from which it must recover without an operator.</summary>
internal sealed class SeededJournalDamage(SeededCluster cluster, Action<SeededNode> kill)
{
    private const int Attempts = 10;

    private readonly Random _random = cluster.Loop.Random;

    /// <summary>One node loses its promises too, and must return as a new member.</summary>
    public void StrikeWithPromises(SeededNode node)
    {
        kill(node);
        var (folder, what) = DamagedCopy(node);

        // The copy has no bad sectors. With them and without its promises, a node waits for its disk.
        folder = folder.Copy();
        folder.Delete(JournalMark.Name);
        if (new JournalScan(folder).Damage is not null)
        {
            node.HasWrongData = true;
            Install(node, folder, $"{what}, and the promises are deleted");
        }
    }

    /// <summary>Strikes any number of nodes at once. An entry loses its last copy only if a single node had it.</summary>
    /// <returns>How many journals have lost an event.</returns>
    public int StrikeSeveral()
    {
        var victims = cluster.Nodes.Where(_ => _random.Next(4) > 0).ToList();
        victims.ForEach(kill);
        var before = cluster.Nodes.ToDictionary(node => node, node => EntriesIn(node.Disk.FolderOf(SegmentLogs.DefaultId)));
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            var damaged = victims.ToDictionary(node => node, DamagedCopy)
                .Where(each => new JournalScan(each.Value.Folder).Damage is { Summary: not null }).ToDictionary();
            var left = cluster.Nodes.SelectMany(node => damaged.TryGetValue(node, out var copy) ? EntriesIn(copy.Folder) : before[node]);
            if (damaged.Count > 0 && cluster.Nodes.Count(node => !before[node].IsSubsetOf(left)) <= 1)
            {
                damaged.ToList().ForEach(each => Install(each.Key, each.Value.Folder, each.Value.What));
                return damaged.Count;
            }
        }

        return 0;
    }

    private static HashSet<EntryId> EntriesIn(SeededJournalFolder folder) =>
    [
        .. new JournalScan(folder).Rows.Select(row => new JournalSerializer(null!).FromBinary(row.Message, row.Manifest))
            .OfType<JournalEvent.EntriesAppended>().SelectMany(appended => appended.Entries).Select(entry => entry.Id),
    ];

    private (SeededJournalFolder Folder, string What) DamagedCopy(SeededNode node)
    {
        var folder = node.Disk.FolderOf(SegmentLogs.DefaultId).Copy();
        return (folder, folder.Damage(_random));
    }

    private void Install(SeededNode node, SeededJournalFolder folder, string what)
    {
        cluster.Loop.Trace.Say(node.Name.Name, $"journal: {what}");
        node.Disk.ReplaceWithDamaged(folder);
    }
}
