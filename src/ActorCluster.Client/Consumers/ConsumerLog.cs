using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Consumers;

/// <summary>The log messages of one consumer.</summary>
internal sealed class ConsumerLog(ILogger log, string topic, string group)
{
    public const string Category = "ActorCluster.Consumers";

    public void AttemptFailed(ReceivedEvent received, Exception cause) => log.LogWarning(
        cause, "Consumer {Group} of {Topic} failed at offset {Offset}, delivery {Delivery}",
        group, topic, received.Offset, received.Delivery);

    public void Canceled(ReceivedEvent received) =>
        log.LogWarning("Consumer {Group} of {Topic} waits for its canceled handler at offset {Offset}", group, topic, received.Offset);

    public void Returned(ReceivedEvent received) =>
        log.LogDebug("Consumer {Group} of {Topic} stops and returns offset {Offset} to its group", group, topic, received.Offset);

    public void DeadLetter(ReceivedEvent received, Exception cause) =>
        log.LogError(cause, "Consumer {Group} of {Topic} made offset {Offset} a dead letter", group, topic, received.Offset);

    public void LateMiddleware(ReceivedEvent received) => log.LogError(
        "Consumer {Group} of {Topic} did not run its handler at offset {Offset}: middleware called runNext after it had returned. "
        + "Is an await missing?", group, topic, received.Offset);

    public void FailedAfterCommit(ReceivedEvent received, Exception cause) => log.LogError(
        cause, "Consumer {Group} of {Topic} has committed offset {Offset}, and does not repeat the code that failed after that",
        group, topic, received.Offset);

    public void NotSettled(ReceivedEvent received, Exception cause) => log.LogWarning(
        cause, "Consumer {Group} of {Topic} did not settle offset {Offset}, which may be delivered again", group, topic, received.Offset);

    public void CannotReceive(string problem, Exception? cause) =>
        log.LogError(cause, "Consumer {Group} of {Topic} receives no events and keeps trying: {Problem}", group, topic, problem);

    public void Postponed(ReceivedEvent received, Exception cause) => log.LogWarning(
        cause, "Consumer {Group} of {Topic} cannot commit offset {Offset} now, and returns it to its group", group, topic, received.Offset);

    public void NotDeclared(string cause) =>
        log.LogDebug("Consumer {Group} of {Topic} follows its group's filter, and declares its own later: {Cause}", group, topic, cause);

    public void NotClaimed(string cause) =>
        log.LogDebug("Consumer {Group} of {Topic} claims its group for its service later: {Cause}", group, topic, cause);

    public void FilterDrops(string problem) =>
        log.LogWarning("Consumer {Group} of {Topic} may miss events: {Problem}", group, topic, problem);

    public void Recovered() => log.LogInformation("Consumer {Group} of {Topic} receives events again", group, topic);

    public void Abandoned(int count) =>
        log.LogWarning("Consumer {Group} of {Topic} stops while {Count} canceled handlers are still running", group, topic, count);
}
