using ActorCluster.Commits;
using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Forgetting;
using ActorCluster.Core.Formats;

namespace ActorCluster.Legacy.Commits;

/// <summary>
/// Up to format 11, each part of a commit was an operation of its own. Release 0.12 also writes the parts that follow a saga's start so, if
/// the commit announces that saga itself. These are the kinds that only a commit had.
/// </summary>
internal sealed class RetiredCommitKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new HandCodedKind<CancelDelayed>(LogKind.CancelDelayed, CancelDelayed.Decode, _ => OperationCost.FreesSpace),
        new HandCodedKind<ForgetStream>(LogKind.Forget, ForgetStream.Decode, _ => OperationCost.FreesSpace),
    ];

    public AuditedChange? Describe(Operation operation) => CommitKind.Instance.Describe(operation);
}
