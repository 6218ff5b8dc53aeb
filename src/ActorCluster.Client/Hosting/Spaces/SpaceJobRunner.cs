using System.Threading.Channels;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Hosting.Spaces;

/// <summary>
/// Runs one job of one space on demand. After each change of the space's log it asks the job for work. It then runs the job until that
/// has been idle for a while. No work is missed, because a change is taken before the question, and the question is a linearizable read.
/// </summary>
/// <param name="definition">The job.</param>
/// <param name="space">The space.</param>
/// <param name="idleTimeout">Null if the job runs all the time.</param>
/// <param name="questions">Limits how many spaces are asked, and so woken, at once.</param>
/// <param name="log">Gets the failures.</param>
internal sealed class SpaceJobRunner(
    SpaceJobDefinition definition, ServedSpace space, TimeSpan? idleTimeout, SemaphoreSlim questions, ILogger log)
{
    private static readonly Backoff Pauses = Backoff.OfMilliseconds(250, 10_000);

    /// <summary>A space that takes longer may have no majority, and must not hold up the others.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);
    private volatile ISpaceJob? _job;
    private volatile WorkProblem? _problem;
    private volatile bool _isRunning;
    private volatile bool _hasRested;

    public SpaceJobDefinition Definition => definition;

    public string Space => space.Name;

    public ISpaceJob? Job => _job;

    /// <summary>Whether it neither runs nor has failed.</summary>
    public bool IsWaiting => !_isRunning && _problem is null;

    /// <summary>Null once the cluster has accepted the job, or has told it that there is no work.</summary>
    public WorkPart? Unaccepted =>
        _hasRested || _job?.Acceptance.IsAccepted == true ? null : PartWith(_problem ?? _job?.Acceptance.Problem);

    private TimeProvider Time => space.Cluster.Calls.PollingTime;

    public void NoteChange() => _changes.Writer.TryWrite(true);

    /// <summary>Once the space is <paramref name="gone"/>, its work gets no time to finish.</summary>
    public async Task RunAsync(CancellationToken hostStop, CancellationToken hostAbort, CancellationToken gone)
    {
        using var scope = SpaceScope.Begin(space.Cluster.Calls.Binding);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(hostAbort, gone);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(hostStop, abort.Token);
        await RunOnDemandAsync(stop.Token, abort.Token).ConfigureAwait(false);
    }

    private async Task RunOnDemandAsync(CancellationToken stop, CancellationToken abort)
    {
        for (var failures = 0; !stop.IsCancellationRequested;)
        {
            try
            {
                var job = _job ??= definition.Create(space);
                _changes.Reader.TryRead(out _);
                var hasWork = idleTimeout is null || await AskAsync(job, stop).ConfigureAwait(false);
                _problem = null;
                _hasRested |= !hasWork;
                await (hasWork ? ServeAsync(job, stop, abort) : _changes.Reader.WaitToReadAsync(stop).AsTask()).ConfigureAwait(false);
                failures = 0;
            }
            catch (Exception cause) when (stop.IsCancellationRequested)
            {
                log.LogDebug(cause, "The {Job} has stopped in space {Space}", definition.Name, space.Name);
            }
            catch (NameRefusedException refusal)
            {
                // Only a write can change an owner, so the space may sleep.
                Report(refusal);
                await ((Task)_changes.Reader.WaitToReadAsync(stop).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception cause)
            {
                Report(cause);
                await Task.Delay(Pauses.After(++failures), Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Leaves a resting space alone, so that health checks do not keep it awake.</summary>
    public async Task<WorkPart> CheckAsync(CancellationToken cancellation)
    {
        var problem = _problem ?? (_isRunning ? await _job!.CheckAsync(cancellation).ConfigureAwait(false) : null);
        return PartWith(problem);
    }

    private WorkPart PartWith(WorkProblem? problem) =>
        new(definition.Part.Kind, definition.Part.Name, problem) { Subject = $"{definition.Name} in space {space.Name}" };

    private async Task<bool> AskAsync(ISpaceJob job, CancellationToken stop)
    {
        Task<bool> asking;
        await questions.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            asking = job.HasWorkAsync(stop);
            await ((Task)asking).WaitAsync(MaxWait, Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            questions.Release();
        }

        return await asking.ConfigureAwait(false);
    }

    private async Task ServeAsync(ISpaceJob job, CancellationToken stop, CancellationToken abort)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = job.RunAsync(end.Token, abort);
        _isRunning = true;
        try
        {
            var watching = WaitUntilIdleAsync(job, end.Token);
            await Task.WhenAny(running, watching).ConfigureAwait(false);
            await end.CancelAsync().ConfigureAwait(false);
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await running.ConfigureAwait(false);
        }
        finally
        {
            _isRunning = false;
        }
    }

    private async Task WaitUntilIdleAsync(ISpaceJob job, CancellationToken end)
    {
        for (var isIdle = false; !isIdle;)
        {
            var before = job.Activity;
            await Task.Delay(idleTimeout ?? Timeout.InfiniteTimeSpan, Time, end).ConfigureAwait(false);
            try
            {
                isIdle = job.Activity == before && !await job.HasWorkAsync(end).ConfigureAwait(false) && job.Activity == before;
                _problem = null;
            }
            catch (Exception cause) when (!end.IsCancellationRequested)
            {
                Report(cause);
            }
        }
    }

    private void Report(Exception cause)
    {
        var level = _problem is null ? LogLevel.Error : LogLevel.Debug;
        log.Log(level, cause, "The {Job} cannot serve space {Space}, and keeps trying: {Cause}", definition.Name, Space, cause.Message);
        _problem = WorkProblem.Of(cause, otherwise: ProblemCause.Work);
    }
}
