using ActorCluster.Machine;
using Akka.Event;

namespace ActorCluster.Spaces;

/// <summary>Work that a tick begins unless its last run is still under way. After a failure the next tick tries again.</summary>
/// <param name="what">Names the work in the log.</param>
/// <param name="log">Told of the first failure in a row.</param>
internal sealed class Chore(string what, ILoggingAdapter log)
{
    private bool _hasFailed;

    public Task Running { get; private set; } = Task.CompletedTask;

    /// <summary>For one thread at a time.</summary>
    public void Begin(Func<Task> work) => Running = Running.IsCompleted ? Task.Run(() => RunAsync(work)) : Running;

    private async Task RunAsync(Func<Task> work)
    {
        try
        {
            await work();
            _hasFailed = false;
        }
        catch (Exception cause)
        {
            var isExpected = _hasFailed || cause is ReadUnavailableException or CommandFailedException or OperationCanceledException;
            log.Log(isExpected ? LogLevel.DebugLevel : LogLevel.WarningLevel, cause, "{0} is tried again later.", what);
            _hasFailed = true;
        }
    }
}
