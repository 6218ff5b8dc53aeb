using System.Diagnostics;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Worker;

/// <summary>Whether the cluster accepts a worker. The SDK reconnects for ever, and tells no other code why. Thread-safe.</summary>
internal sealed partial class WorkerConnection(IServiceProvider services, ILogger<WorkerConnection> log)
{
    /// <summary>Longer than an election or a change of node.</summary>
    private static readonly TimeSpan OutageShownAfter = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RepeatErrorAfter = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource<WorkProblem?> _firstDecision = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ServiceIdentity _service = ServiceIdentity.Require(services, "workflows");
    private readonly ServiceClaims _claims = services.GetRequiredService<ServiceClaims>();
    private readonly Lock _gate = new();
    private volatile bool _wasAccepted;
    private WorkProblem? _failure;
    private long _failingSince;
    private long _loggedAt;

    /// <summary>For the next stream.</summary>
    public WorkerIdentity Identity =>
        new(_claims.Next(isFirst: !_wasAccepted), _service.Instance, _service.Defaults.Stored, _service.SilenceTimeoutMs)
        {
            KeepCompletedMs = (long)(_service.Options.KeepCompletedWorkflows?.TotalMilliseconds ?? 0),
        };

    /// <summary>The SDK connects while the host still starts. A worker that takes names over waits for the other services.</summary>
    public Task WhenAllowed => _claims.HasTakeovers ? Task.WhenAny(_asked.Task, _claims.WhenStarted) : Task.CompletedTask;

    public bool WasAccepted => _wasAccepted;

    /// <summary>Why the worker gets no work; null if it does.</summary>
    public WorkProblem? Problem
    {
        get
        {
            lock (_gate)
            {
                var isBrief = _failure?.Cause == ProblemCause.Cluster && Stopwatch.GetElapsedTime(_failingSince) < OutageShownAfter;
                return isBrief ? null : _failure;
            }
        }
    }

    /// <returns>The cluster's first refusal; null if it has accepted the worker first.</returns>
    public Task<WorkProblem?> AskForDecisionAsync()
    {
        _asked.TrySetResult();
        return _firstDecision.Task;
    }

    public void NoteAccepted()
    {
        _wasAccepted = true;
        _firstDecision.TrySetResult(null);
        lock (_gate)
        {
            if (_failure is { Cause: not ProblemCause.Cluster })
            {
                LogAccepted(log);
            }

            _failure = null;
        }
    }

    public void NoteFailure(RpcException failure)
    {
        if (failure.StatusCode == StatusCode.Cancelled)
        {
            return;
        }

        // The status of a denial has etcd's fixed text. The missing permission is in the metadata.
        var detail = failure.Trailers.GetValue(GrpcException.DetailHeader);
        var problem = new WorkProblem(CauseOf(failure), detail is null ? failure.Status.Detail : Uri.UnescapeDataString(detail))
        {
            IsTakeover = _wasAccepted && CauseOf(failure) == ProblemCause.Name,
        };
        lock (_gate)
        {
            var isNew = _failure?.Cause != problem.Cause;
            _failingSince = isNew ? Stopwatch.GetTimestamp() : _failingSince;
            _failure = problem;
            if (problem.Cause != ProblemCause.Cluster && (isNew || Stopwatch.GetElapsedTime(_loggedAt) > RepeatErrorAfter))
            {
                _loggedAt = Stopwatch.GetTimestamp();
                LogRefused(log, problem.Text);
                _firstDecision.TrySetResult(problem);
            }
        }
    }

    private static ProblemCause CauseOf(RpcException failure) => failure.StatusCode switch
    {
        _ when failure.Status.Detail is GrpcException.NoUserText or GrpcException.WrongPasswordText => ProblemCause.Permission,
        StatusCode.PermissionDenied or StatusCode.Unauthenticated => ProblemCause.Permission,
        StatusCode.AlreadyExists => ProblemCause.Name,
        StatusCode.InvalidArgument or StatusCode.NotFound or StatusCode.FailedPrecondition => ProblemCause.Setup,
        _ => ProblemCause.Cluster,
    };

    [LoggerMessage(Level = LogLevel.Error, Message = "The cluster refuses the workflow worker, which keeps trying: {Reason}")]
    private static partial void LogRefused(ILogger log, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The cluster accepts the workflow worker again")]
    private static partial void LogAccepted(ILogger log);
}
