using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorCluster.Machine;
using Xunit;

namespace ActorCluster.Tests.Replication;

public sealed class SlabPoolTests
{
    private const int Length = 128 << 10;

    private readonly CountedArrays _arrays = new();

    [Fact]
    public void A_slab_is_used_again_unless_a_span_of_it_is_left()
    {
        var pool = new SlabPool(_arrays, maxLentBytes: 2 * Length);
        var kept = SliceOfFilled(pool, 1);

        for (var round = 0; round < 2; round++)
        {
            FillAndDrop(pool);
            GC.Collect();
            GC.WaitForPendingFinalizers();
            Assert.Equal(1, _arrays.FreeCount);
        }

        Assert.Equal(2, _arrays.Created);
        Assert.False(kept.ContainsAnyExcept((byte)1));
    }

    [Fact]
    public void Slabs_beyond_the_limit_are_not_pooled()
    {
        var pool = new SlabPool(_arrays, maxLentBytes: Length);

        Assert.NotSame(pool.Take(Length), pool.Take(Length));
        Assert.Equal(1, _arrays.Created);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void FillAndDrop(SlabPool pool) => SliceOfFilled(pool, 2);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Span<byte> SliceOfFilled(SlabPool pool, byte value)
    {
        var slab = pool.Take(Length);
        Array.Fill(slab, value);
        return slab.AsSpan(1000, 10);
    }

    private sealed class CountedArrays : ArrayPool<byte>
    {
        private readonly ConcurrentStack<byte[]> _free = [];

        public int FreeCount => _free.Count;

        public int Created { get; private set; }

        public override byte[] Rent(int minimumLength)
        {
            Created += _free.TryPop(out var array) ? 0 : 1;
            return array ?? new byte[minimumLength];
        }

        public override void Return(byte[] array, bool clearArray = false) => _free.Push(array);
    }
}
