using System.Runtime.CompilerServices;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class BatchMemoryTests
{
    private readonly EventBus _bus = new();

    public BatchMemoryTests() => _bus.Do(new AgreeOnFormat(LogFormat.SafeDeployments));

    private EventArchive Archive => _bus.State.EventArchive;

    [Theory]
    [InlineData(10)]
    [InlineData(5000)]
    [InlineData(1_100_000)]
    public void After_a_snapshot_no_event_keeps_the_array_that_its_entry_shared_with_others(int size)
    {
        var slab = PublishAndRead(size);
        File();
        GC.Collect();

        Assert.False(slab.IsAlive);
        Assert.Equal(size, Assert.Single(_bus.Read("t")).Data.Length);
    }

    [Fact]
    public void Well_compressed_batches_go_to_a_file_because_a_snapshot_would_unpack_them()
    {
        _bus.Do(new ShapeTopic("t", IsNew: true, 1));
        ProduceCompressed();

        Assert.Single(Archive.Plan());
    }

    [Fact]
    public void Compressed_batches_that_streams_unpack_count_toward_the_next_snapshot()
    {
        _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));
        ProduceCompressed();

        Assert.InRange(Archive.CopiedBytes, 1 << 20, _bus.Topic.Bytes);
    }

    private void ProduceCompressed()
    {
        const int count = 4000;
        var records = new SampleBatches(new(1), keys: 9).Records(count);
        var form = new KafkaForm(1000, 1000, 0, Codec: 1, records.Length, (_, _, _) => records);
        var batch = new RawBatch([new(new byte[999], count, KafkaRecords.Scan(records, count, 1000)!.Bytes, form)]);
        _bus.Do(new ProduceBatches([new("t", 0, new(-1, -1, -1), batch)]));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference PublishAndRead(int size)
    {
        var slab = new byte[2 << 20];
        var block = PublishCoding.Encode(new("t", [EventBus.EventOf("k", size: size)]));
        block.CopyTo(slab);
        _bus.Do(PublishCoding.Decode(slab.AsMemory(0, block.Length)));
        _bus.Do(new MaintainTopic("t"));
        _bus.Read("t");
        return new(slab);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void File() => Archive.Moved(Archive.Plan().ToDictionary(chunk => chunk, new MemoryEventFile().Append));
}
