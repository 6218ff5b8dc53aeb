using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Journal;

/// <summary>Which plugin a node journals with, by its settings.</summary>
[Long]
public sealed class JournalPluginSpec
{
    private static readonly string[] ForOtherDatabases = ["Akka.Persistence.Sql.dll", "linq2db.dll", "Npgsql.dll"];

    /// <summary>They would cost each start its time and each node its memory.</summary>
    [FactNeeding("linux")]
    public async Task What_other_databases_need_is_loaded_by_choice_alone_and_the_log_is_the_same()
    {
        await using var cluster = await LocalCluster.StartAsync(settings: "");
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFromUtf8("value") };
        using (var client = cluster.Client())
        {
            await client.PutAsync(put, CancellationToken.None);
        }

        Assert.All(cluster.Nodes, node => Assert.Empty(LoadedFiles(node.Pid).Intersect(ForOtherDatabases)));

        var settings = Path.Combine(Path.GetDirectoryName(cluster.Layout.DataDirectory)!, "test.conf");
        await File.WriteAllTextAsync(settings, "actorcluster.journal.provider = \"SQLite.MS\"");
        await cluster.StopAndStartAsync();
        using (var client = cluster.Client())
        {
            var found = await client.RangeAsync(new RangeRequest { Key = put.Key }, CancellationToken.None);
            Assert.Equal(put.Value, Assert.Single(found.Kvs).Value);
        }

        Assert.All(cluster.Nodes, node => Assert.Subset(new HashSet<string?>(LoadedFiles(node.Pid)), new HashSet<string?>(ForOtherDatabases.Take(2))));
    }

    private static IEnumerable<string?> LoadedFiles(int process) =>
        File.ReadLines($"/proc/{process}/maps").Select(line => Path.GetFileName(line.Split(' ')[^1])).Distinct();
}
