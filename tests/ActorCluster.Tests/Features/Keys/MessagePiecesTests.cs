using ActorCluster.Grpc;
using ActorCluster.Grpc.Wire;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Kv;

public sealed class MessagePiecesTests
{
    private static readonly int[] Sizes = [0, 1, 127, 128, 4095, 4096, 20_000, 70_000];

    [Fact]
    public void The_pieces_make_the_same_message_under_any_seed()
    {
        foreach (var seed in Tier.Seeds(0, 100))
        {
            var random = new Random(seed);
            var pairs = Enumerable.Range(0, random.Next(40)).Select(_ => Pair(random.GetItems(Sizes, 1)[0], random)).ToList();
            var events = pairs.Select(pair => new WatchEvent
            {
                Type = (WatchEvent.Types.EventType)random.Next(2),
                Kv = pair,
                PrevKv = random.Next(2) == 0 ? null : pairs[0],
            });
            var watch = new WatchResponse { Fragment = seed % 2 == 0, Events = { events } };

            AssertSame(new RangeResponse { Kvs = { pairs } }, MessagePieces.OfRange(pairs));
            AssertSame(watch, MessagePieces.Of(watch));
        }
    }

    [Fact]
    public void A_large_value_is_not_copied()
    {
        var pair = Pair(100_000, new Random(1));
        Assert.Contains(MessagePieces.Of(new WatchResponse { Events = { new WatchEvent { Kv = pair } } }), pair.Value.Memory.Equals);
        Assert.Contains(MessagePieces.OfRange([pair]), pair.Value.Memory.Equals);
    }

    private static void AssertSame(IMessage message, IEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        using var bytes = new MemoryStream();
        pieces.ToList().ForEach(piece => bytes.Write(piece.Span));
        Assert.Equal(message.CalculateSize(), bytes.Length);
        Assert.Equal(message, message.Descriptor.Parser.ParseFrom(bytes.ToArray()));
    }

    private static KeyValue Pair(int size, Random random)
    {
        var value = new byte[size];
        random.NextBytes(value);
        return new() { Key = ByteString.CopyFromUtf8($"k{size}"), Value = ByteString.CopyFrom(value), Version = 2, Lease = random.Next() };
    }
}
