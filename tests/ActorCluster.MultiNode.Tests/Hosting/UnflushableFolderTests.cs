using System.Runtime.InteropServices;
using ActorCluster.Core.Formats;
using ActorCluster.Storage;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Hosting;

/// <summary>RocksDB's flushes of one node's folders fail, as in a virtual machine's shared folder. Other nodes are not affected.</summary>
public sealed class UnflushableFolderTests
{
    private const int InputOutputError = 5;
    private const int InvalidArgument = 22;

    private static readonly bool IsSupported = OperatingSystem.IsLinux();
    private static string s_folder = "";
    private static int s_error;
    private static int s_failures;

    [Fact]
    public async Task A_node_writes_checkpoints_and_starts_from_them()
    {
        if (!IsSupported)
        {
            return;
        }

        await using var served = new ServedNode("n1", ServedNode.Member("n1"));
        for (var run = 0; run < 2; run++)
        {
            FailFlushes(served.Folder, InvalidArgument);
            await served.StartAsync();
            await served.Node.WhenServing.WaitAsync(ServedNode.Patience);
            await Eventually.HoldsAsync(
                "the format is agreed", () => served.Node.Replica.Formats.CanUseAsync(LogFormat.Known, default).AsTask());
            await MemberCommands.PutAsync(served.Client, $"k{run}", "v");
            Assert.True(await served.Node.Replica.Maintenance.SnapshotAsync(dropsTail: true));

            Assert.Equal("v", await MemberCommands.GetAsync(served.Client, "k0"));
            Assert.NotEmpty(Directory.GetFiles(served.Node.Replica.Log.Snapshots.Path, "*.table"));
            Assert.True(s_failures > 1);
            await served.StopAsync();
        }
    }

    [Fact]
    public void A_flush_that_fails_for_another_reason_still_fails_the_store()
    {
        if (!IsSupported)
        {
            return;
        }

        var folder = Directory.CreateTempSubdirectory("actorcluster-test-");
        using (var stores = StoreFolder.TemporaryIn(folder.FullName, Assert.Fail)!)
        {
            FailFlushes(folder.FullName, InputOutputError);
            Assert.Contains("fsync", Assert.Throws<IOException>(() => stores.Open()).Message);
        }

        folder.Delete();
    }

    [Fact]
    public unsafe void A_failed_flush_of_a_file_is_not_tolerated()
    {
        if (!IsSupported)
        {
            return;
        }

        FailFlushes("no folder", InvalidArgument);
        Assert.True(RocksFolderFlush.TryTolerate());
        var flush = (delegate* unmanaged<int, int>)*ImportTable.EntryOf(Rocks.Handle, "fsync");

        // Linux refuses to flush this file with the error that a shared folder gives.
        using var file = File.OpenHandle("/dev/null");
        Assert.Equal(-1, flush((int)file.DangerousGetHandle()));
    }

    private static unsafe void FailFlushes(string folder, int error)
    {
        s_folder = folder;
        s_error = error;
        s_failures = 0;
        *ImportTable.EntryOf(Rocks.Handle, "fsync") = (nint)(delegate* unmanaged<int, int>)&Flush;
    }

    [UnmanagedCallersOnly]
    private static int Flush(int descriptor)
    {
        var path = new FileInfo($"/proc/self/fd/{descriptor}").LinkTarget;
        if (!Directory.Exists(path) || !path.StartsWith(s_folder, StringComparison.Ordinal))
        {
            return Fsync(descriptor);
        }

        Interlocked.Increment(ref s_failures);
        Marshal.SetLastSystemError(s_error);
        return -1;
    }

    [DllImport("libc", EntryPoint = "fsync")]
    private static extern int Fsync(int descriptor);
}
