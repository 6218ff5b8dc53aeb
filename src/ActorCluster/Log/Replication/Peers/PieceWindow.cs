namespace ActorCluster.Replication.Peers;

/// <summary>
/// Limits the pieces on their way to one member, so that a small message never finds a long queue in the connection. The window grows
/// while receipts return about as fast as the fastest one did, and halves when they are late. So a long link is filled, but a slow one
/// is not overfilled.
/// </summary>
/// <param name="first">The number of the first piece.</param>
internal sealed class PieceWindow(long first)
{
    public const int MinPieces = 2 * PiecesPerReceipt;

    /// <summary>After this time without a receipt, the pieces or their receipts count as lost.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private const int PiecesPerReceipt = 4;
    private const int MaxPieces = 256;

    private static readonly TimeSpan ToleratedDelay = TimeSpan.FromMilliseconds(5);

    private readonly Queue<TimeSpan> _sentAt = [];
    private TimeSpan _fastest = Timeout;
    private int _size = MinPieces;
    private long _next = first;

    public bool HasRoom => _sentAt.Count < _size;

    public static bool NeedsReceipt(EnvelopePiece piece) => piece.IsLast || piece.Number % PiecesPerReceipt == 0;

    public bool IsStalled(TimeSpan now) => _sentAt.TryPeek(out var oldest) && now - oldest >= Timeout;

    /// <returns>The number of the piece that is sent now.</returns>
    public long Take(TimeSpan now)
    {
        _sentAt.Enqueue(now);
        return _next++;
    }

    /// <summary>Takes the receipt for a piece and all before it. One for an unknown piece is ignored.</summary>
    public void Confirm(long number, TimeSpan now)
    {
        if (number >= _next || number < _next - _sentAt.Count)
        {
            return;
        }

        var wasFull = !HasRoom;
        var roundTrip = TimeSpan.Zero;
        while (_next - _sentAt.Count <= number)
        {
            roundTrip = now - _sentAt.Dequeue();
        }

        _fastest = roundTrip < _fastest ? roundTrip : _fastest;
        if (roundTrip > (_fastest * 1.5) + ToleratedDelay)
        {
            _size = Math.Max(MinPieces, _size / 2);
        }
        else if (wasFull)
        {
            _size = Math.Min(MaxPieces, _size + PiecesPerReceipt);
        }
    }

    public void Reset()
    {
        _sentAt.Clear();
        _size = MinPieces;
        _fastest = Timeout;
    }
}
