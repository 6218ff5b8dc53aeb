using System.Buffers;
using System.Text;

namespace ActorCluster.Grpc;

/// <summary>
/// Reads the <c>:authority</c> of a request. Kestrel resets requests whose authority is no host. etcd takes any, and its clients send URLs and
/// lists of endpoints. Whatever is no host counts as none.
/// </summary>
internal sealed class AuthorityEncoding : Encoding
{
    private static readonly AuthorityEncoding Instance = new();
    private static readonly SearchValues<byte> InPort = SearchValues.Create("0123456789"u8);
    private static readonly SearchValues<byte> InAddress = SearchValues.Create("0123456789abcdefABCDEF:."u8);
    private static readonly SearchValues<byte> InName = SearchValues.Create("0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-._~"u8);

    /// <summary>How Kestrel is to read a header; null: as always. Kestrel does not ask again for a value that the last request had too.</summary>
    public static Encoding? Of(string header) => header == ":authority" ? Instance : null;

    /// <inheritdoc />
    public override int GetCharCount(byte[] bytes, int index, int count) => IsHost(bytes.AsSpan(index, count)) ? count : 0;

    /// <inheritdoc />
    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex) =>
        IsHost(bytes.AsSpan(byteIndex, byteCount)) ? ASCII.GetChars(bytes, byteIndex, byteCount, chars, charIndex) : 0;

    /// <inheritdoc />
    public override int GetMaxCharCount(int byteCount) => byteCount;

    /// <inheritdoc />
    public override int GetByteCount(char[] chars, int index, int count) => ASCII.GetByteCount(chars, index, count);

    /// <inheritdoc />
    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        ASCII.GetBytes(chars, charIndex, charCount, bytes, byteIndex);

    /// <inheritdoc />
    public override int GetMaxByteCount(int charCount) => charCount;

    /// <summary>A name, an IPv4 address or an IPv6 address in brackets, with or without a port.</summary>
    private static bool IsHost(ReadOnlySpan<byte> authority)
    {
        var colon = authority.LastIndexOf((byte)':');
        var hasPort = colon > 0 && colon + 1 < authority.Length && !authority[(colon + 1)..].ContainsAnyExcept(InPort);
        var host = hasPort ? authority[..colon] : authority;
        return host is [(byte)'[', _, _, .. var address, (byte)']']
            ? address.Length > 0 && !host[1..^1].ContainsAnyExcept(InAddress)
            : !host.ContainsAnyExcept(InName);
    }
}
