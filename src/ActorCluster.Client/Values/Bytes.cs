using System.Text;
using System.Text.Json.Serialization;
using ActorCluster.Client.Values;

namespace ActorCluster.Client;

/// <summary>
/// A key, a value or JSON. Texts convert to it as UTF-8, and <see cref="ToString"/> gives the text. The bytes are not copied: do not
/// change an array before the call that takes it has ended.
/// </summary>
/// <remarks>In JSON it is a string, or <c>{"base64": "…"}</c> if the bytes are not UTF-8.</remarks>
/// <param name="memory">The bytes.</param>
[JsonConverter(typeof(BytesConverter))]
public readonly struct Bytes(ReadOnlyMemory<byte> memory) : IEquatable<Bytes>
{
    /// <summary>The bytes.</summary>
    public ReadOnlyMemory<byte> Memory => memory;

    /// <summary>The bytes.</summary>
    public ReadOnlySpan<byte> Span => memory.Span;

    /// <summary>A text in UTF-8.</summary>
    /// <exception cref="ArgumentException">The text has half of a surrogate pair.</exception>
    public static implicit operator Bytes(string text) => new(StrictUtf8.Encoding.GetBytes(text));

    /// <summary>An array, which is not copied.</summary>
    public static implicit operator Bytes(byte[] bytes) => new(bytes);

    /// <summary>Memory, which is not copied.</summary>
    public static implicit operator Bytes(ReadOnlyMemory<byte> bytes) => new(bytes);

    /// <summary>Whether both have the same bytes.</summary>
    public static bool operator ==(Bytes one, Bytes other) => one.Equals(other);

    /// <summary>Whether they differ in any byte.</summary>
    public static bool operator !=(Bytes one, Bytes other) => !one.Equals(other);

    /// <inheritdoc />
    public bool Equals(Bytes other) => Span.SequenceEqual(other.Span);

    /// <inheritdoc />
    public override bool Equals(object? obj) => obj is Bytes other && Equals(other);

    /// <inheritdoc />
    public override int GetHashCode()
    {
        var hash = default(HashCode);
        hash.AddBytes(Span);
        return hash.ToHashCode();
    }

    /// <summary>The bytes read as UTF-8.</summary>
    public override string ToString() => Encoding.UTF8.GetString(Span);
}
