using ActorCluster.ActorStores.Wire;
using ActorCluster.AkkaPlugins.Connections;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;
using Google.Protobuf;

namespace ActorCluster.AkkaPlugins.Journal;

/// <summary>Turns events and snapshots into bytes and back, with the actor system's serializers.</summary>
internal sealed class Bodies(ExtendedActorSystem system)
{
    public Body Write(object payload) => Serialization.WithTransport(system, () =>
    {
        var serializer = system.Serialization.FindSerializerFor(payload);
        return new Body
        {
            Serializer = serializer.Identifier,
            SerializerManifest = Serialization.ManifestFor(serializer, payload) ?? "",
            Payload = UnsafeByteOperations.UnsafeWrap(serializer.ToBinary(payload)),
        };
    });

    public object Read(Body body) => system.Serialization.Deserialize(body.Payload.ToByteArray(), body.Serializer, body.SerializerManifest);

    public StoredEvent WriteEvent(IPersistentRepresentation each)
    {
        var (stored, payload) = (new StoredEvent { SequenceNr = each.SequenceNr }, each.Payload);
        for (; payload is Tagged tagged; payload = tagged.Payload)
        {
            stored.Tags.AddRange(tagged.Tags.Select(SurrogateCheck.Checked));
        }

        var body = Write(payload);
        (body.AdapterManifest, body.Writer) = (each.Manifest ?? "", each.WriterGuid ?? "");
        body.Ticks = each.Timestamp > 0 ? each.Timestamp : DateTime.UtcNow.Ticks;
        stored.Body = body.ToByteString();
        return stored;
    }

    public Persistent ReadEvent(StoredEvent stored)
    {
        var body = Body.Parser.ParseFrom(stored.Body);
        return new(Read(body), stored.SequenceNr, stored.Id, body.AdapterManifest, false, ActorRefs.NoSender, body.Writer, body.Ticks);
    }
}
