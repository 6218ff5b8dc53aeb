using System.IO.Compression;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Tests.Events;

namespace ActorCluster.Tests.Snapshots;

/// <summary>A random log that publishes to topics of every kind, and compacts, trims, erases and deletes them.</summary>
internal sealed class EventHistory
{
    private const int Keys = 60;
    private const int Gzip = 1;

    private static readonly string[] Topics = ["plain", "streams", "compacted", "retained"];

    private readonly Random _random;
    private readonly SampleBatches _batches;

    public EventHistory(Random random)
    {
        _random = random;
        _batches = new(random, Keys);
        Add(new AgreeOnFormat(LogFormat.SafeDeployments));
        Add(new ConfigureTopic("streams", new() { IndexByKey = true }));
        Add(new ConfigureTopic("compacted", new() { Compact = true, MaxCompactionLagMs = 50, TombstoneRetentionMs = 500 }));
        Add(new ConfigureTopic("retained", new() { MaxEvents = 150 }));
        Add(new ShapeTopic("plain", IsNew: true, 1));
        Add(new ConfigureGroup("retained", "g", new()));
    }

    public List<Command> Log { get; } = [];

    public void Add(Operation operation) => Log.Add(new(1000 + (100 * Log.Count), [operation]));

    /// <summary>Adds about 100 KB.</summary>
    public void Publish(string topic, bool isBatch)
    {
        var events = Enumerable.Range(0, 100).Select(i => new NewEvent("", $"k{Log.Count}-{i}", new byte[1000]));
        Publish(new Publish(topic, [.. events]), isBatch);
    }

    /// <summary>Adds incompressible events with message IDs to random streams.</summary>
    public void Append(int count, int bytes = 500, string topic = "streams")
    {
        var events = new NewEvent[count];
        for (var i = 0; i < count; i++)
        {
            var data = new byte[bytes];
            _random.NextBytes(data);
            events[i] = new("", $"k{_random.Next(1000)}", data) { MessageId = _random.GetHexString(32) };
        }

        foreach (var batch in events.Chunk(100))
        {
            Add(new Publish(topic, batch));
        }
    }

    public void ProduceCompressed(string topic, int count)
    {
        var records = _batches.Records(count);
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal))
        {
            gzip.Write(records);
        }

        var form = new KafkaForm(1000, 1500, 0, Gzip, records.Length, Decompression.Unpack);
        var batch = new RawBatch([new(packed.ToArray(), count, KafkaRecords.Scan(records, count, 1000)!.Bytes, form)]);
        Add(new ProduceBatches([new(topic, 0, new(-1, -1, -1), batch)]));
    }

    public void Step()
    {
        var topic = Topics[_random.Next(Topics.Length)];
        switch (_random.Next(30))
        {
            case 0:
                Add(new DeleteTopic("plain"));
                Add(new ShapeTopic("plain", IsNew: true, 1));
                break;
            case < 3:
                Add(new EraseStream("streams", $"k{_random.Next(Keys)}"));
                break;
            case < 8:
                Add(new MaintainTopic("compacted"));
                break;
            case < 11:
                ProduceCompressed(topic, _random.Next(1, 40));
                break;
            default:
                Publish(_batches.Publish(_random.Next(1, 40)) with { Topic = topic }, isBatch: _random.Next(2) == 0);
                break;
        }
    }

    private void Publish(Publish publish, bool isBatch) => Add(isBatch ? PublishCoding.Decode(PublishCoding.Encode(publish)) : publish);
}
