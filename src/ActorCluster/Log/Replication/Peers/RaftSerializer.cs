using System.Runtime.Serialization;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Replication;
using ActorCluster.Replication.Peers;
using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;

// Settings refer to this type by name, so the name must not change.
namespace ActorCluster.Raft;

/// <summary>
/// Serializes messages between members compactly: the envelopes of their roles, membership changes, and bootstrap messages.
/// </summary>
internal sealed class RaftSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private const string PeerManifest = "M";
    private const string ChangeManifest = "C";
    private const string ChangeReplyManifest = "D";
    private const string BootstrapManifest = "G";
    private const string ParcelManifest = "P";

    /// <inheritdoc />
    public override int Identifier => 4100;

    /// <inheritdoc />
    public override string Manifest(object o) => o switch
    {
        PeerEnvelope => PeerManifest,
        ConfigurationRequest => ChangeManifest,
        ConfigurationReply => ChangeReplyManifest,
        FounderMessage => BootstrapManifest,
        Parcel => ParcelManifest,
        _ => throw new ArgumentOutOfRangeException(nameof(o), o, "not a message between members"),
    };

    /// <inheritdoc />
    public override byte[] ToBinary(object obj) => CompactWriter.Encode(obj, Write);

    /// <inheritdoc />
    public override object FromBinary(byte[] bytes, string manifest)
    {
        var reader = new CompactReader(bytes);
        try
        {
            return manifest switch
            {
                PeerManifest => EnvelopeCoding.Read(ref reader),
                ChangeManifest => ChangeCoding.ReadRequest(ref reader),
                ChangeReplyManifest => ChangeCoding.ReadReply(ref reader),
                BootstrapManifest => new FounderMessage(new NodeId(reader.Text()), BootstrapCoding.Read(ref reader)),
                ParcelManifest => Parcel.Read(ref reader),
                _ => throw new FormatException("its kind is not known"),
            };
        }
        catch (Exception cause) when (cause is FormatException or InvalidProtocolBufferException)
        {
            throw new SerializationException($"a message between members, of kind '{manifest}', cannot be read: {cause.Message}", cause);
        }
    }

    private static void Write(ref CompactWriter writer, object message)
    {
        switch (message)
        {
            case PeerEnvelope envelope:
                EnvelopeCoding.Write(ref writer, envelope);
                break;
            case Parcel parcel:
                parcel.Write(ref writer);
                break;
            case ConfigurationRequest request:
                ChangeCoding.Write(ref writer, request);
                break;
            case ConfigurationReply reply:
                ChangeCoding.Write(ref writer, reply);
                break;
            case FounderMessage bootstrap:
                writer.Text(bootstrap.To.Name);
                BootstrapCoding.Write(ref writer, bootstrap.Message);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(message), message, "not a message between members");
        }
    }
}
