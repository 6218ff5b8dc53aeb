using System.Buffers;
using ActorCluster.Kafka.Apis;
using ActorCluster.Kafka.Protocol;
using Xunit;

namespace ActorCluster.Tests.Kafka;

public sealed class RequestParserTests
{
    [Fact]
    public void A_flexible_request_is_read_past_unknown_tagged_fields()
    {
        // LeaveGroup 4: group "g", one member "m" without an instance, whose tag 300 has two bytes; then an empty tag 7.
        byte[] bytes = [2, (byte)'g', 2, 2, (byte)'m', 0, 1, 0xAC, 2, 2, 9, 9, 1, 7, 0];
        var reader = new FrameReader(bytes) { IsFlexible = true };
        var request = (LeaveGroupRequest)Layout.Read(typeof(LeaveGroupRequest), reader, 4);
        Assert.Equal(("g", new LeavingMember("m", null), 0), (request.Group, request.Members.Single(), reader.Rest.Length));
    }

    [Theory]
    [InlineData("FFFFFFFF0F")]
    [InlineData("808080808001")]
    [InlineData("FFFFFFFF07")]
    public void An_impossible_length_is_refused(string hex) =>
        Assert.Throws<FormatException>(() => new FrameReader(Convert.FromHexString(hex)) { IsFlexible = true }.Count());

    /// <summary>Damage to a valid request takes the parser into every nested structure, which random bytes rarely reach.</summary>
    [Fact]
    public void Every_version_reads_its_requests_and_reads_or_refuses_damaged_ones_under_seeds()
    {
        var refused = 0;
        foreach (var seed in Tier.Seeds(0, Tier.Pick(10, 500)))
        {
            var random = new Random(seed);
            foreach (var header in RandomRequests.Headers)
            {
                var bytes = Encode(RandomRequests.Of(header, random), header);
                Assert.Equal(bytes, Encode(Decode(bytes, header), header));

                var at = random.Next(bytes.Length);
                var noise = random.GetItems<byte>([0, 1, 2, 0x7F, 0x80, 0xFF], random.Next(6));
                byte[] damaged = [.. bytes[..at], .. noise, .. bytes.Skip(at + (random.Next(2) == 0 ? noise.Length : random.Next(20)))];
                var failure = Record.Exception(() => Decode(damaged, header));
                Assert.True(failure is null or FormatException, $"seed {seed}, {header}: {failure}");
                refused += failure is null ? 0 : 1;
            }
        }

        Assert.True(refused > 200, $"only {refused} were refused");
    }

    private static object Decode(byte[] bytes, RequestHeader header) =>
        Layout.Read(RandomRequests.TypeOf(header), new(bytes) { IsFlexible = ApiTable.IsFlexible(header) }, header.Version);

    private static byte[] Encode(object request, RequestHeader header)
    {
        var writer = new FrameWriter { IsFlexible = ApiTable.IsFlexible(header) };
        var bytes = new ArrayBufferWriter<byte>();
        Layout.Write(request, writer, header.Version);
        writer.CopyTo(bytes);
        return bytes.WrittenSpan[sizeof(int)..].ToArray();
    }
}
