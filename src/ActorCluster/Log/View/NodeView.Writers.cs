using System.Diagnostics;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;

namespace ActorCluster.View;

/// <content>The view's writers. An architecture test checks that only one class creates each of them.</content>
internal sealed partial class NodeView
{
    /// <summary>For the member's actor, which reads the IDs from the journal.</summary>
    public sealed class IdentityWriter(NodeView view)
    {
        public ulong ClusterId { set => view.ClusterId = value; }

        public ulong MemberId { set => view.MemberId = value; }
    }

    /// <summary>For the runner of Raft's rules.</summary>
    public sealed class RoleWriter(NodeView view)
    {
        private const int MaxEras = 32;

        private Term _lastTermWithLeader;

        public StalenessTracker Staleness { set => view.Staleness = value; }

        public bool HasFoundedEmptyLog { set => view.HasFoundedEmptyLog = value; }

        public TimeSpan CommittedAt { set => Volatile.Write(ref view._committedAt, value.Ticks); }

        public MemberPart Member
        {
            set
            {
                if (value.Leader is null && view._member.Leader is not null)
                {
                    Volatile.Write(ref view._leaderLostAt, Stopwatch.GetTimestamp());
                }

                view._member = value;
            }
        }

        /// <summary>Records that a term has a leader.</summary>
        public void RecordLeader(Term term)
        {
            if (term > _lastTermWithLeader)
            {
                _lastTermWithLeader = term;
                Interlocked.Increment(ref view._leaderChanges);
            }
        }

        public void RecordInstalledSnapshot() => Interlocked.Increment(ref view._installedSnapshots);

        /// <summary>Updates <see cref="Eras"/> and <see cref="CommittedMembers"/> once the latest configuration is committed.</summary>
        public void UpdateCommittedMembers(RaftLog log, LogIndex committed)
        {
            if (ReferenceEquals(log.Configuration, view._committedMembers) || log.ConfigurationIndex > committed)
            {
                return;
            }

            var eras = view._eras;
            var later = Era.CommittedAfter(log, committed, eras.Count == 0 ? LogIndex.Zero : eras[^1].Index);
            if (later.Count > 0)
            {
                view._eras = [.. eras.Concat(later).TakeLast(MaxEras)];
                view.ErasChanged?.Invoke();
            }

            view._committedMembers = log.Configuration;
        }
    }

    /// <summary>For the state machine's actor.</summary>
    public sealed class MachineWriter(NodeView view)
    {
        public MachinePart Machine { set => view.Machine = value; }

        public StateCounts Counts { set => view.Counts = value; }

        public long SnapshotInProgress { set => view.SnapshotInProgress = value; }

        public void SnapshotEnded(bool hasFailed)
        {
            view.HasSnapshotFailed = hasFailed;
            view.SnapshotFailures += hasFailed ? 1 : 0;
        }
    }

    /// <summary>For the state machine's upkeep of keys.</summary>
    public sealed class KeysWriter(NodeView view)
    {
        public KeySpace KeySpace { set => view.KeySpace = value; }
    }

    /// <summary>Owned by the survey of the other members.</summary>
    public sealed class SurveyWriter(NodeView view)
    {
        public string? LeaderOfOthers { set => view._leaderOfOthers = value; }
    }
}
