using System.Text.Unicode;

namespace ActorCluster.Core.Events.Batches;

/// <summary>Measures one event's headers without making strings of them.</summary>
/// <param name="names">Room for the hashes of the names.</param>
internal ref struct HeaderScan(Span<ulong> names)
{
    public const int MaxCount = 64;

    private readonly Span<ulong> _names = names;
    private int _count;

    public int Bytes { get; private set; }

    /// <returns>False if the headers must be decoded: they are no text, too many or too large, or a name may repeat.</returns>
    public bool TryAdd(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        var hash = StableId.Of(name);
        if (_count == _names.Length || _names[.._count].Contains(hash))
        {
            return false;
        }

        _names[_count++] = hash;
        Bytes += name.Length + value.Length;
        return Bytes <= EventRules.MaxHeaderBytes && Utf8.IsValid(name) && Utf8.IsValid(value);
    }
}
