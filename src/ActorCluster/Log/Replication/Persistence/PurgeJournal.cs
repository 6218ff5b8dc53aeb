using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.Replication.Persistence;

/// <summary>Asks the journal to leave no trace of compacted entries in its files. The reply is false while it still has some.</summary>
internal sealed record PurgeJournal(LogIndex Through) : INoSerializationVerificationNeeded;
