using ActorCluster.Client.Values;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Replication.Persistence;
using ActorCluster.Replication.Requests;
using ActorCluster.Replication.Roles;
using ActorCluster.Snapshots;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Replication.Membership;

/// <content>
/// Reads the journal and starts the first role: when the node starts, and again after a failed write. After a failed write the disk's
/// content is unknown, so everything that waited for the write is dropped, as in a crash. The state machine keeps its state, which is
/// committed.
/// </content>
internal sealed partial class MemberActor
{
    private static readonly Backoff Pauses = Backoff.OfMilliseconds(100, 2000);

    /// <summary>The pause before a retry is reset once the journal has worked for this long.</summary>
    private static readonly TimeSpan HealthyAfter = TimeSpan.FromSeconds(10);

    private MemberMessage.Recovered? _recovered;
    private MemberMessage.JournalDamaged? _damaged;
    private SnapshotMessage.Loaded? _loaded;
    private Exception? _snapshotFailure;
    private bool _hasLookedForBackup;
    private bool _hasKeptSnapshots;
    private bool _allowsLostEvents;
    private int _journals = 1;
    private int _failuresInRow;
    private TimeSpan _journalFailedAt;

    /// <summary>
    /// Until the journal and the newest snapshot are read, bootstrap messages pass, leadership transfers are refused, and other messages
    /// wait.
    /// </summary>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case MemberMessage.Recovered recovered:
                _recovered = recovered;
                BeginOnceRead();
                break;
            case MemberMessage.JournalDamaged damaged:
                _damaged = damaged;
                BeginOnceRead();
                break;
            case MemberMessage.PeerFound found:
                _peers.Found(found.Peer, found.Address);
                break;
            case SnapshotMessage.Loaded loaded:
                (_loaded, _snapshotFailure) = (loaded, _snapshotFailure ?? loaded.ReadFailure);
                BeginOnceRead();
                break;
            case MemberMessage.JournalFailed failed:
                ReadJournalLater(failed);
                break;
            case MemberMessage.ReadJournal:
                ReadJournal();
                break;
            case FounderMessage heard:
                if (heard.To == _self)
                {
                    _journal.Forward(heard.Message);
                }

                break;
            case TransferRequest transfer:
                transfer.Complete(new TransferAnswer(TransferOutcome.NotLeader, null, Term.Zero));
                break;
            case ChangeRequest change:
                Timers.StartSingleTimer(change, new ChangeIsLate(change), _parts.Settings.Requests.Timeout);
                Stash.Stash();
                break;
            case ChangeIsLate(var late):
                late.Complete(new MembershipAnswer(ChangeOutcome.NotLeader, null, "this node has no cluster yet", Configuration.None));
                break;
            default:
                Stash.Stash();
                break;
        }
    }

    /// <summary>
    /// Starts from the newest snapshot whose last entry is in the log. A newer snapshot covers entries that the log lost in a crash.
    /// </summary>
    private void BeginOnceRead()
    {
        if (_damaged is not null && _loaded is not null)
        {
            RepairJournal(_damaged);
            _damaged = null;
        }

        if (_recovered is not var (recovered, isNew) || _loaded is not { } loaded)
        {
            return;
        }

        _loaded = null;
        if (isNew && recovered.Log.Base != EntryId.Zero && !_hasLookedForBackup)
        {
            // The cluster was bootstrapped from a backup, which became a snapshot after the folder was read.
            _hasLookedForBackup = true;
            (loaded.State?.Context.Store as IDisposable)?.Dispose();
            _snapshots.Tell(new SnapshotMessage.LoadNewest(null), Self);
            return;
        }

        if (FindLoss(recovered, loaded.Info) is { } loss && !_parts.Losses.Admit(loss))
        {
            (loaded.State?.Context.Store as IDisposable)?.Dispose();
            return;
        }

        if (loaded.Info is { } newer && !recovered.Log.Holds(newer.Last))
        {
            _log.Warning("{0} is not used: the journal's {1} does not hold its last entry", newer, recovered.Log);
            if (!_hasKeptSnapshots && newer.Last.CompareTo(recovered.Log.Last) > 0)
            {
                _parts.PutSnapshotsAside(newer.Id);
                _hasKeptSnapshots = true;
            }

            (loaded.State?.Context.Store as IDisposable)?.Dispose();
            _snapshots.Tell(new SnapshotMessage.LoadNewest(newer.Id) { AllowsLostEvents = _allowsLostEvents }, Self);
            return;
        }

        if (loaded.Info is null && _snapshotFailure is not null && recovered.Log.Base != EntryId.Zero)
        {
            _parts.Fault.Report("no snapshot can be read: start the node again, and repair it if its disk keeps failing", _snapshotFailure);
            return;
        }

        if (loaded.Info is null && recovered.Log.Base != EntryId.Zero && IsAloneIn(recovered) && !_allowsLostEvents)
        {
            // Neither an older snapshot nor another member can replace a missing event file, so the node starts without its events.
            _allowsLostEvents = true;
            _snapshots.Tell(new SnapshotMessage.LoadNewest(null) { AllowsLostEvents = true }, Self);
            return;
        }

        _recovered = null;
        if (loaded.Info is null && recovered.Log is { IsFounded: true, Base.Index.Value: > 0, Configuration.Members.Count: > 1 }
            && _parts.View.Damage.IsRepairable)
        {
            BeginWithoutState(recovered);
        }
        else
        {
            Begin(recovered, loaded, isNew);
        }

        Become(Serve);
        Stash.UnstashAll();
    }

    /// <summary>The only voter applies an entry after its own flush. So one that it has applied and lacks was no torn write.</summary>
    private string? FindLoss(PersistedState recovered, SnapshotInfo? snapshot)
    {
        var last = recovered.Log.Last;
        var applied = AppliedMark.IsOnlyVoter(recovered, _self) ? new[] { _parts.Mark.Peek(recovered), snapshot?.Last }.Max() : null;
        return applied?.CompareTo(last) > 0 ? LostWrites.OfEntries(last.Index.Next, applied.Value.Index) : null;
    }

    private bool IsAloneIn(PersistedState recovered) => recovered.Log.Configuration.Members is [var only] && only.Name == _self;

    /// <summary>The promises name the cluster and the peers to ask. The journal reports again once it is repaired.</summary>
    private void RepairJournal(MemberMessage.JournalDamaged damaged)
    {
        if (_loaded?.Info is { } snapshot)
        {
            damaged.Repair.Add(snapshot);
        }

        var promises = damaged.Repair.Promises;
        _shown.ClusterId = promises.ClusterId;
        Follow(promises.Known);
        Follow(promises.Members);
        _parts.RepairJournal!(damaged, _journal);
    }

    /// <summary>The member votes and replicates while it refetches its state. For the rules, its snapshot is merely unreadable.</summary>
    private void BeginWithoutState(PersistedState recovered)
    {
        var last = recovered.Log.Base;
        _parts.Mark.Open(recovered);
        _stateMachine.Tell(new MachineMessage.Lost(last.Index, $"{_parts.Snapshots.Path} has no intact snapshot through entry {last}"));
        Play(recovered, new SnapshotInfo(new(last), recovered.Log.ConfigurationAt(last.Index), 1, 0), isNew: false, replayed: null);
    }

    private void Begin(PersistedState recovered, SnapshotMessage.Loaded loaded, bool isNew)
    {
        var state = loaded.State ?? new ReplicatedState(_parts.Snapshots.OpenStore());
        var (marked, later) = (_parts.Mark.Open(recovered), EntriesAfter(state.Applied.Index, recovered));
        Entry[] committed = [.. later?.TakeWhile(entry => entry.Id.Index <= marked?.Index) ?? []];
        _stateMachine.Tell(new MachineMessage.Begin(loaded.Info, state)
        {
            Committed = committed,
            IsAlone = IsAloneIn(recovered),
            Unapplied = later?.Skip(committed.Length).ToList(),
        });
        _log.Info("Recovered {0}, {1}", recovered, loaded.Info?.ToString() ?? "no snapshot");
        Play(recovered, loaded.Info, isNew, committed is [.., var last] ? (last.Id, _parts.Mark) : null);
    }

    /// <summary>
    /// The log's entries after <paramref name="applied"/>. Null if some are missing, or if this member was added and its log does not hold
    /// the entry that added it yet.
    /// </summary>
    private IReadOnlyList<Entry>? EntriesAfter(LogIndex applied, PersistedState state) =>
        applied < state.Log.Base.Index || (state.MemberId is { } id && state.Log.LastConfigurationWith(_self, id) is null)
            ? null
            : state.Log.Slice(applied.Next, state.Log.Last.Index);

    private void ReadJournalLater(MemberMessage.JournalFailed failed)
    {
        // A nearly full disk accepts the small write after recovery and then fails again, so one success does not reset the pause.
        var now = _clock.HighResMonotonicClock;
        _failuresInRow = now - _journalFailedAt < HealthyAfter ? _failuresInRow + 1 : 1;
        _journalFailedAt = now;
        var pause = Pauses.After(_failuresInRow);
        _log.Warning(
            "{0}: {1}. It is read again in {2} ms; until it can be written this member takes no part",
            failed.What,
            failed.Cause.Message,
            pause.TotalMilliseconds);
        _parts.View.Warn("the journal cannot be written, so this member takes no part: check its disk; the node's log says more", now);
        Timers.StartSingleTimer("journal", MemberMessage.ReadJournal.Instance, pause);
    }

    private void ReadJournal() =>
        _journal = Context.ActorOf(ActorChain.Join(_parts.Journal(true), Context.System), $"journal-{++_journals}");

    /// <summary>Resumes once the journal has been read again and accepts writes.</summary>
    private void GoOn(PersistedState state)
    {
        _log.Info("The disk takes writes again: {0}", state);
        Play(state, null, isNew: false, replayed: null);
    }

    /// <summary>Starts the first role from the persisted state.</summary>
    private void Play(PersistedState state, SnapshotInfo? newest, bool isNew, (EntryId, AppliedMark)? replayed)
    {
        Follow(state);
        state.Applied = _parts.Mark.Earlier;
        _role.Tell(new RoleMessage.Begin(_journal, state, newest, isNew, (ulong)_parts.Random.NextInt64()) { Replayed = replayed }, Self);
    }

    private sealed record ChangeIsLate(ChangeRequest Request) : INoSerializationVerificationNeeded;
}
