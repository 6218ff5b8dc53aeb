namespace ActorCluster.Core.Events;

/// <summary>Another part of the state that keeps chunks in the files of an <see cref="EventArchive"/>.</summary>
internal interface IArchiveGuest
{
    /// <summary>What is in memory, or due to be written again.</summary>
    long PendingBytes { get; }

    /// <summary>The chunks to write, so that nothing is left in memory or in the sparse files. It ends any earlier plan.</summary>
    IEnumerable<EventChunk> Plan(IReadOnlySet<IEventFile> sparse, bool isLoading);

    /// <summary>These chunks of the last plan are on disk.</summary>
    void Moved(IReadOnlyDictionary<EventChunk, ChunkPlace> places);
}
