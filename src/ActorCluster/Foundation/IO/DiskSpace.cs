using System.Runtime.InteropServices;

namespace ActorCluster.IO;

/// <summary>The size and free space of the disk that holds a folder.</summary>
internal readonly record struct DiskSpace(long TotalBytes, long FreeBytes)
{
    /// <summary>The size of all files. Blocks that are reserved for other users are neither used nor free.</summary>
    public long UsedBytes { get; init; }

    /// <summary>Returns null if the folder is gone, or its file system reports no size.</summary>
    public static DiskSpace? Of(string folder)
    {
        if (OperatingSystem.IsWindows())
        {
            // There, DriveInfo takes only the path's drive letter: a share has none, and a volume mounted in a folder has another disk's.
            var path = Path.EndsInDirectorySeparator(folder) ? folder : folder + Path.DirectorySeparatorChar;
            return MeasureOnWindows(path, out var free, out var size, out _) && size > 0
                ? new(size, free) { UsedBytes = size - free }
                : null;
        }

        try
        {
            var drive = new DriveInfo(folder);
            return drive.TotalSize is > 0 and var total
                ? new(total, drive.AvailableFreeSpace) { UsedBytes = total - drive.TotalFreeSpace }
                : null;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    [DllImport("kernel32", EntryPoint = "GetDiskFreeSpaceExW", CharSet = CharSet.Unicode)]
    private static extern bool MeasureOnWindows(string folder, out long freeToCaller, out long total, out long free);
}
