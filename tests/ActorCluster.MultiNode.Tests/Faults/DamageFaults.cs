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
        new("a damaged journal", async target =>
        {
            var node = target.AnyNode;
            await node.KillAsync();
            await File.WriteAllTextAsync(Path.Combine(node.DataFolder, "journal.db"), new string('x', 8192));
            File.Delete(Path.Combine(node.DataFolder, "journal.db-wal"));
            node.Start();
            await target.Cluster.WhenServingAsync();
            using var calls = target.Cluster.Calls();
            var members = new ActorCluster.Client.Administration.MembersClient(calls);
            await Eventually.HoldsAsync("it votes again", async () => (await members.ListAsync()).All(member => !member.IsToVote));
        }),
    ];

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
