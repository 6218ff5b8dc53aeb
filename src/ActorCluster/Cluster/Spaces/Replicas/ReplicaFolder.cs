using System.Globalization;
using ActorCluster.Core.Spaces;
using ActorCluster.Journal.Segments;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Replication.Persistence;
using ActorCluster.Settings;

namespace ActorCluster.Spaces.Replicas;

/// <summary>
/// A replica's files, in <c>spaces/NAME.GROUP.MEMBER</c> of the node's folder. Its log is there too, unless the node's journal is in a
/// database. When the node no longer holds the replica, the name gets a suffix, so that it never starts again.
/// </summary>
internal sealed record ReplicaFolder(string Path)
{
    private const string DeletedSuffix = ".deleted";

    public string SpaceName => Parts[0];

    public ulong Group => ulong.Parse(Parts[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    public ulong MemberId => ulong.Parse(Parts[2], NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    public string PersistenceId => $"space.{PlainName}";

    public string NodeFolder => System.IO.Path.GetDirectoryName(Parent)!;

    public bool Exists => Directory.Exists(Path);

    /// <summary>Whether it exists, and this node has not seen its group replaced.</summary>
    public bool IsLive => Exists && !File.Exists(RetiredMark);

    /// <summary>This replica's folder while it is deleted. The replica's events stay in the journal no longer than this folder.</summary>
    public ReplicaFolder AsDeleted => new(System.IO.Path.Combine(Parent, PlainName + DeletedSuffix));

    public ReplicaFolder AsPutAside => new(System.IO.Path.Combine(Parent, PlainName + PutAsideData.Suffix));

    /// <summary>Whether the folder has the replica's log: as segments, or as a copy from the node's database.</summary>
    public bool HasJournal => DiskJournalFolder.OfLog(Path).Exists || File.Exists(DataDirectory.JournalFile(Path));

    /// <summary>Why the replica must not run until an operator has decided; null if it may.</summary>
    public string? Refusal => DataDirectory.RefusalIn(Path);

    /// <summary>Whether the replica slept when it last stopped. One that did not may have work, and starts with its node.</summary>
    public bool IsAsleep => File.Exists(SleepMark);

    /// <summary>The heap that the sleeping replica's state needs; 0 if that is unknown.</summary>
    public long StateBytes => NumberInMark(0) ?? 0;

    /// <summary>The space's size when it fell asleep; null if that is unknown.</summary>
    public long? SleptBytes => NumberInMark(1);

    /// <summary>The last entry that the replica had applied when it fell asleep; null if that is unknown.</summary>
    public long? SleptAt => NumberInMark(2);

    private string Parent => System.IO.Path.GetDirectoryName(Path)!;

    private string[] Parts => System.IO.Path.GetFileName(Path).Split('.');

    private string PlainName => string.Join('.', Parts.Take(3));

    private string RetiredMark => System.IO.Path.Combine(Path, "retired");

    private string SleepMark => System.IO.Path.Combine(Path, "asleep");

    public static ReplicaFolder Of(string nodeFolder, Space space, Seat replica) =>
        new(System.IO.Path.Combine(DataDirectory.SpacesFolder(nodeFolder), $"{space.Name}.{space.Layout.Group:x}.{replica.MemberId:x}"));

    public void MarkAsleep(long stateBytes, long? sizeBytes, long applied) =>
        File.WriteAllText(SleepMark, $"{stateBytes} {sizeBytes} {applied}");

    public void MarkRetired()
    {
        if (Exists)
        {
            File.WriteAllBytes(RetiredMark, []);
            DiskFlush.FlushFolder(Path);
        }
    }

    public void MarkAwake()
    {
        if (IsAsleep)
        {
            DiskNames.Delete(SleepMark);
        }
    }

    /// <summary>Null if the path is not that of a replica's folder. One that was put aside may have been moved anywhere.</summary>
    public static ReplicaFolder? At(string path)
    {
        var folder = new ReplicaFolder(System.IO.Path.TrimEndingDirectorySeparator(path));
        return folder.HasNameOfReplica() && (folder == folder.AsPutAside || System.IO.Path.GetFileName(folder.Parent) == "spaces")
            ? folder
            : null;
    }

    /// <summary>Other folders there, such as an operator's copies, are left alone.</summary>
    public static List<ReplicaFolder> AllIn(string nodeFolder) =>
        DataDirectory.SpacesFolder(nodeFolder) is var all && Directory.Exists(all)
            ? [.. Directory.GetDirectories(all).Select(At).OfType<ReplicaFolder>()]
            : [];

    /// <summary>Deletes the copy of the log, which is outdated once the replica runs again.</summary>
    public void DeleteJournal()
    {
        if (File.Exists(DataDirectory.JournalFile(Path)))
        {
            SqliteDatabase.DeleteFiles(DataDirectory.JournalFile(Path));
        }
    }

    private bool HasNameOfReplica() => Parts is [_, var group, var member, .. var rest]
        && (rest is [] || (rest is [var suffix] && $".{suffix}" is DeletedSuffix or PutAsideData.Suffix))
        && IsId(group) && IsId(member);

    private static bool IsId(string text) => text.Length is > 0 and <= 16 && text.All(char.IsAsciiHexDigitLower);

    private long? NumberInMark(int place) =>
        IsAsleep && long.TryParse(File.ReadAllText(SleepMark).Split(' ').ElementAtOrDefault(place), out var number) ? number : null;
}
