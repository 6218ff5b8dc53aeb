using System.Buffers.Binary;
using System.Text;

namespace ActorCluster.Core.Kafka;

/// <summary>Reads the beginning that all versions of a consumer's subscription share: a version, and an array of topics.</summary>
internal static class ConsumerSubscription
{
    /// <summary>The topics of all of a member's protocols; null if one has other metadata.</summary>
    public static HashSet<string>? TopicsOf(KafkaMember member)
    {
        HashSet<string> topics = [];
        return member.Protocols.All(protocol => TryAdd(protocol.Metadata, topics)) ? topics : null;
    }

    private static bool TryAdd(ReadOnlySpan<byte> metadata, HashSet<string> topics)
    {
        if (metadata.Length < sizeof(short) + sizeof(int))
        {
            return false;
        }

        var rest = metadata[(sizeof(short) + sizeof(int))..];
        for (var left = BinaryPrimitives.ReadInt32BigEndian(metadata[sizeof(short)..]); left > 0; left--)
        {
            if (!BinaryPrimitives.TryReadUInt16BigEndian(rest, out var length) || rest.Length < sizeof(short) + length)
            {
                return false;
            }

            topics.Add(Encoding.UTF8.GetString(rest.Slice(sizeof(short), length)));
            rest = rest[(sizeof(short) + length)..];
        }

        return true;
    }
}
