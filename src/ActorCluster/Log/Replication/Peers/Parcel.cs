using ActorCluster.Core;

namespace ActorCluster.Replication.Peers;

/// <summary>Everything that one node's spaces send to another's at one time, as a single network message.</summary>
/// <param name="From">Its sender.</param>
/// <param name="To">The intended receiver: its address may belong to another member by now.</param>
/// <param name="Cluster">The ID of the sender's default log.</param>
/// <param name="Number">One more than that of the parcel before. The first is random, so a gap also reveals a restart.</param>
/// <param name="Items">In order.</param>
internal sealed record Parcel(NodeId From, NodeId To, ulong Cluster, long Number, IReadOnlyList<ParcelItem> Items) : IRaftWire
{
    public static Parcel Read(ref CompactReader reader)
    {
        var (from, to, cluster, number) = (new NodeId(reader.Text()), new NodeId(reader.Text()), (ulong)reader.Number(), reader.Number());
        var items = new ParcelItem[reader.Count()];
        for (var i = 0; i < items.Length; i++)
        {
            var (kind, id) = ((ParcelKind)reader.Octet(), reader.Number());
            items[i] = kind == ParcelKind.Envelope
                ? new(kind, id, default, EnvelopeCoding.Read(ref reader))
                : new(kind, id, reader.Bytes());
        }

        return new(from, to, cluster, number, items);
    }

    public void Write(ref CompactWriter writer)
    {
        writer.Text(From.Name);
        writer.Text(To.Name);
        writer.Number((long)Cluster);
        writer.Number(Number);
        writer.Number(Items.Count);
        for (var i = 0; i < Items.Count; i++)
        {
            var (kind, id, bytes, envelope) = Items[i];
            writer.Octet((byte)kind);
            writer.Number(id);
            if (envelope is null)
            {
                writer.Bytes(bytes.Span);
            }
            else
            {
                EnvelopeCoding.Write(ref writer, envelope);
            }
        }
    }
}

internal enum ParcelKind : byte
{
    /// <summary>For the role of the group that <see cref="ParcelItem.Id"/> names.</summary>
    Envelope = 1,

    /// <summary>The sender's regular report.</summary>
    Beat = 2,

    /// <summary>The sender has missed a parcel, and has given up all relayed calls with the receiver.</summary>
    Reset = 3,

    /// <summary>Begins a relayed call. This and the following kinds name the call in <see cref="ParcelItem.Id"/>.</summary>
    Open = 4,
    Data = 5,
    End = 6,
    Credit = 7,
    Abort = 8,
}

internal readonly record struct ParcelItem(ParcelKind Kind, long Id, ReadOnlyMemory<byte> Bytes = default, PeerEnvelope? Envelope = null)
{
    public long Weight => Envelope?.Weight ?? Bytes.Length;
}
