using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using Akka.Actor;

namespace ActorCluster.Replication.Persistence;

/// <summary>Tells the journal's actor which compacted entries to hold. No method blocks.</summary>
internal interface IHoldPolicy
{
    HoldLimits Limits { get; }

    /// <summary>Reports what the journal holds now; null for nothing.</summary>
    void Show(HeldEntries? held);
}

/// <summary>The compacted entries in a journal, and their weight.</summary>
internal sealed record HeldEntries(LogIndex After, LogIndex Through, long Bytes);

/// <summary>Tells the journal's actor that <see cref="IHoldPolicy.Limits"/> may have changed.</summary>
internal sealed record ReviewHold : INoSerializationVerificationNeeded;
