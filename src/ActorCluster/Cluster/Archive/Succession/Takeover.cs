using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Backups;

namespace ActorCluster.Archive.Succession;

/// <summary>
/// Entitles the cluster that is founded in a data directory to become production. It is a file beside the restored backup, because the
/// cluster's ID is not known yet, and a drill can have the very same backup.
/// </summary>
/// <param name="Replaced">The cluster that the record must still name.</param>
/// <param name="Source">The restored history. A cluster that does not descend from it ignores the file.</param>
internal sealed record Takeover(string Replaced, string Source)
{
    private const string Suffix = ".production";

    /// <summary>For a node that has found nothing to restore.</summary>
    public static Takeover OfEmptyArchive { get; } = new(Replaced: "", Source: "") { IsAutomatic = true };

    /// <summary>Whether a starting node has written it. Its cluster is never a drill: it becomes production, or it ends.</summary>
    public bool IsAutomatic { get; init; }

    /// <summary>That node's name in its predecessor's handover; empty for a command, and from 0.9.0.</summary>
    public string Successor { get; init; } = "";

    /// <summary>Whether the predecessor has never answered, so that its last writes may be lost.</summary>
    public bool FollowsSilence { get; init; }

    [JsonIgnore]
    public bool BeginsAnew => Source.Length == 0;

    /// <summary>The restored named spaces. Each needs a base in the new history first.</summary>
    public IReadOnlyList<string> Spaces { get; init; } = [];

    /// <exception cref="FormatException">The file is damaged.</exception>
    public static Takeover? Find(string backupPath)
    {
        try
        {
            return JsonSerializer.Deserialize<Takeover>(File.ReadAllBytes(backupPath + Suffix));
        }
        catch (FileNotFoundException)
        {
            return null;
        }
        catch (JsonException cause)
        {
            throw new FormatException($"{backupPath}{Suffix} is damaged: delete it, and use 'archive set-production'", cause);
        }
    }

    public static void Delete(string backupPath) => DiskNames.Delete(backupPath + Suffix);

    public void Save(string backupPath)
    {
        var draft = backupPath + Suffix + BackupFile.PartSuffix;
        using (var file = OwnerOnly.OpenFile(draft, FileMode.Create))
        {
            JsonSerializer.Serialize(file, this);
            file.FlushToDisk();
        }

        DiskNames.Move(draft, backupPath + Suffix, overwrite: true);
        DiskFlush.FlushFolder(Path.GetDirectoryName(backupPath)!);
    }
}
