using ActorCluster.ActorStores.Wire;
using ActorCluster.AkkaPlugins.Connections;
using ActorCluster.Client;
using ActorCluster.Core;
using Akka.Persistence;
using Google.Protobuf;

namespace ActorCluster.AkkaPlugins.Journal;

/// <summary>Stores an actor's batch in as many appends as its size needs. An atomic write is never divided.</summary>
/// <param name="serialize">Runs the application's adapters and serializers.</param>
internal sealed class EventWriter(Connection connection, Func<IPersistentRepresentation, StoredEvent> serialize)
{
    public static IEnumerable<IPersistentRepresentation> EventsOf(AtomicWrite write) =>
        (IEnumerable<IPersistentRepresentation>)write.Payload;

    /// <returns>For each write, why it is rejected; null if it is stored.</returns>
    /// <exception cref="ActorClusterException">An append has failed. Those before it are stored.</exception>
    public async Task<List<Exception?>> WriteAsync(IEnumerable<AtomicWrite> writes)
    {
        List<Exception?> rejections = [];
        var (open, openBytes, sent) = (default(Change), 0L, Task.CompletedTask);
        foreach (var write in writes)
        {
            var (events, bytes, rejection) = Serialize(write);
            rejections.Add(rejection);
            if (open is not null && (open.Id != write.PersistenceId || openBytes + bytes > connection.Settings.BatchBytes))
            {
                // The next append is serialized while this one is under way.
                await sent;
                sent = connection.Writes.WriteAsync(open);
                (open, openBytes) = (null, 0);
            }

            // A rejected write uses up its numbers too: a gap would let a stale writer jump ahead of its successor.
            open ??= Begin(write);
            open.Append.Last = write.HighestSequenceNr;
            open.Append.Events.AddRange(events);
            openBytes += bytes;
        }

        await sent;
        await (open is null ? Task.CompletedTask : connection.Writes.WriteAsync(open));
        return rejections;
    }

    private static Change Begin(AtomicWrite write) => new()
    {
        Id = write.PersistenceId,
        Write = Connection.NewIdentity(),
        Append = new Append
        {
            Writer = EventsOf(write).First().WriterGuid is { Length: > 0 } writer ? (long)StableId.Of([writer]) : 0,
            First = write.LowestSequenceNr,
        },
    };

    private (StoredEvent[] Events, long Bytes, Exception? Rejection) Serialize(AtomicWrite write)
    {
        StoredEvent[] events;
        try
        {
            events = [.. EventsOf(write).Select(serialize)];
        }
        catch (Exception cause)
        {
            return ([], 0, cause);
        }

        var (bytes, limit) = (events.Sum(each => 1L + CodedOutputStream.ComputeMessageSize(each)), connection.Settings.MaxWriteBytes);
        return bytes <= limit ? (events, bytes, null) : ([], 0, new ActorClusterException(
            ErrorCodes.TooLarge, $"one write of '{write.PersistenceId}' has {bytes} bytes; akka.actorcluster.max-write-bytes is {limit}"));
    }
}
