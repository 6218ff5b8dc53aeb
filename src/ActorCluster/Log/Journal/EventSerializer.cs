using System.Collections.Immutable;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using AkkaSerialization = Akka.Serialization.Serialization;

namespace ActorCluster.Journal;

/// <summary>An event as a row of the journal.</summary>
/// <param name="Created">When it was written, in ticks of UTC.</param>
internal readonly record struct EventRow(
    long SequenceNr, byte[] Message, string Manifest, long SerializerId, string? WriterUuid, long Created)
{
    public string PersistenceId { get; init; } = "";

    public IImmutableSet<string> Tags { get; init; } = ImmutableHashSet<string>.Empty;
}

/// <summary>Turns events into rows and back, as Akka.Persistence.Sql does.</summary>
/// <param name="defaultSerializer">The name of the serializer for types that no binding covers.</param>
internal sealed class EventSerializer(ExtendedActorSystem system, string? defaultSerializer)
{
    /// <summary>The rows of all writes that can be stored, and for each write why it cannot; null where all can.</summary>
    public (List<EventRow> Rows, IImmutableList<Exception?>? Rejections) Serialize(IEnumerable<AtomicWrite> writes)
    {
        var (now, rows, reasons) = (DateTime.UtcNow.Ticks, new List<EventRow>(), new List<Exception?>());
        foreach (var write in writes)
        {
            var before = rows.Count;
            reasons.Add(null);
            try
            {
                rows.AddRange(((IEnumerable<IPersistentRepresentation>)write.Payload).Select(one => Serialize(one, now)));
            }
            catch (Exception cause)
            {
                // A serializer may throw anything. Its event is refused, with those that are to be stored together with it or not at all.
                rows.RemoveRange(before, rows.Count - before);
                reasons[^1] = cause;
            }
        }

        return (rows, reasons.TrueForAll(reason => reason is null) ? null : reasons.ToImmutableList());
    }

    public IPersistentRepresentation Deserialize(string persistenceId, EventRow row)
    {
        try
        {
            var payload = system.Serialization.Deserialize(row.Message, (int)row.SerializerId, row.Manifest);
            return new Persistent(
                payload, row.SequenceNr, persistenceId, row.Manifest, writerGuid: row.WriterUuid, timestamp: row.Created);
        }
        catch (SerializationException cause)
        {
            throw new SerializationException($"sequence number {row.SequenceNr} of persistence id {persistenceId}: {cause.Message}", cause);
        }
    }

    private EventRow Serialize(IPersistentRepresentation representation, long now)
    {
        var tagged = representation.Payload is Tagged both ? both : new Tagged(representation.Payload, ImmutableHashSet<string>.Empty);
        var serializer = system.Serialization.FindSerializerForType(tagged.Payload.GetType(), defaultSerializer);
        return new EventRow(
            representation.SequenceNr,
            AkkaSerialization.WithTransport(system, (serializer, tagged.Payload), static state => state.serializer.ToBinary(state.Payload)),
            AkkaSerialization.ManifestFor(serializer, tagged.Payload),
            serializer.Identifier,
            representation.WriterGuid,
            representation.Timestamp == 0 ? now : representation.Timestamp)
        {
            PersistenceId = representation.PersistenceId,
            Tags = tagged.Tags,
        };
    }
}
