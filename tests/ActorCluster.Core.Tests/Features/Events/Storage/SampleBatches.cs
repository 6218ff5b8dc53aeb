using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Tests.Events;

/// <summary>Random batches with every kind of key, value and header, and texts by which to compare events.</summary>
internal sealed class SampleBatches(Random random, int keys)
{
    private static readonly byte[][] HeaderParts = [[], [0xFF], [.. "a"u8], [.. "é"u8], [.. "actorcluster-type"u8]];

    public static string TextOf(Event each)
    {
        var bytes = new RecordWriter();
        EventChunk.Write(bytes, each);
        return $"{each.Offset} {each.IsGap} {StableId.Of(bytes.Written.Span)}";
    }

    public Publish Publish(int count)
    {
        var hasIds = random.Next(4) == 0;
        var events = Enumerable.Range(0, count).Select(_ => new NewEvent($"t{random.Next(3)}", $"k{random.Next(keys)}", Value())
        {
            MessageId = hasIds ? $"{random.Next(5000)}" : "",
            Headers = Enumerable.Range(0, random.Next(3)).ToDictionary(i => $"h{i}", _ => "é"),
            IsBinary = random.Next(9) == 0,
        });
        var trace = random.Next(2) == 0 ? null : TraceContext.Parse($"00-{new string('a', 32)}-{new string('b', 16)}-01", "a=b");
        return new("t", [.. events]) { Trace = trace };
    }

    public byte[] Records(int count)
    {
        var all = new RecordWriter();
        for (var i = 0; i < count; i++)
        {
            var record = new RecordWriter();
            var headers = Math.Max(0, random.Next(-3, 3));
            record.Numbers(0, random.Next(500), 2 * i);
            Sized(record, random.Next(9) == 0 ? Part() : Encoding.UTF8.GetBytes($"k{random.Next(keys)}"));
            Sized(record, Value());
            record.Number(2 * headers);
            for (; headers > 0; headers--)
            {
                Sized(record, Part());
                Sized(record, random.Next(6) == 0 ? null : Part());
            }

            Sized(all, record.Written.ToArray());
        }

        return all.Written.ToArray();
    }

    private static void Sized(RecordWriter to, byte[]? bytes)
    {
        to.Number((2 * bytes?.Length) ?? 1);
        to.Raw(bytes);
    }

    private byte[] Part() => HeaderParts[random.Next(HeaderParts.Length)];

    private byte[]? Value() => random.Next(8) == 0 ? null : new byte[random.Next(1, random.Next(40) == 0 ? 30_000 : 200)];
}
