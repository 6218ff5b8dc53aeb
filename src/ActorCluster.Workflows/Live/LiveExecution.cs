using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using ActorCluster.Workflows.Items;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Grpc;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Live;

/// <summary>
/// The code of a long instance, which stays in the worker's memory between its turns. No result depends on it: it goes on only if the
/// node's history is exactly what it has read and answered, and any turn can be replayed instead.
/// <code>
/// KeptHistory         finds that it fits, and sends the turn on without its history
/// TicketInterceptor   gives the SDK's worker a StandIn, so that filters, versions and traces work as in any turn
/// WorkflowRuns        runs the new events here, in an extended session of the SDK's runner
/// TicketInterceptor   puts the session's actions into the stand-in's response
/// WorkerInterceptor   runs the checks and decisions, releases the execution, and sends the response
/// </code>
/// Each turn holds the execution from its arrival until its response is sent. One that ends in any other way never releases it.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "See the session's field")]
internal sealed class LiveExecution
{
    /// <summary>Only the SDK's worker can send a response in chunks.</summary>
    private const int MaxResponseBytes = 3 << 20;

    /// <summary>The session must not expire by itself.</summary>
    private static readonly TimeSpan SessionTimeout = TimeSpan.FromDays(365);

    /// <summary>It has no timer and no handle, so an execution that is dropped needs no disposal.</summary>
    private readonly ExtendedSessionsCache _session = new();

    private readonly Lock _lock = new();
    private AnsweredTurn? _last;
    private bool _isHeld = true;
    private volatile int _thread;

    public LiveExecution(string token, P.OrchestratorRequest whole) => Turn = new(token, whole) { Live = this };

    /// <summary>The present turn. Its request has the whole history.</summary>
    public RunningTurn Turn { get; }

    /// <summary>The present turn as the application's interceptors have passed it on.</summary>
    public P.OrchestratorRequest? Decoded { get; set; }

    /// <summary>The code's response in the present turn; null if the SDK's worker must run that turn instead.</summary>
    public P.OrchestratorResponse? Response { get; private set; }

    /// <summary>The SDK's span of the instance, if any.</summary>
    public Activity? Span { get; private set; }

    /// <summary>Whether the code has done something that a session cannot continue after. All later turns are replayed.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Whether the present turn goes back to the cluster, so that it is replayed.</summary>
    public bool IsDeclined { get; private set; }

    public bool RunsOnThisThread => _thread == Environment.CurrentManagedThreadId;

    /// <summary>Begins the next turn, unless the history differs from what the code has read and answered.</summary>
    /// <param name="token">The turn's completion token.</param>
    /// <param name="turn">Has only the past events that were added since the last turn. The execution keeps them.</param>
    public bool TryResume(string token, P.OrchestratorRequest turn)
    {
        lock (_lock)
        {
            if (_isHeld || HasEnded || _last?.IsRecordedAs(turn.PastEvents) != true)
            {
                return false;
            }

            _isHeld = true;
            Response = null;
            Turn.Advance(token, turn);
            return true;
        }
    }

    /// <summary>Takes the execution for a response that the SDK sends again. False if the next turn has shown it recorded.</summary>
    public bool TryHold(string token)
    {
        lock (_lock)
        {
            _isHeld |= Turn.Token == token;
            return Turn.Token == token;
        }
    }

    /// <summary>Call it before the response is sent, because the next turn can arrive before the acknowledgement.</summary>
    public void Release()
    {
        lock (_lock)
        {
            _isHeld = false;
        }
    }

    /// <summary>The present turn is the execution's last.</summary>
    public void End()
    {
        lock (_lock)
        {
            HasEnded = true;
        }
    }

    /// <summary>Runs the present turn on this thread. The first one replays the history.</summary>
    /// <param name="code">Is called only in the first turn.</param>
    /// <param name="services">Has the factory of the SDK's contexts.</param>
    public void Run(ITaskOrchestrator code, IServiceProvider services)
    {
        var request = RequestOfSession().ToByteString().ToBase64();
        Span = Activity.Current;
        _thread = Environment.CurrentManagedThreadId;
        ByteString encoded;
        try
        {
            encoded = ByteString.FromBase64(GrpcOrchestrationRunner.LoadAndRun(request, code, _session, services));
        }
        catch
        {
            End();
            IsDeclined = true;
            throw;
        }
        finally
        {
            _thread = 0;
        }

        var response = P.OrchestratorResponse.Parser.ParseFrom(encoded);
        IsDeclined |= response.RequiresHistory || encoded.Length > MaxResponseBytes;
        Response = IsDeclined ? null : response;
        _last = new(Turn.Request.NewEvents, response.Actions);
    }

    /// <summary>Returns null after the first call in a turn.</summary>
    public P.OrchestratorResponse? TakeResponse()
    {
        var response = Response;
        Response = null;
        return response;
    }

    private P.OrchestratorRequest RequestOfSession()
    {
        var decoded = Decoded!;
        var isFirst = _last is null;
        Decoded = null;
        return new()
        {
            InstanceId = decoded.InstanceId,
            ExecutionId = decoded.ExecutionId,
            EntityParameters = decoded.EntityParameters,
            PastEvents = { isFirst ? decoded.PastEvents : [] },
            NewEvents = { decoded.NewEvents },
            Properties =
            {
                ["IsExtendedSession"] = Value.ForBool(true),
                ["IncludeState"] = Value.ForBool(isFirst),
                ["ExtendedSessionIdleTimeoutInSeconds"] = Value.ForNumber(SessionTimeout.TotalSeconds),
            },
        };
    }
}
