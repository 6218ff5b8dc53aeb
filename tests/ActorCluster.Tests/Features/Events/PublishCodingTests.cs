using ActorCluster.Core.Events;
using Google.Protobuf;
using Xunit;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Tests.Events;

/// <summary>The node's own reader of a publish against protobuf's generated one.</summary>
public sealed class PublishCodingTests
{
    private static readonly P.PublishRequest Whole = new()
    {
        Topic = "t",
        ExpectedLastOffset = 0,
        ExpectedVersions = { new P.ExpectedVersion { Key = "é", Version = -1 } },
        DeliverAtUnixMs = 5,
        DelayMs = 6,
        Events =
        {
            new P.NewEvent { Type = "a", Key = "é", Data = ByteString.CopyFrom(0xFF, 0), IsBinary = true, ExpiresAfterMs = 300 },
            new P.NewEvent { MessageId = "m", Headers = { new P.Header { Name = "n", Value = "" } } },
        },
    };

    [Fact]
    public void Every_field_survives_both_directions() =>
        Assert.Equal(Whole, P.PublishRequest.Parser.ParseFrom(PublishCoding.Encode(PublishCoding.Decode(Whole.ToByteArray())).Span));

    [Fact]
    public void Damaged_bytes_are_refused_or_read_as_protobuf_reads_them()
    {
        var (random, accepted) = (new Random(1), 0);
        for (var round = 0; round < 3000; round++)
        {
            var bytes = Whole.ToByteArray();
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            Publish? read = null;
            if (Record.Exception(() => read = PublishCoding.Decode(bytes)) is { } failure)
            {
                Assert.IsType<FormatException>(failure);
                continue;
            }

            var expected = P.PublishRequest.Parser.ParseFrom(bytes);
            Assert.Equal(expected.Topic, read!.Topic);
            Assert.Equal(expected.Events.Select(each => each.Key), read.Events.Select(each => each.Key));
            Assert.Equal(expected.Events.Select(each => each.Data.ToByteArray()), read.Events.Select(each => each.Data.ToArray()));
            accepted++;
        }

        Assert.InRange(accepted, 100, 2900);
    }
}
