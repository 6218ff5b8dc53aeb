using ActorCluster.Core.Raft;

namespace ActorCluster.Replicas;

/// <summary>A replica's entries that the archive does not have yet. A replica has this service only if it is archived.</summary>
internal interface IArchiveBacklog
{
    bool IsEmpty { get; }

    /// <summary>False during an outage of the store, because awake spaces take room from the others.</summary>
    bool KeepsAwake { get; }

    /// <summary>Archives the applied entries now. Returns false if that takes more than a few seconds.</summary>
    Task<bool> FlushAsync(LogIndex through);
}
