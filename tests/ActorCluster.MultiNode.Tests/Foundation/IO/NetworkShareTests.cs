using Xunit;

namespace ActorCluster.MultiNode.Tests.IO;

public sealed class NetworkShareTests
{
    private const string OtherMounts = """
        #include <fcntl.h>
        #include <string.h>
        #include <sys/syscall.h>
        #include <unistd.h>
        int open64(const char *path, int flags, int mode) {
            return syscall(SYS_openat, AT_FDCWD, strcmp(path, "/proc/self/mountinfo") ? path : FOLDER "/mounts", flags, mode);
        }
        """;

    [Fact]
    public void A_local_disk_gets_no_warning() => Assert.Null(NetworkShare.WarningFor(Path.GetTempPath()));

    [FactNeeding("cc"), Long]
    public Task A_node_on_NFS_warns_and_serves() => AssertWarnsOnAsync("nfs4");

    [FactNeeding("cc"), Long]
    public Task A_node_on_SMB_warns_and_serves() => AssertWarnsOnAsync("cifs");

    private static async Task AssertWarnsOnAsync(string fileSystem)
    {
        await using var node = new MemberProcess(Directory.CreateTempSubdirectory("actorcluster-test-").FullName, "n1");
        string[] mounts = ["1 0 8:1 / / rw - ext4 /dev/sda1 rw", $"2 1 0:50 / {node.Folder} rw - {fileSystem} server:/data rw"];
        await File.WriteAllLinesAsync(Path.Combine(node.Folder, "mounts"), mounts);

        node.Start(join: null, await PreloadedLibrary.CompileAsync(node.Folder, OtherMounts));
        await MemberCommands.VotesAsync(node.Client, node.Name);
        await node.StopAsync();

        Assert.Contains("is on a network share", node.Log);
    }
}
