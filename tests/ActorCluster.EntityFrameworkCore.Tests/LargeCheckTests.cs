using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Xunit;
using Xunit.Abstractions;
using static ActorCluster.Tests.EntityFrameworkCore.CheckedShop;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>It measures the process's heap, so no other test may run beside it.</summary>
[CollectionDefinition(nameof(LargeCheckTests), DisableParallelization = true)]
public sealed class MeasuresHeap;

[Collection(nameof(LargeCheckTests))]
public sealed class LargeCheckTests(ITestOutputHelper log)
{
    private const int Streams = 1_000_000;

    [Fact]
    [Long(TimeoutMinutes = 30)]
    public async Task A_million_streams_are_checked_with_flat_memory()
    {
        var shop = new CheckedShop();
        await shop.InitializeAsync();
        try
        {
            foreach (var keys in Enumerable.Range(Orders, Streams - Orders).Chunk(1000))
            {
                var batch = new EventBatch("shop-orders", [.. keys.Select(key => NewEvent.For($"o{key}", new Placed(5)))]);
                await shop.Cluster.Topics.PublishAllAsync([batch with { IsUnchecked = true }]);
            }

            await shop.Tables.WaitAsync<Purchase>(AcceptedRows.None);
            var heap = new HeapAtProgress();
            var (exitCode, output) = await shop.CheckAsync(new Build { Projection = _ => { } }, progress: heap);
            log.WriteLine($"{output}MB: {string.Join(' ', heap.Sizes.Select(bytes => bytes >> 20))}");
            Assert.True(exitCode == 0 && output.Contains("1,000,000 rows stay as they are"), output);

            // A set of the keys alone would take 70 MB.
            Assert.InRange(heap.Sizes[^1] - heap.Sizes[0], long.MinValue, 20 << 20);
        }
        finally
        {
            await shop.DisposeAsync();
        }
    }

    private sealed class HeapAtProgress : StringWriter
    {
        public List<long> Sizes { get; } = [];

        public override void WriteLine(string? value) => Sizes.Add(GC.GetTotalMemory(forceFullCollection: true));
    }
}
