using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Hosting;
using ActorCluster.Machine.Wire;
using ActorCluster.StateMachine;

namespace ActorCluster.Machine;

/// <summary>
/// Converts the state machine's results to wire answers. The gRPC or HTTP layer fills in the headers of etcd's responses.
/// </summary>
internal static class AnswerTranslation
{
    /// <param name="id">The entry that held the command.</param>
    /// <param name="revision">The store's revision after it.</param>
    /// <param name="result">The command's result.</param>
    public static Answer ToWire(EntryId id, Revision revision, ApplyResult result) =>
        FeatureList.Operations.AnswerOf(id, revision, result);
}
