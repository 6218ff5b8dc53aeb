using ActorCluster.Store;
using Akka.Event;

namespace ActorCluster.Replication.Persistence;

/// <summary>
/// Stops a replica without peers that lacks acknowledged writes, until an operator has accepted that. Two files in its folder hold the
/// state, because the replica does not run meanwhile:
/// <code>
/// lost-writes.txt       a start has found the loss that it describes
/// lost-writes.accepted  'loss accept' has renamed that file; it goes when the revision has been raised
/// </code>
/// </summary>
internal sealed class LostWrites(string folder, NodeFault fault, ILoggingAdapter log)
{
    private const string FoundName = "lost-writes.txt";
    private const string AcceptedName = "lost-writes.accepted";

    private readonly string _found = Path.Combine(folder, FoundName);
    private readonly string _accepted = Path.Combine(folder, AcceptedName);
    private readonly bool _wasAccepted = File.Exists(Path.Combine(folder, AcceptedName));
    private volatile bool _isSettled;

    /// <summary>The loss with which this replica has started; null if there is none.</summary>
    public string? Warning { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Whether lost revisions could still be given out again.</summary>
    public bool NeedsRaise => _wasAccepted && !_isSettled;

    public static string OfEntries(Core.Raft.LogIndex first, Core.Raft.LogIndex last) =>
        $"the journal lacks entries {first} to {last}, which this node had acknowledged";

    /// <summary>Accepts the losses that the last starts have found in a data directory, a node's folder or a replica's.</summary>
    /// <returns>Their descriptions.</returns>
    public static List<string> AcceptUnder(string directory)
    {
        List<string> losses = [];
        foreach (var found in Directory.GetFiles(directory, FoundName, new EnumerationOptions { RecurseSubdirectories = true }))
        {
            var owner = Path.GetDirectoryName(found)!;
            losses.Add($"{owner}: {File.ReadAllText(found).Trim()}");
            DiskNames.Move(found, Path.Combine(owner, AcceptedName), overwrite: true);
            DiskFlush.FlushFolder(owner);
        }

        return losses;
    }

    /// <summary>Call it before anything overwrites the evidence of the loss.</summary>
    /// <returns>False if the replica stops.</returns>
    public bool Admit(string loss)
    {
        if (_wasAccepted)
        {
            if (Warning is null)
            {
                Warning = $"{loss}: those writes are lost";
                log.Error("{0}, and an operator has accepted that", Warning);
            }

            return true;
        }

        File.WriteAllText(_found, loss + Environment.NewLine);
        fault.Report(
            $"{loss}, and no other member has them. Put the missing files back into {folder}, or restore a backup or the archive. "
                + $"To go on without those writes, run 'actorcluster loss accept --data {folder}' and start the node again",
            null, NodeFailureKind.Refused);
        return false;
    }

    /// <summary>Call it once the replica serves, and has raised its revision if it needs to.</summary>
    public void Settle()
    {
        if (!_isSettled && fault.Failure is null && (_wasAccepted || File.Exists(_found)))
        {
            DiskNames.Delete(_found);
            DiskNames.Delete(_accepted);
        }

        _isSettled = true;
    }
}
