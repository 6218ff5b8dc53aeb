using System.Diagnostics;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>A file system of a few megabytes in memory, in the place of a folder, with what was in it. Takes root, for the mount.</summary>
internal sealed class SmallDisk : IAsyncDisposable
{
    private readonly string folder;
    private bool isMounted = true;

    private SmallDisk(string folder)
    {
        this.folder = folder;
    }

    public static bool IsPossible => ForeignProgram.WhyUnusable("mount") is null;

    private string Aside => folder + "-aside";

    private string Filler => Path.Combine(folder, "filler");

    /// <summary>Nobody may use the folder meanwhile.</summary>
    public static async Task<SmallDisk> MountAsync(string folder, int spareMegabytes = 24)
    {
        var disk = new SmallDisk(folder);

        // The data grow in a long run, and a node that has fallen behind needs room for the leader's snapshot beside them.
        var bytes = new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
        Directory.Move(folder, disk.Aside);
        Directory.CreateDirectory(folder);
        await RunAsync("mount", "-t", "tmpfs", "-o", $"size={spareMegabytes + (2 * (bytes >> 20))}m", "tmpfs", folder);
        await RunAsync("cp", "-a", disk.Aside + "/.", folder);
        return disk;
    }

    /// <summary>The folder is one of the usual disk again, with what is in it now. Nobody may use it meanwhile.</summary>
    public async Task MoveBackAsync()
    {
        Directory.Delete(Aside, recursive: true);
        await RunAsync("cp", "-a", folder, Aside);
        await DisposeAsync();
        Directory.Delete(folder);
        Directory.Move(Aside, folder);
    }

    /// <summary>Takes all the room that is left, except so many bytes.</summary>
    public void Fill(int leftBytes = 0)
    {
        using var file = new FileStream(Filler, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
        var block = new byte[4096];
        try
        {
            while (true) file.Write(block);
        }
        catch (IOException)
        {
            // Full, as it is meant to be.
            file.SetLength(file.Length - leftBytes);
        }
    }

    public void Empty() => File.Delete(Filler);

    public async ValueTask DisposeAsync()
    {
        if (isMounted) await RunAsync("umount", "--lazy", folder);
        isMounted = false;
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        var result = await Tool.RunAsync(ForeignProgram.Command(program, arguments));
        if (result.ExitCode != 0) throw new InvalidOperationException($"{program}: {result}");
    }
}
