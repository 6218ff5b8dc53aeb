using ActorCluster.Kv.Wire;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Grpc;

/// <summary>The header that every answer of etcd's interface has.</summary>
internal static class ResponseHeaders
{
    public static ResponseHeader Header(this ClusterNode node, long revision, long term) =>
        new() { ClusterId = node.ClusterId, MemberId = node.MemberId(node.Name), Revision = revision, RaftTerm = (ulong)term };

    public static ResponseHeader Header(this ClusterNode node, long revision) => node.Header(revision, node.View.Member.Term.Value);

    public static ResponseHeader Header(this ClusterNode node, Answer answer) => node.Header(answer.Revision, answer.Term);

    public static ResponseHeader Header(this ClusterNode node, ReadAnswer answer) => node.Header(answer.Revision, answer.Term.Value);

    /// <summary>With the revision that this node has applied.</summary>
    public static ResponseHeader Header(this ClusterNode node) => node.Header(node.View.Machine.Revision);
}
