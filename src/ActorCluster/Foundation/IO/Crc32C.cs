using System.Numerics;
using System.Runtime.InteropServices;

namespace ActorCluster.IO;

/// <summary>CRC-32C (Castagnoli) as defined in RFC 3720. Uses the processor's CRC instruction if there is one.</summary>
internal static class Crc32C
{
    private const int LaneWords = 256;
    private const int BlockBytes = 3 * LaneWords * sizeof(ulong);

    /// <summary>What a lane of zeros makes of each value of each of the register's four bytes.</summary>
    private static readonly uint[][] AfterZeros = [TableFor(shift: 0), TableFor(shift: 8), TableFor(shift: 16), TableFor(shift: 24)];

    /// <summary>The checksum of some bytes.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes) => Append(0, bytes);

    /// <summary>Extends the checksum <paramref name="before"/> with more bytes.</summary>
    public static uint Append(uint before, ReadOnlySpan<byte> bytes)
    {
        var crc = ~before;
        for (; bytes.Length >= BlockBytes; bytes = bytes[BlockBytes..])
        {
            crc = AppendBlock(crc, MemoryMarshal.Cast<byte, ulong>(bytes[..BlockBytes]));
        }

        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var word in words)
        {
            crc = BitOperations.Crc32C(crc, word);
        }

        foreach (var octet in bytes[(words.Length * sizeof(ulong))..])
        {
            crc = BitOperations.Crc32C(crc, octet);
        }

        return ~crc;
    }

    /// <summary>
    /// A processor overlaps three CRC instructions if they are independent, so a block is read as three lanes. A CRC is linear: the
    /// register after lanes A and B is that of A followed by zeros, XOR that of B alone.
    /// </summary>
    private static uint AppendBlock(uint crc, ReadOnlySpan<ulong> block)
    {
        var first = crc;
        var second = 0u;
        var third = 0u;
        for (var i = 0; i < LaneWords; i++)
        {
            first = BitOperations.Crc32C(first, block[i]);
            second = BitOperations.Crc32C(second, block[LaneWords + i]);
            third = BitOperations.Crc32C(third, block[(2 * LaneWords) + i]);
        }

        return AppendZeros(AppendZeros(first) ^ second) ^ third;
    }

    private static uint AppendZeros(uint crc) =>
        AfterZeros[0][crc & 0xFF] ^ AfterZeros[1][(crc >> 8) & 0xFF] ^ AfterZeros[2][(crc >> 16) & 0xFF] ^ AfterZeros[3][crc >> 24];

    private static uint[] TableFor(int shift)
    {
        var table = new uint[256];
        for (var value = 0u; value < table.Length; value++)
        {
            table[value] = value << shift;
            for (var i = 0; i < LaneWords; i++)
            {
                table[value] = BitOperations.Crc32C(table[value], 0UL);
            }
        }

        return table;
    }
}
