using System.Numerics;
using System.Runtime.InteropServices;
using ActorCluster.Settings;

namespace ActorCluster.Contracts;

/// <summary>
/// Cuts large payloads from arrays that several of them share. A slab lives as long as any of its payloads, so each log has its own slabs.
/// Thread-safe.
/// </summary>
internal sealed class PayloadSlabs
{
    /// <summary>An array of up to this size stays out of the large object heap.</summary>
    public const int SmallBytes = 64 << 10;

    private const int MinPayloadsPerSlab = 4;

    private static readonly long MaxSlabBytes = Math.Min(8 << 20, HeapLimit.Bytes / 256);

    private readonly Lock _gate = new();

    /// <summary>Weak, so that an idle log holds no slab.</summary>
    private readonly WeakReference<byte[]?> _slab = new(null);

    /// <summary>The size of the unused room after a payload of the current slab, by the payload's end.</summary>
    private readonly Dictionary<int, int> _spare = [];
    private int _used;

    /// <summary>Returns uninitialized memory.</summary>
    /// <param name="length">The payload's size.</param>
    /// <param name="spareBytes">Room for a later <see cref="Extend"/>.</param>
    public Memory<byte> Take(int length, int spareBytes = 0)
    {
        if (length <= SmallBytes)
        {
            return GC.AllocateUninitializedArray<byte>(length);
        }

        var size = length + spareBytes;
        lock (_gate)
        {
            if (!_slab.TryGetTarget(out var slab) || slab.Length - _used < size)
            {
                slab = SlabFor(size);
                _slab.SetTarget(slab);
                _spare.Clear();
                _used = 0;
            }

            var taken = slab.AsMemory(_used, length);
            _spare[_used + length] = spareBytes;
            _used += size;
            return taken;
        }
    }

    /// <summary>
    /// Returns a payload followed by <paramref name="moreBytes"/> for the caller to fill. The payload is copied unless it has spare room.
    /// Only the first call gets that room: a command that is submitted again must not change the entry that it has become.
    /// </summary>
    public Memory<byte> Extend(ReadOnlyMemory<byte> payload, int moreBytes)
    {
        if (payload.Length > SmallBytes && MemoryMarshal.TryGetArray(payload, out var place) && TryClaim(place, moreBytes))
        {
            return place.Array.AsMemory(place.Offset, place.Count + moreBytes);
        }

        var copy = Take(payload.Length + moreBytes);
        payload.CopyTo(copy);
        return copy;
    }

    /// <summary>A payload that is large for this heap gets an array of its own.</summary>
    private static byte[] SlabFor(int size)
    {
        var length = (long)BitOperations.RoundUpToPowerOf2((ulong)size * MinPayloadsPerSlab);
        return GC.AllocateUninitializedArray<byte>(length <= MaxSlabBytes ? (int)length : size);
    }

    private bool TryClaim(ArraySegment<byte> payload, int moreBytes)
    {
        lock (_gate)
        {
            var isCurrent = _slab.TryGetTarget(out var slab) && slab == payload.Array;
            return isCurrent && _spare.Remove(payload.Offset + payload.Count, out var spare) && spare >= moreBytes;
        }
    }
}
