namespace ActorCluster.Backups;

/// <summary>Turns a space's state into the side records by which a cluster's backup holds it.</summary>
internal static class SpacePieces
{
    public static IEnumerable<ReadOnlyMemory<byte>> Of(string name, long id, IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        using var end = new BackupEnd();
        foreach (var block in blocks)
        {
            yield return Piece(end.Add(block));
        }

        var (padding, checksum) = end.Complete();
        yield return Piece(padding);
        yield return Piece(checksum);

        ReadOnlyMemory<byte> Piece(ReadOnlyMemory<byte> bytes) => new SideRecord(SideKind.Space, name, id, bytes).Encode();
    }
}
