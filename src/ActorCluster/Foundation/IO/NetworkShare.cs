using System.Runtime.InteropServices;

namespace ActorCluster.IO;

/// <summary>Recognizes SMB and NFS, whose flushes and locks depend on the server, the connection and the mount's options.</summary>
internal static class NetworkShare
{
    private const int MaxWindowsPathLength = 32_768;

    /// <summary>Null for a local disk, and if the system does not name the folder's file system.</summary>
    public static string? WarningFor(string folder) => (OperatingSystem.IsWindows() ? IsRemoteVolume(folder) : IsRemoteMount(folder))
        ? $"{folder} is on a network share (SMB or NFS), where acknowledged writes can be lost: move the data directory to a local disk"
        : null;

    private static bool IsRemoteMount(string folder)
    {
        try
        {
            return new DriveInfo(folder).DriveFormat is "nfs" or "nfs4" or "cifs" or "smb" or "smb2" or "smb3" or "smbfs";
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return false; // A sandbox may hide the mounts, which is no reason to refuse the start.
        }
    }

    private static bool IsRemoteVolume(string folder)
    {
        var volume = new char[MaxWindowsPathLength];
        return FindVolume(folder, volume, volume.Length) && TypeOfVolume(volume) == DriveType.Network;
    }

    [DllImport("kernel32", EntryPoint = "GetVolumePathNameW", CharSet = CharSet.Unicode)]
    private static extern bool FindVolume(string path, [Out] char[] volume, int length);

    [DllImport("kernel32", EntryPoint = "GetDriveTypeW", CharSet = CharSet.Unicode)]
    private static extern DriveType TypeOfVolume(char[] volume);
}
