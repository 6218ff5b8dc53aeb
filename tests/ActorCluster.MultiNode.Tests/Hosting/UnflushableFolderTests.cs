using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Core.Storage;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.Store;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Hosting;

/// <summary>A preloaded library fails a node's flushes of folders, as a virtual machine's shared folder does.</summary>
public sealed class UnflushableFolderTests
{
    private const string Library = """
        #include <errno.h>
        #include <sys/stat.h>
        #include <sys/syscall.h>
        #include <unistd.h>

        int fsync(int descriptor) {
            struct stat file;
            if (fstat(descriptor, &file) == 0 && S_ISDIR(file.st_mode)) {
                errno = FAILURE;
                return -1;
            }
            return syscall(SYS_fsync, descriptor);
        }
        """;

    [FactNeeding("cc")]
    public async Task A_node_keeps_its_data_when_it_moves_between_a_shared_folder_and_a_local_disk()
    {
        await using var cluster = await FaultCluster.LayOutAsync();
        var node = cluster.Nodes[0];
        var library = await CompileAsync(Path.GetDirectoryName(node.SettingsFile)!, "EINVAL");
        await File.WriteAllTextAsync(node.SettingsFile, SettingsOf(node));
        var snapshots = new DirectoryInfo(Path.Combine(node.DataFolder, "snapshots"));
        var written = 0;
        foreach (var isShared in Tier.Pick<bool[]>([true, false], [true, false, true, false]))
        {
            node.Variables["LD_PRELOAD"] = isShared ? library : "";
            node.Start();
            await cluster.WhenServingAsync();
            await using var client = new ActorClusterClient(node.Client);
            for (var number = 0; number < written; number++)
            {
                Assert.Equal($"v{number}", (await client.Keys.GetAsync($"k{number}"))?.Value.ToString());
            }

            await Eventually.HoldsAsync("the snapshots are those of this engine", async () =>
            {
                await client.Keys.PutAsync($"k{written}", $"v{written}");
                written++;
                return Has("*.snapshot") && Has("*.table") != isShared && written % 25 == 0;
            });
            await node.StopAsync();
        }

        Assert.Contains(node.Output, line => line.Contains("cannot flush folders, so the memory engine is used"));

        bool Has(string pattern) => Directory.Exists(snapshots.FullName) && snapshots.GetFiles(pattern).Length > 0;
    }

    [FactNeeding("cc")]
    public async Task A_flush_that_fails_for_another_reason_still_fails_the_store()
    {
        await using var cluster = await FaultCluster.LayOutAsync();
        var node = cluster.Nodes[0];
        node.Variables["LD_PRELOAD"] = await CompileAsync(Path.GetDirectoryName(node.SettingsFile)!, "EIO");
        await File.WriteAllTextAsync(node.SettingsFile, SettingsOf(node));

        node.Start();

        await Eventually.HoldsAsync("the node has stopped", () => !node.IsRunning && node.Output.Any(line => line.Contains("fsync")));
        Assert.DoesNotContain(node.Output, line => line.Contains("memory engine"));
    }

    [Fact]
    public void A_checkpoint_that_does_not_fit_in_memory_is_refused_with_the_remedy()
    {
        using var stores = StoreFolder.TemporaryIn(Path.GetTempPath(), Assert.Fail)!;
        var store = stores.Open();
        var table = new Table(254);
        store.Put(table, [1], new byte[1000]);

        Assert.Equal(new byte[1000], MemoryCopy.Of(store, maxBytes: 2000).Get(table, [1]));
        Assert.Contains("local disk", Assert.Throws<IOException>(() => MemoryCopy.Of(store, maxBytes: 1000)).Message);
    }

    private static string SettingsOf(FaultNode node) => $$"""
        actorcluster.members.n1 { client = "{{node.Client}}", http = "{{node.Http}}", remoting = "{{node.Remoting}}" }
        actorcluster.snapshot.entries = 20
        """;

    private static async Task<string> CompileAsync(string folder, string error)
    {
        var source = Path.Combine(folder, "unflushable.c");
        var library = Path.ChangeExtension(source, "so");
        await File.WriteAllTextAsync(source, Library.Replace("FAILURE", error));
        using var compiler = Process.Start(ForeignProgram.Command("cc", "-shared", "-fPIC", "-o", library, source))!;
        await compiler.WaitForExitAsync();
        Assert.Equal(0, compiler.ExitCode);
        return library;
    }
}
