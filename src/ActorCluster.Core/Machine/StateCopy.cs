namespace ActorCluster.Core.Machine;

/// <summary>
/// Asks for the whole state as it is at the first asking, a piece each time. Entries are applied between the pieces. It must be asked
/// until its end, or once more after <see cref="IsGivenUp"/> was set.
/// </summary>
public sealed record StateCopy : Query
{
    private const int PieceBytes = 256 << 10;

    private StateCursor? _cursor;

    public bool IsGivenUp { get; set; }

    internal StatePiece Next(ReplicatedState state)
    {
        List<ReadOnlyMemory<byte>> blocks = [];
        for (var bytes = 0; !IsGivenUp && bytes < PieceBytes && (_cursor ??= state.BeginSnapshot()).Next() is { } block;)
        {
            blocks.Add(block);
            bytes += block.Length;
        }

        if (blocks.Count == 0)
        {
            _cursor?.Dispose();
        }

        return new StatePiece(blocks);
    }
}

/// <param name="Blocks">The next bytes of the stream; none after the last.</param>
public sealed record StatePiece(IReadOnlyList<ReadOnlyMemory<byte>> Blocks) : QueryResult;
