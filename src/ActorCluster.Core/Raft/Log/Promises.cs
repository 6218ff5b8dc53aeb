using static ActorCluster.Core.Raft.JournalEvent;

namespace ActorCluster.Core.Raft.Log;

/// <summary>
/// All of a member's persistent state but its entries: its identity, term and vote, and where its log begins and ends. Peers can replace a
/// lost entry, but not these, so the member keeps a second copy of them.
/// </summary>
internal sealed class Promises
{
    /// <summary>The configurations in the log, of which a later append may remove the last ones.</summary>
    private readonly List<(LogIndex Index, Configuration Members)> _configurations = [];
    private readonly KnownPeers _peers = new();
    private Compacted _base;

    /// <param name="head">See <see cref="Head"/>.</param>
    /// <param name="known">See <see cref="PersistedState.Known"/>.</param>
    /// <param name="members">The log's last configuration.</param>
    /// <param name="last">The log's last entry.</param>
    public Promises(Compacted head, Configuration known, Configuration members, EntryId last)
    {
        _base = head;
        _peers.Restore(head.Met);
        _configurations.Add((head.Base.Index, members));
        Known = known;
        Last = last;
    }

    /// <summary>The event that replaces everything before the log's first entry.</summary>
    public Compacted Head => _base with { Met = _peers.Events };

    public Configuration Known { get; private set; }

    public Configuration Members => _configurations[^1].Members;

    public EntryId Last { get; private set; }

    public ulong ClusterId => _peers.ClusterId;

    /// <summary>Whether an event shows that its journal is not the one with these promises.</summary>
    public bool IsOfOtherData(JournalEvent journalEvent) => journalEvent switch
    {
        Started started => started.DataId != _peers.DataId,
        Compacted compacted => compacted.Met.Any(IsOfOtherData),
        _ => false,
    };

    public static Promises Of(PersistedState state)
    {
        var log = state.Log;
        var at = log.ConfigurationAt(log.Base.Index);
        var head = new Compacted(log.Base, at, state.HardState, state.MemberId) { Met = state.KnownPeers.Events };
        var promises = new Promises(head, state.Known, at, log.Base);
        promises.Apply(new EntriesAppended(log.Base, log.Slice(log.First, log.Last.Index)));
        return promises;
    }

    /// <returns>Whether more than <see cref="Last"/> has changed.</returns>
    public bool Apply(JournalEvent journalEvent)
    {
        switch (journalEvent)
        {
            case EntriesAppended appended:
                return Append(appended);
            case HardStateChanged changed:
                _base = _base with { State = changed.State };
                break;
            case Joined joined:
                _base = _base with { MemberId = joined.MemberId };
                Known = joined.Known;
                break;
            case Compacted compacted:
                _peers.Restore(compacted.Met);
                Rebase(compacted, keepsEntries: compacted.Base.Index < Last.Index);
                break;
            case SnapshotInstalled installed:
                // A member installs a snapshot only if its log lacks the snapshot's last entry.
                Rebase(_base with { Base = installed.Snapshot.Last, At = installed.At }, keepsEntries: false);
                break;
            default:
                _peers.Apply(journalEvent);
                break;
        }

        return true;
    }

    private bool Append(EntriesAppended appended)
    {
        var before = Members;
        while (_configurations.Count > 1 && _configurations[^1].Index > appended.Previous.Index)
        {
            _configurations.RemoveAt(_configurations.Count - 1);
        }

        Last = appended.Previous;
        for (var i = 0; i < appended.Entries.Count; i++)
        {
            var entry = appended.Entries[i];
            Last = entry.Id;
            if (entry.Kind == EntryKind.Configuration)
            {
                _configurations.Add((entry.Index, Configuration.Decode(entry.Payload.Span)));
            }
        }

        return Members != before;
    }

    private void Rebase(Compacted head, bool keepsEntries)
    {
        _base = head;
        _configurations.RemoveAll(each => !keepsEntries || each.Index <= head.Base.Index);
        _configurations.Insert(0, (head.Base.Index, head.At));
        Last = keepsEntries ? Last : head.Base;
    }
}
