using System.Collections.Concurrent;
using ActorCluster.Store;
using Akka.Event;

namespace ActorCluster.Replication.Persistence;

/// <summary>
/// Stops a replica without peers that lacks acknowledged writes, until an operator has accepted that. Two files in its folder hold the
/// state, because the replica does not run meanwhile:
/// <code>
/// lost-writes.txt       a start has found the losses that its lines describe
/// lost-writes.accepted  'loss accept' has renamed that file; it goes when the revision has been raised
/// </code>
/// </summary>
internal sealed class LostWrites(string folder, NodeFault fault, ILoggingAdapter log)
{
    private const string FoundName = "lost-writes.txt";
    private const string AcceptedName = "lost-writes.accepted";
    private const string OfJournal = "the journal lacks entries";

    private readonly string _found = Path.Combine(folder, FoundName);
    private readonly string _accepted = Path.Combine(folder, AcceptedName);
    private readonly string[] _acceptedLosses = LinesOf(Path.Combine(folder, AcceptedName));
    private readonly ConcurrentDictionary<bool, string> _admittedByKind = new();
    private volatile bool _isSettled;

    /// <summary>The losses with which this replica has started; null if there are none.</summary>
    public string? Warning => _admittedByKind.IsEmpty ? null : $"{string.Join("; ", _admittedByKind.Values)}: those writes are lost";

    /// <summary>Whether lost revisions could still be given out again.</summary>
    public bool NeedsRaise => _acceptedLosses.Length > 0 && !_isSettled;

    public static string OfEntries(Core.Raft.LogIndex first, Core.Raft.LogIndex last) =>
        $"{OfJournal} {first} to {last}, which this node had acknowledged";

    /// <summary>Accepts the losses that the last starts have found in a data directory, a node's folder or a replica's.</summary>
    /// <returns>Their descriptions.</returns>
    public static List<string> AcceptUnder(string directory)
    {
        List<string> losses = [];
        foreach (var found in Directory.GetFiles(directory, FoundName, new EnumerationOptions { RecurseSubdirectories = true }))
        {
            var owner = Path.GetDirectoryName(found)!;
            losses.AddRange(LinesOf(found).Select(loss => $"{owner}: {loss}"));
            DiskNames.Move(found, Path.Combine(owner, AcceptedName), overwrite: true);
            DiskFlush.FlushFolder(owner);
        }

        return losses;
    }

    /// <summary>Call it before anything overwrites the evidence of the loss.</summary>
    /// <returns>False if the replica stops.</returns>
    public bool Admit(string loss)
    {
        if (_acceptedLosses.Any(accepted => IsOfJournal(accepted) == IsOfJournal(loss)))
        {
            if (_admittedByKind.TryAdd(IsOfJournal(loss), loss))
            {
                log.Error("{0}: those writes are lost, and an operator has accepted that", loss);
            }

            return true;
        }

        File.WriteAllLines(_found, _isSettled ? [loss] : [.. _acceptedLosses, loss]);
        fault.Report(
            $"{loss}, and no other member has them. Put the missing files back into {folder}, or restore a backup or the archive. "
                + $"To go on without those writes, run 'actorcluster loss accept --data {folder}' and start the node again",
            null, NodeFailureKind.Refused);
        return false;
    }

    /// <summary>Call it once the replica serves, and has raised its revision if it needs to.</summary>
    public void Settle()
    {
        if (!_isSettled && fault.Failure is null && (NeedsRaise || File.Exists(_found)))
        {
            DiskNames.Delete(_found);
            DiskNames.Delete(_accepted);
        }

        _isSettled = true;
    }

    private static string[] LinesOf(string path) => File.Exists(path) ? File.ReadAllLines(path) : [];

    /// <summary>A loss is accepted for the journal or for shared data. Two checks find the journal's, each with its own range.</summary>
    private static bool IsOfJournal(string loss) => loss.StartsWith(OfJournal, StringComparison.Ordinal);
}
