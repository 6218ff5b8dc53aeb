namespace ActorCluster.IO;

/// <summary>
/// Checks paths for decisions that can lose data. <see cref="File.Exists"/> is unsafe there, because it returns false after any error.
/// </summary>
internal static class DiskPath
{
    /// <summary>Whether there is a file or folder of this name.</summary>
    /// <exception cref="IOException">An I/O error prevents the check.</exception>
    public static bool Exists(string path) => (int)new FileInfo(path).Attributes != -1;
}
