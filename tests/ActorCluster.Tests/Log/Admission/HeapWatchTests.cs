using ActorCluster.Admission;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.Node;

public sealed class HeapWatchTests
{
    [Fact]
    public void A_full_heap_is_collected_now_and_then_until_there_is_room()
    {
        var (used, collections) = (700, 0);
        var heap = new HeapWatch(1000, 70, () => used, () => collections++);
        heap.Check();
        Assert.Equal((null, 0), (heap.Problem, collections));

        used = 701;
        for (var i = 0; i < 6; i++)
        {
            heap.Check();
        }

        Assert.Equal((true, 2), (heap.Problem is not null, collections));

        used = 100;
        heap.Check();
        Assert.Null(heap.Problem);
    }

    [Theory]
    [InlineData(512, 16)]
    [InlineData(2048, 64)]
    [InlineData(30_000, 64)]
    public void The_default_buffers_shrink_with_a_small_heap(long heapMiB, long waitingMiB)
    {
        var defaults = HeapLimit.Fit(NodeSettingsReader.Unfitted(), heapMiB << 20);
        Assert.Equal(waitingMiB << 20, defaults.GetByteSize("actorcluster.requests.max-waiting-bytes"));
        Assert.Equal(20_000, defaults.GetInt("actorcluster.requests.max-waiting"));
    }
}
