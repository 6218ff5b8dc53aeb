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

    /// <summary>
    /// Whether a member subscribes only to permitted topics. Under another protocol type than "consumer" it must name one, because any
    /// metadata that begins with zeros reads as an empty subscription.
    /// </summary>
    public static bool IsPermitted(KafkaMember member, string protocolType, Func<string, bool> permits) =>
        TopicsOf(member) is { } topics && (topics.Count > 0 || protocolType == "consumer") && topics.All(permits);

    /// <summary>The topics of all of a group's members; null if they are not consumers, such as Kafka Connect's workers.</summary>
    public static HashSet<string>? TopicsOfAll(KafkaGroup group)
    {
        HashSet<string> topics = [];
        var protocols = group.Members.Values.SelectMany(member => member.Protocols);
        return protocols.All(protocol => group.ProtocolType == "consumer" && TryAdd(protocol.Metadata, topics)) ? topics : null;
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
