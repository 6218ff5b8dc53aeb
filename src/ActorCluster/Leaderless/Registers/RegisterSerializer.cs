using System.Runtime.Serialization;
using ActorCluster.Core;
using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;
using ActorCluster.Replication.Persistence;
using Akka.Actor;
using Akka.Serialization;

namespace ActorCluster.Registers;

/// <summary>
/// Writes what nodes say to each other about registers, and the events of their acceptors' journals. Events have a <see cref="RowFrame"/>.
/// </summary>
internal sealed class RegisterSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private const string EnvelopeManifest = "E";
    private const string EventsManifest = "J";

    /// <inheritdoc />
    public override int Identifier => 4103;

    /// <inheritdoc />
    public override string Manifest(object o) => o is RegisterEvents ? EventsManifest : EnvelopeManifest;

    /// <inheritdoc />
    public override byte[] ToBinary(object obj) =>
        obj is RegisterEvents ? RowFrame.Seal(CompactWriter.Encode(obj, Write, RowFrame.HeaderSize)) : CompactWriter.Encode(obj, Write);

    /// <inheritdoc />
    public override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            if (manifest == EnvelopeManifest)
            {
                var reader = new CompactReader(bytes);
                return ReadEnvelope(ref reader);
            }

            return ReadEvents(bytes);
        }
        catch (FormatException cause)
        {
            throw new SerializationException($"registers: '{manifest}' cannot be read: {cause.Message}", cause);
        }
    }

    private static void Write(ref CompactWriter writer, object message)
    {
        switch (message)
        {
            case RegisterEnvelope envelope:
                MemberIdentityCoding.Write(ref writer, envelope.ClusterId);
                Write(ref writer, envelope.From);
                Write(ref writer, envelope.To);
                PaxosCoding.WriteMessages(ref writer, envelope.Messages);
                break;
            case RegisterEvents events:
                writer.Number(events.Events.Count);
                for (var i = 0; i < events.Events.Count; i++)
                {
                    PaxosCoding.Write(ref writer, events.Events[i]);
                }

                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(message), message, "not of registers");
        }
    }

    private static RegisterEnvelope ReadEnvelope(ref CompactReader reader)
    {
        var (cluster, from, to) = (MemberIdentityCoding.ReadId(ref reader), ReadVoter(ref reader), ReadVoter(ref reader));
        return new RegisterEnvelope(cluster, from, to, PaxosCoding.ReadMessages(ref reader));
    }

    private static RegisterEvents ReadEvents(byte[] bytes)
    {
        if (RowFrame.UnknownVersionOf(bytes) is { } version)
        {
            throw new FormatException($"its version is {version}");
        }

        var body = bytes.AsMemory(RowFrame.HeaderSize);
        if (!RowFrame.IsIntact(bytes))
        {
            throw new FormatException("the journal is damaged: its checksum is wrong");
        }

        var reader = new CompactReader(body);
        var events = new PaxosEvent[reader.Count()];
        for (var i = 0; i < events.Length; i++)
        {
            events[i] = PaxosCoding.ReadEvent(ref reader);
        }

        return new RegisterEvents(events);
    }

    private static void Write(ref CompactWriter writer, Voter voter)
    {
        writer.Text(voter.Name.Name);
        MemberIdentityCoding.Write(ref writer, voter.Id);
    }

    private static Voter ReadVoter(ref CompactReader reader) => new(new NodeId(reader.Text()), MemberIdentityCoding.ReadId(ref reader));
}
