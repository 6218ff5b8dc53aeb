using Akka.Actor.Setup;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Sagas;

/// <summary>
/// Holds back C# steps of earlier sagas until the application has started. Its node starts first, and steps that fail while a database is
/// still being migrated would use up their attempts in seconds. The wait has a limit, because the start itself may wait for a saga.
/// </summary>
internal sealed class ApplicationStart : Setup
{
    private static readonly TimeSpan s_longestWait = TimeSpan.FromMinutes(1);

    private readonly long _beganUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
    private readonly Task _ended;

    public ApplicationStart(IHostApplicationLifetime host)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        host.ApplicationStarted.Register(started.SetResult);
        _ended = Task.WhenAny(started.Task, Task.Delay(s_longestWait));
    }

    public Task WhenReadyForAsync(long sagaStartedUnixMs, CancellationToken cancellation) =>
        sagaStartedUnixMs < _beganUnixMs ? _ended.WaitAsync(cancellation) : Task.CompletedTask;
}
