using ActorCluster.Admission;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;

namespace ActorCluster.Upkeep;

/// <summary>This member's status, as etcd reports it.</summary>
internal sealed class EtcdStatus(
    Func<NodeStatus> readStatus,
    Func<IEnumerable<string>> warningsForAnyone,
    Func<long> journalBytes,
    NodeView view,
    ReplicaGroup group,
    NodeCapacity capacity,
    MemberAlarms alarms,
    ResponseHeaders headers)
{
    /// <summary>One page. etcd's database is never empty, and etcdctl divides by its size.</summary>
    private const long MinDbBytes = 4096;

    public StatusResponse Read(Viewer viewer)
    {
        var status = readStatus();

        // The journal holds only recent writes, and may be in a database server.
        var size = Math.Max(MinDbBytes, Math.Max(journalBytes(), view.KeySpace.Bytes));
        string[] open = viewer.Monitors ? [] : [.. status.Warnings.Intersect(warningsForAnyone())];
        var warnings = viewer.Grants is { IsRoot: true } ? status.DetailedWarnings : status.Warnings;
        string[] leaderless = status.Leader is null ? [GrpcException.NoLeaderText] : [];
        return new StatusResponse
        {
            Header = headers.Of(status.Revision, status.Term.Value),
            Version = KvRequests.EtcdVersion,
            DbSize = size,
            DbSizeInUse = size,
            DbSizeQuota = capacity.KeyRoom.Bytes,
            Leader = status.Leader is { } leader ? group.MemberId(leader) : 0,
            RaftIndex = (ulong)status.Commit.Value,
            RaftTerm = (ulong)status.Term.Value,
            RaftAppliedIndex = (ulong)status.Applied.Value,
            IsLearner = status.Learners.Contains(status.Name),
            Errors = { leaderless, alarms.All().Select(alarm => $"memberID:{alarm.MemberID} alarm:{MemberAlarms.NameOf(alarm)} ") },
            Warnings = { open, viewer.Shown([.. warnings.Except(open)]) },
            LogBase = (ulong)status.Base.Value,
            Snapshot = (ulong)status.Snapshot.Value,
            Release = Releases.Own,
        };
    }
}
