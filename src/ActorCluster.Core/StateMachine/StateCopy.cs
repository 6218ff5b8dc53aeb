using System.ComponentModel;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Machine;

/// <summary>
/// A query for the whole state as of the first call. Each call returns one piece, and entries are applied between calls. The caller must
/// repeat the query until the stream ends, or once more after setting <see cref="IsGivenUp"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StateCopy : Query
{
    private const int PieceBytes = 256 << 10;

    /// <summary>A call may give up while the piece of a call that has timed out is still being read.</summary>
    private readonly Lock _gate = new();
    private StateCursor? _cursor;
    private bool _isAborted;

    public bool IsGivenUp { get; set; }

    /// <summary>Releases the files when the replica stops. A further piece fails, because an empty one would mean success.</summary>
    internal void Abort()
    {
        using var reading = _gate.EnterScope();
        _isAborted = true;
        _cursor?.Dispose();
    }

    internal DeferredResult Begin(ReplicatedState state)
    {
        _cursor ??= IsGivenUp ? null : state.BeginSnapshot();
        return new(Next);
    }

    private StatePiece Next()
    {
        using var reading = _gate.EnterScope();
        ObjectDisposedException.ThrowIf(_isAborted, this);
        List<ReadOnlyMemory<byte>> blocks = [];
        for (var bytes = 0; !IsGivenUp && bytes < PieceBytes && _cursor?.Next() is { } block;)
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

/// <param name="Blocks">The next bytes of the stream; empty at its end.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StatePiece(IReadOnlyList<ReadOnlyMemory<byte>> Blocks) : QueryResult;
