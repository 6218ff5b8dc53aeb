using ActorCluster.Journal.Segments;
using ActorCluster.Snapshots;
using ActorCluster.Upkeep;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>Damaged files, of which the cluster still has a good copy. No operator helps.</summary>
internal static class DamageFaults
{
    public static readonly IReadOnlyList<Fault> All =
    [
        new("damaged state at two running nodes", target => DamageStateAsync(target, areKilled: false)),
        new("damaged state at two killed nodes", target => DamageStateAsync(target, areKilled: true)),
        new("a damaged journal", target => DamageJournalAsync(target.Cluster, target.AnyNode, (FileDamage)target.Random.Next(3))),
        new("damaged journals at two followers", async target =>
        {
            // A member whose database is corrupt needs a majority to rejoin.
            var leader = await target.Cluster.LeaderAsync();
            var nodes = target.Shuffled.Where(node => node != leader).Take(SegmentsOf(leader).Exists ? 2 : 1).ToList();
            await Task.WhenAll(nodes.Select(node => node.KillAsync()));
            await Task.WhenAll(nodes.Select(node => DamageStoppedAsync(target.Cluster, node, (FileDamage)target.Random.Next(3))));
        }),
        new("damaged files beside the log at two killed nodes", async target =>
        {
            var nodes = target.Shuffled[..2];
            await Task.WhenAll(nodes.Select(node => node.KillAsync()));
            string[] names = ["applied", "promises", "sql-promises", "read-models.db"];
            var files = nodes.SelectMany(node => names.Select(name => Path.Combine(node.DataFolder, name)));
            foreach (var file in files.Where(File.Exists))
            {
                // A node copies a missing file. After damage that it finds later, it rebuilds, and lacks the events that are gone.
                var isTables = file.EndsWith(".db");
                (isTables ? FileDamage.Missing : (FileDamage)target.Random.Next(3)).Inflict(file);
            }

            Array.ForEach(nodes, node => node.Start());
        }),
    ];

    /// <summary>Returns once the node votes again. Damage to unused or superseded pages needs no repair.</summary>
    public static async Task DamageJournalAsync(FaultCluster cluster, FaultNode node, FileDamage damage, string file = "journal.db")
    {
        await node.KillAsync();
        await DamageStoppedAsync(cluster, node, damage, file);
    }

    private static DiskJournalFolder SegmentsOf(FaultNode node) => DiskJournalFolder.OfLog(node.DataFolder);

    private static async Task DamageStoppedAsync(FaultCluster cluster, FaultNode node, FileDamage damage, string file = "journal.db")
    {
        if (new JournalScan(SegmentsOf(node)) is { Rows: [_, ..] rows } scan)
        {
            var middle = rows[rows.Count / 2].SequenceNr;
            var segment = scan.Segments.Last(each => each.PositionOf(middle) is not null);
            damage.Inflict(Path.Combine(SegmentsOf(node).Path, segment.Name), segment.PositionOf(middle));
        }
        else
        {
            damage.Inflict(Path.Combine(node.DataFolder, file));
        }

        node.Start();
        await cluster.WhenServingAsync(cluster.Nodes);
        using var calls = cluster.Calls();
        var members = new ActorCluster.Client.Administration.MembersClient(calls);
        await Eventually.HoldsAsync("it votes again", async () => (await members.ListAsync()).All(member => !member.IsToVote));
    }

    private static async Task DamageStateAsync(Target target, bool areKilled)
    {
        var nodes = target.Shuffled[..2];
        var folders = Array.ConvertAll(nodes, node => new DiskFolder(Path.Combine(node.DataFolder, "snapshots")));
        await Eventually.HoldsAsync("they have checkpoints", () => folders.All(each => each.Names().Any(name => name.EndsWith(".table"))));
        await Task.WhenAll(areKilled ? nodes.Select(node => node.KillAsync()) : []);
        foreach (var folder in folders)
        {
            foreach (var name in folder.Names().Where(name => !name.EndsWith(PartFile.Suffix) && target.Random.Next(3) == 0))
            {
                await UnlessPrunedAsync(() =>
                {
                    ((FileDamage)target.Random.Next(3)).Inflict(Path.Combine(folder.Path, name));
                    return Task.FromResult(true);
                });
            }
        }

        Array.ForEach(areKilled ? nodes : [], node => node.Start());
        foreach (var scrub in folders.Select(folder => new Scrub(folder, _ => Task.CompletedTask)))
        {
            await Eventually.HoldsAsync("the files are repaired", () => UnlessPrunedAsync(async () => await scrub.RunAsync(new(1)) is []));
        }
    }

    /// <summary>A running node may delete a file at any moment.</summary>
    private static async Task<bool> UnlessPrunedAsync(Func<Task<bool>> use)
    {
        try
        {
            return await use();
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }
}
