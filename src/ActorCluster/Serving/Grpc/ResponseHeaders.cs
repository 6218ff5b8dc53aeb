using ActorCluster.Kv.Wire;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Grpc;

/// <summary>The header that every answer of etcd's interface has.</summary>
internal sealed class ResponseHeaders(ReplicaGroup group, NodeView view)
{
    public ResponseHeader Of(long revision, long term) =>
        new() { ClusterId = group.ClusterId, MemberId = group.MemberId(group.Self), Revision = revision, RaftTerm = (ulong)term };

    public ResponseHeader Of(long revision) => Of(revision, view.Member.Term.Value);

    public ResponseHeader Of(Answer answer) => Of(answer.Revision, answer.Term);

    public ResponseHeader Of(ReadAnswer answer) => Of(answer.Revision, answer.Term.Value);

    /// <summary>With the revision that this node has applied.</summary>
    public ResponseHeader Current() => Of(view.Machine.Revision);
}

internal static class ReplicaHeaders
{
    public static ResponseHeader Header(this Replica replica, long revision, long term) =>
        new() { ClusterId = replica.ClusterId, MemberId = replica.MemberId(replica.Name), Revision = revision, RaftTerm = (ulong)term };

    public static ResponseHeader Header(this Replica replica, long revision) => replica.Header(revision, replica.View.Member.Term.Value);

    public static ResponseHeader Header(this Replica replica, Answer answer) => replica.Header(answer.Revision, answer.Term);

    public static ResponseHeader Header(this Replica replica, ReadAnswer answer) => replica.Header(answer.Revision, answer.Term.Value);

    /// <summary>With the revision that this node has applied.</summary>
    public static ResponseHeader Header(this Replica replica) => replica.Header(replica.View.Machine.Revision);
}
