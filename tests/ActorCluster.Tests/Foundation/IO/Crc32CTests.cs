using System.Numerics;
using ActorCluster.IO;
using Xunit;

namespace ActorCluster.Tests.IO;

public sealed class Crc32CTests
{
    [Fact]
    public void Every_length_has_the_checksum_of_single_bytes()
    {
        var bytes = new byte[20_000];
        new Random(1).NextBytes(bytes);
        var inParts = Crc32C.Begin();
        var register = uint.MaxValue;
        for (var length = 1; length <= bytes.Length; length++)
        {
            register = BitOperations.Crc32C(register, bytes[length - 1]);
            Assert.Equal(~register, Crc32C.Of(bytes.AsSpan(0, length)));
            inParts.Append(bytes.AsSpan(length - 1, 1));
            Assert.Equal(~register, inParts.GetCurrentHashAsUInt32());
        }
    }
}
