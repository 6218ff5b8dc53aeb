using ActorCluster.Core;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Spaces;
using ActorCluster.Events;
using ActorCluster.Machine;

namespace ActorCluster.Spaces;

/// <summary>Creates a spread topic: first its part in each space, then its record in the default log. A repetition completes it.</summary>
internal static class TopicSpreading
{
    /// <exception cref="CommandFailedException">The topic is refused.</exception>
    /// <exception cref="ReadUnavailableException">A space does not answer.</exception>
    public static async Task CreateAsync(NodeSpaces spaces, SpreadTopic spread, CancellationToken cancellation)
    {
        var checking = await spaces.Root.ReadAsync(new SpaceOperationCheck(spread), Consistency.Linearizable, cancellation);
        var rejection = checking.Rejection;
        for (var i = 0; i < spread.Spaces.Count && rejection is null; i++)
        {
            var (name, wanted) = (spread.Spaces[i], spread.PartitionsAt(i));
            var space = await spaces.Plan.FindServedAsync(name, cancellation) ?? throw new ReadUnavailableException($"{name} was deleted");
            var found = await CreatePartAsync(spaces, space, spread.Name, wanted, cancellation);
            rejection = found == wanted
                ? null
                : new(RejectionReason.Conflict, $"space '{name}' has a {spread.Subject} with {found} partitions instead of {wanted}");
        }

        await spaces.Plan.ChangeAsync(
            rejection is null ? spread : throw new CommandFailedException(Failures.Of(rejection)), cancellation);
    }

    /// <summary>Answers <see cref="RelayProtocol.Topic"/>: creates a topic unless it exists, and tells its partitions.</summary>
    public static async Task ServeAsync(Replica replica, RelayCall call)
    {
        var request = new CompactReader(await call.RequireAsync());
        var shape = new ShapeTopic(request.Text(), IsNew: true, request.Number());
        var command = CommandBytes.Of(replica.System.Scheduler.Now, LogKind.KafkaChange, [KafkaCoding.Encode(shape)]);
        (await replica.ExecuteAsync(command, call.Aborted)).EnsureSuccess();
        var shapes = await replica.ReadAsync(new ShapesQuery([shape.Topic]), Consistency.Local, call.Aborted);
        var reply = new RecordWriter();
        reply.Number(((Found<TopicShape[]>)shapes.Result!).Value[0].Partitions);
        await call.SendAsync(reply.Written);
    }

    private static async Task<long> CreatePartAsync(NodeSpaces spaces, Space space, string topic, int count, CancellationToken cancellation)
    {
        try
        {
            using var call = spaces.Access.Open(space, RelayProtocol.Topic);
            var request = new RecordWriter();
            request.Text(topic);
            request.Number(count);
            await call.SendAsync(request.Written);
            return new CompactReader(await call.RequireAsync(cancellation)).Number();
        }
        catch (RelayException cause)
        {
            throw new ReadUnavailableException($"space '{space.Name}' has not created its part of the topic: {cause.Message}");
        }
    }
}
