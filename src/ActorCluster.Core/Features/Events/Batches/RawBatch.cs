using System.Collections;

namespace ActorCluster.Core.Events.Batches;

/// <summary>Consecutive events of a batch, which become one chunk. A read of one event costs a piece, and not the whole batch.</summary>
/// <param name="Content">A slice of the log entry.</param>
/// <param name="Count">How many events it has.</param>
/// <param name="Bytes">The sum of their <see cref="EventChunk.SizeOf"/>.</param>
/// <param name="Form">Decodes the content.</param>
internal readonly record struct BatchPiece(ReadOnlyMemory<byte> Content, int Count, long Bytes, BatchForm Form);

/// <summary>
/// The events of a large publish, still as their publisher encoded them. A scan has found that each is valid. They become objects only if
/// a rule enumerates them.
/// </summary>
internal sealed class RawBatch(IReadOnlyList<BatchPiece> pieces) : IReadOnlyList<NewEvent>
{
    /// <summary>Smaller publishes share chunks, because each chunk takes heap for as long as it is stored.</summary>
    public const int SmallestBytes = 4 << 10;

    public IReadOnlyList<BatchPiece> Pieces => pieces;

    public int Count { get; } = pieces.Sum(piece => piece.Count);

    public long Bytes { get; } = pieces.Sum(piece => piece.Bytes);

    /// <summary>The bytes that decoding adds to those of the log entry; 0 unless it is compressed.</summary>
    public long UnpackedBytes => pieces[0].Form is KafkaForm { Codec: not 0 } ? Bytes : 0;

    public bool HasMessageIds { get; init; }

    public bool HasKeyless { get; init; }

    /// <summary>Whether an event is binary or expires.</summary>
    public bool IsExtended { get; init; }

    /// <summary>The highest timestamp of Kafka records; null for other events.</summary>
    public long? MaxUnixMs => pieces.Max(piece => (piece.Form as KafkaForm)?.MaxUnixMs);

    private NewEvent[] Events => field ??= [.. pieces.SelectMany(piece => piece.Form.Decode(piece.Content, piece.Count))];

    public NewEvent this[int index] => Events[index];

    public IEnumerator<NewEvent> GetEnumerator() => Events.AsEnumerable().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
