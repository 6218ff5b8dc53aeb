using ActorCluster.Snapshots;

namespace ActorCluster.Backups;

/// <summary>Reads a backup's blocks and side records, and the backups of spaces that those records hold in pieces.</summary>
internal sealed class BackupReader(IEnumerator<ReadOnlyMemory<byte>> source)
{
    /// <summary>The unread bytes of a space's last record.</summary>
    private ReadOnlyMemory<byte> _piece;

    public bool HasBlock { get; private set; } = source.MoveNext();

    public ReadOnlyMemory<byte> Current => source.Current;

    public void Advance() => HasBlock = source.MoveNext();

    /// <summary>Null unless the current block is a piece of a space.</summary>
    public SideRecord? PeekSpace()
    {
        var record = HasBlock && source.Current.Span is [(byte)SideKind.Space, ..] ? SideRecord.Decode(source.Current) : null;
        return record is { NamesSingleSpace: false } ? record : null;
    }

    /// <summary>The blocks of a space's state. They end early if the space was cut short.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> ReadState(long spaceId) => StateBlocks.Read(buffer => Fill(spaceId, buffer));

    /// <summary>The space's bytes after its state.</summary>
    public ReadOnlyMemory<byte> ReadRest(long spaceId)
    {
        using var rest = new MemoryStream();
        for (; HasPiece(spaceId); _piece = default)
        {
            rest.Write(_piece.Span);
        }

        return rest.ToArray();
    }

    private bool Fill(long spaceId, Span<byte> buffer)
    {
        while (!buffer.IsEmpty && HasPiece(spaceId))
        {
            var count = Math.Min(buffer.Length, _piece.Length);
            _piece.Span[..count].CopyTo(buffer);
            _piece = _piece[count..];
            buffer = buffer[count..];
        }

        return buffer.IsEmpty;
    }

    private bool HasPiece(long spaceId)
    {
        while (_piece.IsEmpty && PeekSpace() is { } record && record.Version == spaceId)
        {
            _piece = record.Data;
            Advance();
        }

        return !_piece.IsEmpty;
    }
}
