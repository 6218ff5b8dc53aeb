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
