using ActorCluster.Core;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Records;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces;

/// <summary>Creates a spread topic: first its part in each space, then its record in the default log. A repetition completes it.</summary>
internal sealed class TopicSpreading(PlanView plans, SpaceAccess access)
{
    /// <exception cref="CommandFailedException">The topic is refused.</exception>
    /// <exception cref="ReadUnavailableException">A space does not answer.</exception>
    public async Task CreateAsync(SpreadTopic spread, CancellationToken cancellation)
    {
        await plans.CheckAsync(spread, Consistency.Linearizable, cancellation);
        Rejection? rejection = null;
        for (var i = 0; i < spread.Spaces.Count && rejection is null; i++)
        {
            var (name, wanted) = (spread.Spaces[i], spread.PartitionsAt(i));
            var space = await plans.FindServedAsync(name, cancellation) ?? throw new ReadUnavailableException($"{name} was deleted");
            var found = await CreatePartAsync(space, spread.Name, wanted, cancellation);
            rejection = found == wanted
                ? null
                : new(RejectionReason.Conflict, $"space '{name}' has a {spread.Subject} with {found} partitions instead of {wanted}");
        }

        await plans.ChangeAsync(
            rejection is null ? spread : throw new CommandFailedException(Failures.Of(rejection)), cancellation);
    }

    /// <summary>Answers <see cref="RelayProtocol.Topic"/>: creates a topic unless it exists, and tells its partitions.</summary>
    public static async Task ServeAsync(IReplica log, TimeProvider time, RelayCall call)
    {
        var request = new CompactReader(await call.RequireAsync());
        var shape = new ShapeTopic(request.Text(), IsNew: true, request.Number());
        var command = CommandBytes.Of(time.GetUtcNow(), LogKind.KafkaChange, [KafkaCoding.Encode(shape)]);
        (await log.ExecuteAsync(command, call.Aborted)).EnsureSuccess();
        var shapes = await log.ReadAsync(new ShapesQuery([shape.Topic]), Consistency.Local, call.Aborted);
        var reply = new RecordWriter();
        reply.Number(((Found<TopicShape[]>)shapes.Result!).Value[0].Partitions);
        await call.SendAsync(reply.Written);
    }

    private async Task<long> CreatePartAsync(Space space, string topic, int count, CancellationToken cancellation)
    {
        try
        {
            using var call = access.Open(space, RelayProtocol.Topic);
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
