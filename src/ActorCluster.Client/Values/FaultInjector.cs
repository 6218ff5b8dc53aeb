namespace ActorCluster.Client.Values;

/// <summary>One attempt at application code that runs at least once.</summary>
/// <param name="Name">Names the code, such as "activity Charge". A seed picks faults by it, so it must hold no ID.</param>
/// <param name="Attempt">From 1.</param>
internal readonly record struct RepeatableWork(string Name, int Attempt)
{
    /// <summary>Whether the cluster has recorded the work's end, after which nothing can repeat it.</summary>
    public Func<bool>? IsRecorded { get; init; }
}

/// <summary>The places at which a test's fault mode acts: around application code, its decisions and its writes.</summary>
internal abstract class FaultInjector
{
    /// <summary>Whether the calling flow belongs to a run of <see cref="RunAsync"/>.</summary>
    public abstract bool IsInRun { get; }

    /// <summary>Whether a decision runs again although it has lost no race.</summary>
    /// <param name="name">Names the decision, without an ID.</param>
    public abstract bool RepeatsDecision(string name);

    /// <summary>Runs application code. May drop the outcome and run the code again, as after a crash that lost it.</summary>
    /// <param name="work">What the code is.</param>
    /// <param name="run">Runs it from its start. The argument says whether this run repeats an earlier one.</param>
    /// <param name="cancellation">Prevents further runs.</param>
    public abstract Task<T> RunAsync<T>(RepeatableWork work, Func<bool, Task<T>> run, CancellationToken cancellation);

    /// <summary>Ends the current run just before its outcome is recorded, if that happens inside the run.</summary>
    /// <exception cref="OperationCanceledException">The outcome is dropped. Let this end the run.</exception>
    public abstract void EndRun();

    /// <summary>Makes a write of the current run, and may lose its response.</summary>
    /// <param name="call">The request's path.</param>
    /// <param name="send">Sends the request.</param>
    /// <param name="resend">Sends it again after a lost response; null if the client would not do that.</param>
    /// <exception cref="OutcomeUnknownException">The response is lost, and the request is not sent again.</exception>
    public abstract Task<T> WriteAsync<T>(string call, Func<Task<T>> send, Func<Task<T>>? resend);
}
