using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Machine;

/// <summary>
/// A query for the whole state as of the first call. Each call returns one piece, and entries are applied between calls. The caller must
/// repeat the query until the stream ends, or once more after setting <see cref="IsGivenUp"/>.
/// </summary>
internal sealed record StateCopy : Query
{
    private const int PieceBytes = 256 << 10;

    /// <summary>A call may give up while the piece of a call that has timed out is still being read.</summary>
    private readonly Lock _gate = new();
    private readonly List<DetachedBatch> _detached = [];
    private StateCursor? _cursor;

    /// <summary>Detached batches are read after the cursor has passed them.</summary>
    private FileHolds? _files;
    private bool _isAborted;

    public bool IsGivenUp { get; set; }

    internal CopiedBatches Batches { get; init; }

    /// <summary>See <see cref="ReplicatedState.BeginBackup"/>.</summary>
    internal ulong? Ancestry { get; init; }

    /// <summary>Serves to estimate the disk space of the restored index.</summary>
    internal CompressedLength Compress { get; init; } = static bytes => bytes.Length;

    /// <summary>Releases the files when the replica stops. A further piece fails, because an empty one would mean success.</summary>
    internal void Abort()
    {
        using var reading = _gate.EnterScope();
        _isAborted = true;
        Close();
    }

    internal DeferredResult Begin(ReplicatedState state)
    {
        if (_cursor is null && !IsGivenUp)
        {
            var detaches = Batches == CopiedBatches.Detached;
            _cursor = Batches == CopiedBatches.Recoded
                ? state.BeginSnapshot()
                : state.BeginBackup(Compress, detaches ? _detached.Add : null, Ancestry);
            _files = detaches ? new(state.EventArchive.Files) : null;
        }

        return new(Next);
    }

    private StatePiece Next()
    {
        using var reading = _gate.EnterScope();
        ObjectDisposedException.ThrowIf(_isAborted, this);
        List<ReadOnlyMemory<byte>> blocks = [];
        _detached.Clear();
        for (var bytes = 0; !IsGivenUp && bytes < PieceBytes && _cursor?.Next() is { } block;)
        {
            blocks.Add(block);
            bytes += block.Length;
        }

        if (blocks.Count == 0)
        {
            Close();
        }

        return new StatePiece(blocks) { Detached = [.. _detached] };
    }

    private void Close()
    {
        _cursor?.Dispose();
        _files?.Dispose();
    }
}

/// <summary>How a <see cref="StateCopy"/> holds the batches of events.</summary>
internal enum CopiedBatches
{
    Recoded,
    Stored,
    Detached,
}

/// <param name="Blocks">The next bytes of the stream; empty at its end.</param>
internal sealed record StatePiece(IReadOnlyList<ReadOnlyMemory<byte>> Blocks) : QueryResult
{
    /// <summary>The batches that the blocks only name. They can be read until the next piece is asked for.</summary>
    internal IReadOnlyList<DetachedBatch> Detached { get; init; } = [];
}
