using System.Collections.Concurrent;

namespace ActorCluster.Tests.Harness;

/// <summary>The real disk, until a test gives a replica's folder another amount of free space.</summary>
internal sealed class FillableDisk : LocalDisk
{
    private readonly ConcurrentDictionary<string, DiskSpace> _shown = [];

    public static NodePlatform NewPlatform() => NodePlatform.OfProcess with { Disk = new FillableDisk() };

    /// <summary>Shows the replica a disk of 4 GiB, whose reserve is 256 MiB.</summary>
    public static void Show(Replica replica, long freeMiB)
    {
        ((FillableDisk)replica.Platform.Disk)._shown[replica.Settings.DataDirectory] = new(4L << 30, freeMiB << 20);
        replica.Log.Disk.Measure();
    }

    public override DiskSpace? SpaceOf(string folder) => _shown.TryGetValue(folder, out var space) ? space : base.SpaceOf(folder);
}
