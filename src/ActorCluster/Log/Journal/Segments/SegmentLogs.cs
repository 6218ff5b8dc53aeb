using System.Collections.Concurrent;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Actor.Setup;

namespace ActorCluster.Journal.Segments;

/// <summary>The logs of a node's segment journal, by persistence ID. An actor system has this setup if it uses that journal.</summary>
/// <param name="create">Makes a log without opening it.</param>
internal sealed class SegmentLogs(Func<string, SegmentLog> create) : Setup
{
    public const string DefaultId = "raft";
    public const string RegistersId = "registers";
    public const string SpacePrefix = "space.";

    private readonly ConcurrentDictionary<string, SegmentLog> _logs = [];

    /// <summary>The SQLite file for an application's own persistent actors; null in a simulation.</summary>
    public string? ApplicationFile { get; private init; }

    public SegmentLog this[string persistenceId] => _logs.GetOrAdd(persistenceId, create);

    /// <returns>Null if the system's journal is in a database.</returns>
    public static SegmentLogs? Of(ActorSystem system) => system.Settings.Setup.Get<SegmentLogs>().GetOrElse(null!);

    public static SegmentLogs OnDisk(NodeSettings settings) => new(id => Create(settings, id, FolderOf(settings.DataDirectory, id)))
    {
        ApplicationFile = DataDirectory.JournalFile(settings.DataDirectory),
    };

    /// <summary>A segment has room for the entries between two snapshots, so that bulk events get one file for each snapshot.</summary>
    public static SegmentLog Create(NodeSettings settings, string persistenceId, IJournalFolder folder) =>
        new(folder, Math.Clamp(settings.Snapshot.Bytes * 3 / 2, 256 << 10, 64 << 20), Random.Shared)
        {
            Copies = persistenceId == RegistersId ? 2 : 1,
        };

    /// <summary>False for a persistent actor that an application has started in the node's actor system.</summary>
    public static bool IsOfNode(string persistenceId) => persistenceId is DefaultId or RegistersId
        || (persistenceId.Split('.') is ["space", var name, [_, ..] group, [_, ..] member]
            && Path.GetFileName(name) == name && (group + member).All(char.IsAsciiHexDigitLower));

    public static DiskJournalFolder FolderOf(string nodeFolder, string persistenceId) => persistenceId switch
    {
        DefaultId => DiskJournalFolder.OfLog(nodeFolder),
        RegistersId => DiskJournalFolder.OfRegisters(nodeFolder),
        _ => DiskJournalFolder.OfLog(Path.Combine(DataDirectory.SpacesFolder(nodeFolder), persistenceId[SpacePrefix.Length..])),
    };

    public void Forget(string persistenceId) => _logs.TryRemove(persistenceId, out _);
}
