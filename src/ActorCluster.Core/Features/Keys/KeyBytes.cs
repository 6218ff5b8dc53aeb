namespace ActorCluster.Core.Keys;

/// <summary>Compares keys by their bytes.</summary>
internal static class KeyBytes
{
    public static readonly IEqualityComparer<ReadOnlyMemory<byte>> Comparer = new Equality();

    private sealed class Equality : IEqualityComparer<ReadOnlyMemory<byte>>
    {
        public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

        public int GetHashCode(ReadOnlyMemory<byte> key)
        {
            var hash = default(HashCode);
            hash.AddBytes(key.Span);
            return hash.ToHashCode();
        }
    }
}
