using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.Replication.Persistence;

/// <summary>Asks the journal to leave no trace of compacted entries in its files. The reply is false while it still has some.</summary>
/// <param name="Through">The last of those entries.</param>
/// <param name="SparesHold">Whether entries stay while they are held. Otherwise the purge releases them.</param>
internal sealed record PurgeJournal(LogIndex Through, bool SparesHold) : INoSerializationVerificationNeeded;
