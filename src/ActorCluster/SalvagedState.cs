using System.Runtime.Serialization;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Journal;
using ActorCluster.Machine;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using Microsoft.Data.Sqlite;

namespace ActorCluster;

/// <summary>
/// The state in a stopped node's folder, for when its majority is lost for good. It has the whole log, committed or not: a write may have
/// been acknowledged without this member hearing of that.
/// </summary>
internal static class SalvagedState
{
    /// <param name="nodeFolder">Its data are not changed.</param>
    /// <param name="scratchFolder">Takes ended sagas, which need not fit into memory.</param>
    /// <exception cref="FormatException">The folder is in use, or does not hold a whole state.</exception>
    public static ReplicatedState Read(string nodeFolder, string scratchFolder)
    {
        var log = LogIn(nodeFolder);
        var sagas = new SagaArchive(scratchFolder, Akka.Event.NoLogger.Instance);
        var state = SnapshotFor(log, new SnapshotFiles(new DiskFolder(DataDirectory.SnapshotsFolder(nodeFolder))), sagas);
        state.Use(sagas);
        foreach (var entry in log.Slice(state.Applied.Index.Next, log.Last.Index))
        {
            Apply(entry, state);
        }

        return state;
    }

    private static RaftLog LogIn(string folder)
    {
        var file = DataDirectory.JournalFile(folder);
        if (!File.Exists(file))
        {
            throw new FormatException(
                $"{folder} has no journal.db: give one node's own folder, such as data/n1. A journal in a database server is not read");
        }

        if (StoppedData.IsInUse(folder) is true)
        {
            throw new FormatException($"{folder} is in use: stop its node first");
        }

        try
        {
            WriteAheadLogCheck.Run(file);
            return StoppedJournal.Fold(file, whole => whole)?.Log is { Last.Index.Value: > 0 } log
                ? log
                : throw new FormatException($"{file} has no entries: this node never got its cluster's data");
        }
        catch (Exception cause) when (cause is SqliteException or SerializationException or InvariantViolation)
        {
            var mayNeedWrites = cause is SqliteException sqlite && !SqliteDamage.IsReportedBy(sqlite);
            var advice = mayNeedWrites ? " If the folder is read-only, salvage a copy of it" : "";
            throw new FormatException($"{file} cannot be read: {cause.Message}{advice}", cause);
        }
    }

    private static ReplicatedState SnapshotFor(RaftLog log, SnapshotFiles files, SagaArchive sagas)
    {
        var problem = $"{files.Path} has no whole snapshot from which the log after entry {log.Base.Index} goes on";
        foreach (var id in files.List().Where(id => log.Holds(id.Last)))
        {
            try
            {
                return files.Load(id, sagas: sagas).State;
            }
            catch (Exception cause) when (cause is IOException or FormatException)
            {
                problem += $"; {Path.GetFileName(files.PathOf(id))}: {cause.Message}";
            }
        }

        return log.Base == EntryId.Zero ? new ReplicatedState() : throw new FormatException(problem);
    }

    private static void Apply(Entry entry, ReplicatedState state)
    {
        switch (entry.Kind)
        {
            case EntryKind.Command when CommandCodec.TryDecode(entry.Payload, out var command, out _):
                state.Apply(entry.Id, command, maxAnswerBytes: 0, out _);
                break;
            case EntryKind.Command when LogFormat.NeededBy(entry.Payload) > LogFormat.Known:
                throw new FormatException($"entry {entry.Id} needs a later release of this program");
            case EntryKind.Configuration:
                state.ApplyConfiguration(entry.Id, Configuration.Decode(entry.Payload.Span));
                break;
            default:
                state.ApplyNothing(entry.Id);
                break;
        }
    }
}
