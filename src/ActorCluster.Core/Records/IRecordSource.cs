namespace ActorCluster.Core.Records;

/// <summary>
/// Writes out a point-in-time view of a part of the state, while the state keeps changing. Always dispose the source, even if writing is
/// abandoned.
/// </summary>
internal interface IRecordSource : IDisposable
{
    /// <summary>
    /// Whether the part has never held any data. An unused part gets no block, so that earlier releases can read the state.
    /// </summary>
    bool IsUnused => false;

    /// <summary>Writes the next records until the block reaches <paramref name="size"/>.</summary>
    /// <param name="block">The block to write to.</param>
    /// <param name="size">The target size in bytes, greater than the block's current length. The last record may exceed it.</param>
    /// <returns>Whether more records may follow.</returns>
    bool Write(RecordWriter block, int size);
}
