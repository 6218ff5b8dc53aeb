namespace ActorCluster.IO;

/// <summary>
/// Renames and deletes files and folders. Windows refuses both while another program has the file open, as a virus scanner has each new
/// file for a moment. So these methods try for two seconds before they throw.
/// </summary>
internal static class DiskNames
{
    private const int AccessDenied = unchecked((int)0x80070005);
    private const int SharingViolation = unchecked((int)0x80070020);
    private const int FolderNotEmpty = unchecked((int)0x80070091);
    private const int FirstPauseMs = 8;
    private const int LastPauseMs = 1024;

    public static void Move(string from, string to, bool overwrite = false) => RetryWhileInUse(() => File.Move(from, to, overwrite));

    public static void MoveFolder(string from, string to) => RetryWhileInUse(() => Directory.Move(from, to));

    public static void Delete(string file) => RetryWhileInUse(() => File.Delete(file));

    /// <summary>Deletes a folder with its contents.</summary>
    public static void DeleteFolder(string folder) => RetryWhileInUse(() => Directory.Delete(folder, recursive: true));

    /// <summary>Windows reports an open target of a rename, and an open file in a renamed folder, as denied access.</summary>
    public static bool IsInUse(Exception cause) =>
        cause.HResult is SharingViolation or FolderNotEmpty || (cause.HResult == AccessDenied && OperatingSystem.IsWindows());

    public static void RetryWhileInUse(Action change)
    {
        for (var pauseMs = FirstPauseMs; ; pauseMs *= 2)
        {
            try
            {
                change();
                return;
            }
            catch (Exception cause) when (IsInUse(cause) && pauseMs <= LastPauseMs)
            {
                Thread.Sleep(pauseMs);
            }
        }
    }
}
