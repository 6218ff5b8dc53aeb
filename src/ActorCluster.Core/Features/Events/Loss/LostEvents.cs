namespace ActorCluster.Core.Events.Loss;

/// <summary>Consecutive offsets of a topic whose only copy cannot be read.</summary>
internal sealed record LostEvents(string Topic, long First, long Last)
{
    public const string Advice = "restore the damaged file or a backup, or go on without these events: actorcluster loss accept";

    public string Message => $"offsets {First} to {Last} of topic '{Topic}' are lost; {Advice}";
}

/// <summary>A query has reached lost events.</summary>
internal sealed class LostEventsException(LostEvents lost) : Exception(lost.Message)
{
    public LostEvents Lost => lost;
}
