using System.Buffers;
using System.Runtime.CompilerServices;
using ActorCluster.Settings;

namespace ActorCluster.Machine;

/// <summary>
/// Lends large arrays, and takes each back when the garbage collector finds no reference to it. The log, the state and readers keep slices
/// for times that no one of them knows, so none could return an array. Any slice or span keeps its array on loan. Thread-safe.
/// </summary>
/// <param name="arrays">Keeps the free arrays.</param>
/// <param name="maxLentBytes">A collection cannot free a lent array at once, so only a small part of the heap is lent.</param>
internal sealed class SlabPool(ArrayPool<byte> arrays, long maxLentBytes)
{
    /// <summary>Static, because a table that is collected would end the loans of arrays that are still in use.</summary>
    private static readonly ConditionalWeakTable<byte[], Loan> Loans = [];

    private long _lentBytes;

    public static SlabPool OfProcess { get; } = new(ArrayPool<byte>.Shared, Math.Min(256 << 20, HeapLimit.Bytes / 16));

    /// <summary>Returns an uninitialized array. Beyond the limit, it is a new one.</summary>
    /// <param name="length">A power of two.</param>
    public byte[] Take(int length)
    {
        if (Volatile.Read(ref _lentBytes) + length > maxLentBytes)
        {
            return GC.AllocateUninitializedArray<byte>(length);
        }

        var array = arrays.Rent(length);
        Interlocked.Add(ref _lentBytes, array.Length);
        Loans.Add(array, new(this, array));

        // Without allocations, the collector would have no reason to run.
        GC.AddMemoryPressure(array.Length);
        return array;
    }

    private void Return(byte[] array)
    {
        Loans.Remove(array);
        Interlocked.Add(ref _lentBytes, -array.Length);
        GC.RemoveMemoryPressure(array.Length);
        arrays.Return(array);
    }

    /// <summary>Only its array keeps it alive, so it is finalized when the array is unreachable.</summary>
    private sealed class Loan(SlabPool pool, byte[] array)
    {
        ~Loan() => pool.Return(array);
    }
}
