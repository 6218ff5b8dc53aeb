using ActorCluster.Core;

namespace ActorCluster.Replication.Peers;

/// <summary>Joins the pieces of large envelopes, in the memory in which the log then keeps their payloads.</summary>
internal sealed class PieceAssembly
{
    private readonly PayloadSlabs _slabs = new();
    private readonly Dictionary<NodeId, Begun> _begun = [];

    /// <returns>The envelope that the piece completes; otherwise null. An envelope that misses a piece is a lost message.</returns>
    /// <exception cref="FormatException">The pieces are not an envelope.</exception>
    public PeerEnvelope? Add(NodeId from, EnvelopePiece piece)
    {
        _begun.Remove(from, out var begun);
        if (piece.Offset == 0)
        {
            begun = new(_slabs.Take(piece.TotalBytes), piece.Number, 0);
        }

        if (begun is null || begun.NextNumber != piece.Number || begun.Filled != piece.Offset || begun.Bytes.Length != piece.TotalBytes)
        {
            return null;
        }

        piece.CopyTo(begun.Bytes.Span[piece.Offset..]);
        if (!piece.IsLast)
        {
            _begun[from] = new(begun.Bytes, piece.Number + 1, piece.Offset + piece.Length);
            return null;
        }

        var reader = new CompactReader(begun.Bytes);
        return EnvelopeCoding.Read(ref reader);
    }

    private sealed record Begun(Memory<byte> Bytes, long NextNumber, int Filled);
}
