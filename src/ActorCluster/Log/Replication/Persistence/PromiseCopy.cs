using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Core.Records;
using ActorCluster.Journal.Segments;
using ActorCluster.Raft;

namespace ActorCluster.Replication.Persistence;

/// <summary>Keeps a member's <see cref="Promises"/> as the summary that the journal stores apart from the events.</summary>
internal sealed class PromiseCopy(Promises promises)
{
    private static readonly JournalSerializer Serializer = new(null!);

    private byte[]? _encoded;

    public JournalSummary Summary => new(_encoded ??= Encode(), new((ulong)promises.Last.Term.Value, (ulong)promises.Last.Index.Value));

    public static Promises Decode(JournalSummary summary)
    {
        var reader = new CompactReader(summary.Promises);
        var head = (JournalEvent.Compacted)Serializer.FromBinary(reader.Bytes().ToArray(), reader.Text());
        return new(head, Configuration.Decode(reader.Bytes().Span), Configuration.Decode(reader.Bytes().Span), EntryOf(summary.End));
    }

    public static EntryId EntryOf(UInt128 end) => new(new((long)(end >> 64)), new((long)(ulong)end));

    /// <summary>Takes the events of the next write, and returns them with the summary after that write.</summary>
    public object[] Summarize(IReadOnlyList<JournalEvent> events)
    {
        var payloads = new object[events.Count];
        for (var i = 0; i < payloads.Length; i++)
        {
            payloads[i] = events[i];
            _encoded = promises.Apply(events[i]) ? null : _encoded;
        }

        payloads[^1] = new Summarized(payloads[^1], Summary);
        return payloads;
    }

    private byte[] Encode()
    {
        var head = promises.Head;
        var writer = new RecordWriter();
        writer.Bytes(Serializer.ToBinary(head));
        writer.Text(Serializer.Manifest(head));
        writer.Bytes(promises.Known.Encode().Span);
        writer.Bytes(promises.Members.Encode().Span);
        return writer.Written.ToArray();
    }
}
