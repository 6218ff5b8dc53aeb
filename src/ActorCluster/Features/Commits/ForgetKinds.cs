using ActorCluster.Core.Audit;
using ActorCluster.Core.Forgetting;
using ActorCluster.Core.Formats;

namespace ActorCluster.Commits;

/// <summary>The forgetting of a stream, which only a commit can send.</summary>
internal sealed class ForgetKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
        [new HandCodedKind<ForgetStream>(LogKind.Forget, ForgetStream.Decode, _ => Operations.OperationCost.FreesSpace)];

    /// <summary>The key often names a person, and must go with the stream.</summary>
    public AuditedChange? Describe(Core.Operation operation) =>
        operation is ForgetStream forget ? new("stream.forget", forget.Topic) { HidesValue = true } : null;
}
