namespace ActorCluster.Core.Sagas;

/// <summary>No longer used, because the store holds all sagas.</summary>
internal interface ISagaArchive
{
    /// <summary>Keeps a record for as long as the result is referenced.</summary>
    IArchivedSaga Add(ReadOnlySpan<byte> record);
}

/// <summary>A record in an <see cref="ISagaArchive"/>.</summary>
internal interface IArchivedSaga
{
    /// <summary>The bytes that were added.</summary>
    ReadOnlyMemory<byte> Read();
}
