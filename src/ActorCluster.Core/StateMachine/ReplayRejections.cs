using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;

namespace ActorCluster.Core.StateMachine;

/// <summary>Judges the rejections of a replay over lost events. The log does not record a command's first outcome.</summary>
internal static class ReplayRejections
{
    /// <summary>
    /// Whether the loss may have caused a rejection. The checks of keys, users and publishes need no old event, so their everyday conflicts
    /// do not count. The exception is a publish that waits for an index.
    /// </summary>
    public static bool MayBeOfLoss(Command command, Rejection rejection) =>
        rejection.Reason == RejectionReason.NotReady || !command.Operations.All(each => each is KvOperation or AuthOperation or Publish);
}
