using Akka.Actor.Setup;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Sagas.Calls;

/// <summary>The start and the end of the application that hosts this node, as they affect steps in C#.</summary>
internal sealed class ApplicationLifetime : Setup
{
    private static readonly TimeSpan s_longestWait = TimeSpan.FromMinutes(1);

    private readonly long _beganUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
    private readonly Task _ready = Task.CompletedTask;
    private readonly IServiceScopeFactory _scopes;
    private readonly CancellationToken _stopping;

    public ApplicationLifetime(IServiceProvider services)
    {
        _scopes = services.GetRequiredService<IServiceScopeFactory>();
        if (services.GetService<IHostApplicationLifetime>() is { } host)
        {
            var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            host.ApplicationStarted.Register(started.SetResult);
            _ready = Task.WhenAny(started.Task, Task.Delay(s_longestWait));
            _stopping = host.ApplicationStopping;
        }
    }

    /// <summary>
    /// Holds back steps of earlier sagas until the application has started. Its node starts first, and steps that fail while a database is
    /// still being migrated would use up their attempts in seconds. The wait has a limit, because the start itself may wait for a saga.
    /// </summary>
    public Task WhenReadyForAsync(long sagaStartedUnixMs, CancellationToken cancellation) =>
        sagaStartedUnixMs < _beganUnixMs ? _ready.WaitAsync(cancellation) : Task.CompletedTask;

    /// <summary>Whether a step fails only because the application ends. Its node ends last, and would record that as an attempt.</summary>
    public bool Explains(Exception cause) => (cause is OperationCanceledException && _stopping.IsCancellationRequested) || IsDisposed();

    /// <summary>A host that is disposed of without a stop tells nobody.</summary>
    private bool IsDisposed()
    {
        try
        {
            _scopes.CreateScope().Dispose();
            return false;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }
}
