namespace ActorCluster.TestSupport;

/// <summary>Reads and changes a file that a node has open. On Windows, the sharing modes of <see cref="File"/> would be refused.</summary>
public static class LiveFile
{
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    public static FileStream Open(string path) => new(path, FileMode.Open, FileAccess.ReadWrite, Shared);

    public static byte[] ReadAllBytes(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, Shared);
        using var bytes = new MemoryStream();
        file.CopyTo(bytes);
        return bytes.ToArray();
    }

    public static void WriteAllBytes(string path, byte[] bytes)
    {
        using var file = Open(path);
        file.Write(bytes);
        file.SetLength(bytes.Length);
    }
}
