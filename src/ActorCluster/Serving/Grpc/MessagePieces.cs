using System.Buffers;
using ActorCluster.Grpc.Wire;
using ActorCluster.Kv.Wire;
using Google.Protobuf;

namespace ActorCluster.Grpc;

/// <summary>
/// Encodes a protobuf message as pieces, of which large values are the store's own bytes. Otherwise each of many clients that read the
/// same value would have a copy of it. Protobuf allows fields in any order.
/// </summary>
internal sealed class MessagePieces
{
    private const int LargeValueBytes = 4096;

    private readonly ArrayBufferWriter<byte> _small = new();
    private List<ReadOnlyMemory<byte>> _pieces = [];

    public static List<ReadOnlyMemory<byte>> Of(WatchResponse response)
    {
        if (!response.Events.Any(each => IsLarge(each.Kv) || IsLarge(each.PrevKv)))
        {
            return [response.ToByteArray()];
        }

        var pieces = new MessagePieces();
        pieces.AddFields(new WatchResponse { Fragment = response.Fragment });
        foreach (var each in response.Events)
        {
            pieces.Begin(WatchResponse.EventsFieldNumber, each.CalculateSize());
            pieces.AddFields(new WatchEvent { Type = each.Type });
            pieces.Add(WatchEvent.KvFieldNumber, each.Kv);
            pieces.Add(WatchEvent.PrevKvFieldNumber, each.PrevKv);
        }

        return pieces.Take();
    }

    /// <summary>The keys of a range. Each piece is made when it is asked for.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> OfRange(IEnumerable<KeyValue> pairs)
    {
        var pieces = new MessagePieces();
        foreach (var pair in pairs.Append(null))
        {
            pieces.Add(RangeResponse.KvsFieldNumber, pair);
            if (pair is null || IsLarge(pair) || pieces._small.WrittenCount >= BatchedWriter.MaxUnflushedBytes)
            {
                foreach (var piece in pieces.Take())
                {
                    yield return piece;
                }
            }
        }
    }

    /// <summary>Adds up sizes that are read from the store. It yields its thread now and then, because actors share the pool.</summary>
    public static async ValueTask<long> SumAsync(IEnumerable<int> sizes, CancellationToken cancellationToken)
    {
        const int BytesPerYield = 256 << 10;
        var (bytes, yieldAt) = (0L, (long)BytesPerYield);
        foreach (var size in sizes)
        {
            if ((bytes += size) >= yieldAt)
            {
                cancellationToken.ThrowIfCancellationRequested();
                yieldAt = bytes + BytesPerYield;
                await Task.Yield();
            }
        }

        return bytes;
    }

    private static bool IsLarge(KeyValue? pair) => pair?.Value.Length >= LargeValueBytes;

    private void Add(int field, KeyValue? pair)
    {
        if (pair is null)
        {
            return;
        }

        Begin(field, pair.CalculateSize());
        if (!IsLarge(pair))
        {
            AddFields(pair);
            return;
        }

        var rest = pair.Clone();
        rest.Value = ByteString.Empty;
        AddFields(rest);
        Begin(KeyValue.ValueFieldNumber, pair.Value.Length);
        EndPiece();
        _pieces.Add(pair.Value.Memory);
    }

    private void AddFields(IMessage message) => message.WriteTo(_small);

    private void Begin(int field, int length)
    {
        AddVarint(WireFormat.MakeTag(field, WireFormat.WireType.LengthDelimited));
        AddVarint((uint)length);
    }

    private void AddVarint(uint number)
    {
        for (; number >= 0x80; number >>= 7)
        {
            _small.Write([(byte)(number | 0x80)]);
        }

        _small.Write([(byte)number]);
    }

    private void EndPiece()
    {
        if (_small.WrittenCount > 0)
        {
            _pieces.Add(_small.WrittenSpan.ToArray());
            _small.ResetWrittenCount();
        }
    }

    private List<ReadOnlyMemory<byte>> Take()
    {
        EndPiece();
        (var taken, _pieces) = (_pieces, []);
        return taken;
    }
}
