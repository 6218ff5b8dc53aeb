using System.Text;
using Xunit;

namespace ActorCluster.Tests.Text;

/// <summary>Text as editors, Windows and programs save it.</summary>
public sealed class TextBytesTests
{
    private const string Text = "{\"name\": \"Jürgen €\"}";

    [Theory]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", true)]
    [InlineData("utf-32", true)]
    [InlineData("utf-8", false)]
    public void A_byte_order_mark_says_the_encoding_whatever_is_declared(string encoding, bool isMarked)
    {
        var marked = Encoding.GetEncoding(encoding);
        byte[] bytes = [.. isMarked ? marked.GetPreamble() : [], .. marked.GetBytes(Text)];
        Assert.Equal(Text, TextBytes.Decode(bytes));
        Assert.Equal(Text, TextBytes.Decode(bytes, isMarked ? "iso-8859-1" : "utf8"));
    }

    [Theory]
    [InlineData("iso-8859-1", "J\u00FCrgen", 0xFC)]
    [InlineData("latin1", "J\u00FCrgen", 0xFC)]
    [InlineData("\"Windows-1252\"", "J\u20ACrgen", 0x80)]
    [InlineData("cp1252", "J\u20ACrgen", 0x80)]
    public void A_declared_encoding_is_decoded(string charset, string text, byte second) =>
        Assert.Equal(text, TextBytes.Decode(new byte[] { (byte)'J', second, (byte)'r', (byte)'g', (byte)'e', (byte)'n' }, charset));

    [Fact]
    public void Other_bytes_are_refused_with_the_encoding_and_the_place()
    {
        var latin = Assert.Throws<EncodingException>(() => TextBytes.Decode(Encoding.Latin1.GetBytes("{\n\"a\": \"ü\"}")));
        Assert.StartsWith("the byte 0xFC at line 2, byte 7 is not UTF-8", latin.Message);
        Assert.False(latin.IsUnknown);
        var unmarked = Assert.Throws<EncodingException>(() => TextBytes.Decode(Encoding.Unicode.GetBytes("{}")));
        Assert.Contains("UTF-16 without a byte order mark", unmarked.Message);
        var ascii = Assert.Throws<EncodingException>(() => TextBytes.Decode(new byte[] { 65, 0xFC }, "us-ascii"));
        Assert.Equal("byte 2 is not us-ascii, which is declared; use UTF-8", ascii.Message);
        var unknown = Assert.Throws<EncodingException>(() => TextBytes.Decode("{}"u8.ToArray(), "klingon"));
        Assert.True(unknown.IsUnknown);
        Assert.Contains("'klingon'", unknown.Message);
    }

    [Theory]
    [InlineData("one\r\nid: 7\ttwo", @"one\r\nid: 7\ttwo")]
    [InlineData("\u001b[31m\u2028", @"\u001b[31m\u2028")]
    [InlineData("plain ü", "plain ü")]
    public void A_text_fits_on_a_line(string text, string line) => Assert.Equal(line, PlainText.OneLine(text));
}
