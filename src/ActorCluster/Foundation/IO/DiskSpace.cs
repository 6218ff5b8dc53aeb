namespace ActorCluster;

/// <summary>The size and free space of the disk that holds a folder.</summary>
internal readonly record struct DiskSpace(long TotalBytes, long FreeBytes)
{
    /// <summary>Returns null if the folder is gone, or is on a network share that has no drive.</summary>
    public static DiskSpace? Of(string folder)
    {
        try
        {
            var drive = new DriveInfo(folder);
            return drive.TotalSize is > 0 and var total ? new(total, drive.AvailableFreeSpace) : null;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }
}
