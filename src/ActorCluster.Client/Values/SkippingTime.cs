namespace ActorCluster.Client.Values;

/// <summary>The time of a test host. It runs like real time, and a test can skip ahead. A skip stops at each timer on its way.</summary>
internal abstract class SkippingTime : TimeProvider
{
    /// <summary>The same time for waits that repeat for ever, such as long polls. A skip ends them, but does not stop for them.</summary>
    public abstract TimeProvider ForPolling { get; }

    /// <summary>
    /// The time for the pauses of a host's background work. Only a test host's clock replaces real time: an application's own fake
    /// clock may stand still, and would stop that work.
    /// </summary>
    public static TimeProvider ForPollingIn(TimeProvider hostTime) => (hostTime as SkippingTime)?.ForPolling ?? System;

    /// <summary>Marks the calling flow as a call of a saga or a consumer, so that a skip can tell whether the call only sleeps.</summary>
    public abstract IDisposable BeginCall(string owner);

    /// <summary>Makes a skip wait for a request of code that a timer has woken; null for any other request.</summary>
    public abstract IDisposable? BeginRequest();

    /// <summary>Registers a client's lease, whose renewals run in real time.</summary>
    /// <param name="id">The lease.</param>
    /// <param name="age">Takes skipped time off the lease; null if the client keeps the lease alive.</param>
    /// <param name="ended">Ends the registration.</param>
    public abstract void AddLease(long id, Action<TimeSpan>? age, CancellationToken ended);
}
