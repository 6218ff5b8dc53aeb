namespace ActorCluster;

/// <summary>For decisions that can cost data: <see cref="File.Exists"/> answers false after any error.</summary>
internal static class DiskPath
{
    /// <summary>Whether there is a file or folder of this name.</summary>
    /// <exception cref="IOException">The disk cannot tell.</exception>
    public static bool Exists(string path) => (int)new FileInfo(path).Attributes != -1;
}
