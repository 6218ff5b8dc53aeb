namespace ActorCluster.Spaces.Replicas;

/// <summary>
/// Notices that this process was frozen for so long that the others took it for down. A space may have been rebuilt meanwhile, so requests
/// first wait for a fresh plan. Thread-safe.
/// </summary>
/// <param name="nowMs">A monotonic clock.</param>
/// <param name="readPlan">Reads the plan from the default log's majority.</param>
internal sealed class PauseWatch(Func<long> nowMs, Func<Task> readPlan)
{
    /// <summary>Less than the silence after which a node counts as down, and more than the interval of its ticks.</summary>
    private const long PauseMs = 4000;

    private readonly Lock _gate = new();
    private long? _aliveAtMs;
    private Task _reading = Task.CompletedTask;

    /// <summary>Call it at each tick and before each request. It completes at once, except just after a pause.</summary>
    public Task CheckAsync()
    {
        lock (_gate)
        {
            var now = nowMs();
            _reading = now - _aliveAtMs > PauseMs ? ReadAsync() : _reading;
            _aliveAtMs = now;
            return _reading;
        }
    }

    private async Task ReadAsync()
    {
        try
        {
            await readPlan();
        }
        catch (ReadUnavailableException)
        {
            // Running spaces serve on without the default log's majority.
        }
    }
}
