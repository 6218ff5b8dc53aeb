using System.Text;
using ActorCluster.IO;
using Xunit;

namespace ActorCluster.Tests.IO;

/// <summary>ZstdSharp 0.9.1, with which earlier releases read batches, wrote these frames. It accepts and refuses the same ones.</summary>
public sealed class DecompressionTests
{
    private const string WithSize = "28B52FFD601404A50000686F7264657220706C616365643B010004C13FBF";
    private const string Streamed = "28B52FFD0458A40000686F7264657220706C616365643B010004C13FBF010000D659881D";
    private const string Skippable = "502A4D180100000009";

    /// <summary>The streamed frame, with a header that asks for a window of 1 GiB.</summary>
    private const string LargeWindow = "28B52FFD04A0A40000686F7264657220706C616365643B010004C13FBF010000D659881D";

    [Theory]
    [InlineData(WithSize, 100)]
    [InlineData(Streamed, 100)]
    [InlineData(LargeWindow, 100)]
    [InlineData(Skippable + WithSize, 100)]
    [InlineData(WithSize + Streamed, 200)]
    public void A_stored_Zstandard_batch_opens(string frames, int orders)
    {
        var expected = string.Concat(Enumerable.Repeat("order placed;", orders));

        var records = Decompression.Unpack(Decompression.Zstd, Convert.FromHexString(frames), expected.Length);

        Assert.Equal(expected, Encoding.ASCII.GetString(records.Span));
    }

    [Theory]
    [InlineData(WithSize, 100)]
    [InlineData(Streamed, 100)]
    [InlineData(Streamed, 1299)]
    [InlineData(WithSize + Streamed, 2000)]
    public void A_batch_beyond_the_limit_is_too_large(string frames, int maxBytes) =>
        Assert.Null(Decompression.TryUnpack(Decompression.Zstd, Convert.FromHexString(frames), maxBytes));

    [Fact]
    public void A_batch_that_is_cut_or_has_trailing_bytes_is_damaged() => Assert.All(
        [WithSize[..^6], Streamed[..^6], WithSize + "010203040506"],
        frames => Assert.Throws<FormatException>(() => Decompression.TryUnpack(Decompression.Zstd, Convert.FromHexString(frames), 5000)));
}
