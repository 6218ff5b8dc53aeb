using System.Diagnostics;
using System.Reflection;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Hosting.Services;

/// <summary>Takes one instance of a named service through its stages, and is its readiness check.</summary>
internal sealed class ServiceInstance(
    ServiceIdentity identity, ServiceClaims claims, IEnumerable<IHostedWork> work, InstanceReporter reporter, ShutdownSequence shutdown,
    ServiceContract contract, IEnumerable<ConsumerDefinition> consumers, ILoggerFactory loggers) : IHostedLifecycleService, IHealthCheck
{
    /// <summary>An unreachable cluster does not fail the start. Each consumer and the worker still ask before they take work.</summary>
    private static readonly TimeSpan ClaimTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Consumers join within moments, so a probe waits for them. A probe's usual timeout is a second.</summary>
    private static readonly TimeSpan AcceptanceWait = TimeSpan.FromMilliseconds(800);

    /// <summary>
    /// The host logs each unhealthy result as an error, so a probe waits for a start that is going well. A probe that gives up first has
    /// the same effect as an unhealthy result, and is not logged.
    /// </summary>
    private static readonly TimeSpan OrdinaryStart = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan AcceptancePoll = TimeSpan.FromMilliseconds(20);
    private static readonly WorkProblem Waiting = new(ProblemCause.Cluster, "the cluster has not accepted it yet");

    private static readonly WorkPart Paused = new(
        PartKind.Worker, "automatic work", new(ProblemCause.Check, "it is paused, as after a restore: see 'actorcluster status'"));

    private readonly ILogger _log = loggers.CreateLogger(InstanceReporter.LogCategory);
    private volatile bool _isAccepted;
    private volatile Stopwatch? _sinceStart;

    private bool IsOrdinaryStart => _sinceStart?.Elapsed < OrdinaryStart;

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        shutdown.Validate();
        return Task.CompletedTask;
    }

    /// <inheritdoc cref="ServiceContract.StartAsync"/>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await contract.StartAsync(cancellationToken).ConfigureAwait(false);
        _sinceStart = Stopwatch.StartNew();
    }

    /// <exception cref="InvalidOperationException">Another service owns one of this service's names.</exception>
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        using var ownSpace = SpaceScope.Replace(SpaceScope.Current);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ClaimTimeout);
        foreach (var part in work.OrderBy(each => each.ClaimOrder))
        {
            var refusals = await FindRefusalsAsync(part, timeout.Token).ConfigureAwait(false);
            if (string.Join(Environment.NewLine, refusals) is { Length: > 0 } message)
            {
                throw new InvalidOperationException(message);
            }
        }

        cancellationToken.ThrowIfCancellationRequested();
        claims.NoteStarted();
        _log.LogInformation("This is instance {Instance} of service {Service}", identity.Instance, identity.Name);
        ForgottenHandlers.Warn(Assembly.GetEntryAssembly(), consumers, _log);
        reporter.Start();
    }

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        var wasReady = reporter.Stage == InstanceStage.Running;
        reporter.BeginStop();
        await Task.Delay(wasReady ? identity.Options.UnreadyDelay : TimeSpan.Zero, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        shutdown.BeginGrace(identity.Options.RequestGrace, cancellationToken);
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await shutdown.StopAsync(cancellationToken).ConfigureAwait(false);
        await reporter.StopAsync().ConfigureAwait(false);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Once accepted, an instance is only degraded: if all instances lose their database, they must still get commands.</summary>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        while (reporter.Stage == InstanceStage.Starting && IsOrdinaryStart)
        {
            await Task.Delay(AcceptancePoll, cancellationToken).ConfigureAwait(false);
        }

        var failure = context.Registration.FailureStatus;
        if (reporter.Stage != InstanceStage.Running)
        {
            return new(failure, reporter.Stage == InstanceStage.Starting ? "the instance is starting" : "the instance is stopping");
        }

        if (contract.Stranger is { } stranger)
        {
            return new(failure, stranger);
        }

        var isProven = _isAccepted && !contract.IsRefused;
        if (!isProven && await FindUnacceptedAsync(cancellationToken).ConfigureAwait(false) is [_, ..] unaccepted)
        {
            return WorkPart.HealthOf(unaccepted.Select(part => part with { Problem = part.Problem ?? Waiting }), failure);
        }

        _isAccepted = true;
        return WorkPart.HealthOf(reporter.IsPaused ? [Paused, .. reporter.Parts] : reporter.Parts, HealthStatus.Degraded);
    }

    private async Task<List<WorkPart>> FindUnacceptedAsync(CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            List<WorkPart> parts = [.. work.SelectMany(each => each.Unaccepted)];
            var isDecided = parts.Count == 0 || parts.Exists(part => part.Problem is not null);
            var mayWait = IsOrdinaryStart || Stopwatch.GetElapsedTime(began) <= AcceptanceWait;
            if (isDecided || !mayWait)
            {
                return parts;
            }

            await Task.Delay(AcceptancePoll, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<IEnumerable<string>> FindRefusalsAsync(IHostedWork part, CancellationToken cancellation)
    {
        try
        {
            return await part.FindRefusalsAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception unknown) when (unknown is ActorClusterException or OperationCanceledException)
        {
            _log.LogDebug(unknown, "Service {Service} starts before the cluster has confirmed its names", identity.Name);
            return [];
        }
    }
}
