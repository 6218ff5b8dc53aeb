using ActorCluster.Core.Kafka;

namespace ActorCluster.Kafka.Protocol;

/// <summary>Refuses a request, or a part of it, with one of Kafka's codes.</summary>
internal sealed class KafkaException(KafkaError error, string message) : Exception(message)
{
    public KafkaError Error => error;

    /// <summary>Whether the cluster has no leader, or is too busy.</summary>
    public bool IsTransient => error is KafkaError.NotLeaderOrFollower or KafkaError.RequestTimedOut;

    /// <summary>Whether the log had no room, so that nothing was applied.</summary>
    public bool IsOverload { get; init; }

    /// <summary>The code in a response about a group. Clients then look for a coordinator again.</summary>
    public KafkaError GroupError => IsTransient ? KafkaError.NotCoordinator : error;

    public Outcome Outcome => new(error, Message);

    /// <summary>Turns a refusal into the outcome of one part of a request.</summary>
    public static async Task<Outcome> CatchAsync(Func<Task<Outcome>> attempt)
    {
        try
        {
            return await attempt();
        }
        catch (KafkaException refusal)
        {
            return refusal.Outcome;
        }
    }
}
