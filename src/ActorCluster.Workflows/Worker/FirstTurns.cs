using System.Collections.Concurrent;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// Runs a workflow's first turn before the commit that starts it is sent, so that both take one log entry. Its actions begin only when that
/// entry is stored. The turn is modeled on the last first turn of that workflow on this stream, so the worker has the workflow and the
/// permission. The cluster drops it if the version or the time differs, and giving up is always safe. Thread-safe.
/// </summary>
/// <param name="early">Runs the turn.</param>
/// <param name="time">Advances as the cluster's clock does.</param>
internal sealed class FirstTurns(EarlyTurns early, TimeProvider time)
{
    private const int MaxWorkflows = 10_000;

    /// <summary>By the workflow's name. Null for one whose first turn cannot share an entry, such as one that decides.</summary>
    private readonly ConcurrentDictionary<string, Model?> _models = [];

    private volatile Reading? _clock;

    /// <summary>Call it with each turn that a node has sent, before any interceptor has changed it.</summary>
    public void Note(P.OrchestratorRequest turn)
    {
        if (turn.NewEvents is [{ OrchestratorStarted: not null } first, ..])
        {
            _clock = new(first.Timestamp.ToDateTimeOffset(), time.GetTimestamp());
        }

        if (turn.NewEvents is [_, { ExecutionStarted: { ParentInstance: null } start }, ..] && _models.Count < MaxWorkflows)
        {
            var model = new Model(start.Version, (int?)turn.Properties.GetValueOrDefault(WorkerProtocol.Defaults)?.NumberValue ?? 0);
            _models.AddOrUpdate(start.Name, model, (_, known) => known is null ? null : model);
        }
    }

    /// <summary>The result lacks its stream. It is null if the workflow must get an ordinary turn.</summary>
    public async Task<FirstTurn?> RunAsync(WorkflowStart start)
    {
        if (_models.GetValueOrDefault(start.Name) is not { } model || _clock is not { } clock
            || (start.Version != "" && start.Version != model.Version) || start.Input.Length > EarlyResults.MaxResponseBytes)
        {
            return null;
        }

        // The code must see what later replays will: whole milliseconds.
        var unixMs = (clock.OfCluster + time.GetElapsedTime(clock.Timestamp)).ToUnixTimeMilliseconds();
        var token = EarlyTurns.FollowerOf($"start-{Guid.NewGuid():N}");
        var responses = await early.RunAsync(token, RequestOf(start, model, unixMs)).ConfigureAwait(false);
        if (responses is null)
        {
            return null;
        }

        if (!responses.IsPlain || responses.Turn.Actions.Any(NeedsExecutionId))
        {
            _models[start.Name] = null;
            return null;
        }

        return EarlyResults.IsSmall(responses.Turn)
            ? new() { UnixMs = unixMs, Version = model.Version ?? "", Defaults = model.Defaults, Response = responses.Turn.ToByteString() }
            : null;
    }

    /// <summary>The cluster picks the execution's ID, and the SDK puts it into a message to an entity.</summary>
    private static bool NeedsExecutionId(P.OrchestratorAction action) =>
        action is { ScheduleTask: null, CreateSubOrchestration: null, CreateTimer: null, CompleteOrchestration: null };

    private static P.OrchestratorRequest RequestOf(WorkflowStart start, Model model, long unixMs)
    {
        var now = Timestamp.FromDateTimeOffset(DateTimeOffset.FromUnixTimeMilliseconds(unixMs));
        var started = new P.ExecutionStartedEvent
        {
            Name = start.Name,
            Version = model.Version,
            Input = start.Input.IsEmpty || start.Input.Span.SequenceEqual("null"u8) ? null : start.Input.ToStringUtf8(),
            OrchestrationInstance = new() { InstanceId = start.Id, ExecutionId = "" },
            ParentTraceContext = start.Traceparent == ""
                ? null
                : new() { TraceParent = start.Traceparent, TraceState = start.Tracestate == "" ? null : start.Tracestate },
            Tags = { start.Tags },
        };
        return new()
        {
            InstanceId = start.Id,
            ExecutionId = "",
            NewEvents =
            {
                new P.HistoryEvent { EventId = -1, Timestamp = now, OrchestratorStarted = new() },
                new P.HistoryEvent { EventId = -1, Timestamp = now, ExecutionStarted = started },
            },
            EntityParameters = new() { EntityMessageReorderWindow = new() },
            Properties = { [WorkerProtocol.Defaults] = Value.ForNumber(model.Defaults) },
        };
    }

    private sealed record Model(string? Version, int Defaults);

    /// <summary>The cluster's time, which was no later than this timestamp of the worker. So its own clock does not matter.</summary>
    private sealed record Reading(DateTimeOffset OfCluster, long Timestamp);
}
