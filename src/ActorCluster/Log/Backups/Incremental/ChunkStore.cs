using System.Security.Cryptography;

namespace ActorCluster.Backups.Incremental;

/// <summary>The folder <c>chunks</c> beside the manifests. Each file's name is the SHA-256 of its content.</summary>
internal sealed class ChunkStore(string backupFolder)
{
    public string Folder { get; } = Path.Combine(backupFolder, "chunks");

    /// <summary>The file gets its name once it is whole and on disk.</summary>
    public static void WriteFile(string path, ReadOnlySpan<byte> content)
    {
        using (var file = OwnerOnly.OpenFile(path + BackupFile.PartSuffix, FileMode.Create))
        {
            file.Write(content);
            file.FlushToDisk();
        }

        DiskNames.Move(path + BackupFile.PartSuffix, path, overwrite: true);
    }

    /// <summary>Returns the chunk's name. An existing chunk is compared, so damage does not pass into a new backup.</summary>
    public string Add(ReadOnlySpan<byte> chunk)
    {
        var name = NameOf(chunk);
        var path = Path.Combine(Folder, name);
        if (!File.Exists(path) || !chunk.SequenceEqual(File.ReadAllBytes(path)))
        {
            WriteFile(path, chunk);
        }

        return name;
    }

    /// <exception cref="FormatException">The chunk is missing or damaged.</exception>
    public byte[] Read(string name)
    {
        var path = Path.Combine(Folder, name);
        var chunk = File.Exists(path)
            ? File.ReadAllBytes(path)
            : throw new FormatException($"{path} is missing: a manifest needs the folder 'chunks' beside it");
        return NameOf(chunk) == name ? chunk : throw new FormatException($"{path} is damaged: its checksum is wrong");
    }

    public void DeleteExcept(HashSet<string> names)
    {
        foreach (var path in Directory.GetFiles(Folder).Where(path => !names.Contains(Path.GetFileName(path))))
        {
            DiskNames.Delete(path);
        }
    }

    private static string NameOf(ReadOnlySpan<byte> chunk) => Convert.ToHexStringLower(SHA256.HashData(chunk));
}
