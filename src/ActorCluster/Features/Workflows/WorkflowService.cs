using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using ActorCluster.Audit;
using ActorCluster.Core;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Machine;
using ActorCluster.Settings;
using Answer = ActorCluster.Machine.Wire.Answer;

namespace ActorCluster.Workflows;

/// <summary>A node's access to workflows, for every protocol. Thread-safe.</summary>
/// <param name="replica">The replicated state.</param>
/// <param name="settings">The limits and timeouts of workflows.</param>
/// <param name="maxCommandBytes">The size of the largest command that the log accepts.</param>
/// <param name="time">The time of day. A test clock's skips do not stop for its timers.</param>
/// <param name="breakers">The node's circuit breakers.</param>
internal sealed class WorkflowService(
    IReplica replica, WorkflowSettings settings, int maxCommandBytes, TimeProvider time, ICallGuard breakers)
{
    public WorkflowSettings Settings => settings;

    public string Node => replica.Name.Name;

    public int MaxCommandBytes => maxCommandBytes;

    public TimeProvider Time => time;

    public ActivityBreakers Breakers { get; } = new(breakers, time);

    /// <summary>Raised by <see cref="WakeWaiters"/>.</summary>
    public Signals Changes { get; } = new();

    /// <summary>The workers whose streams are open at this node.</summary>
    public ConcurrentDictionary<long, WorkerSession> Sessions { get; } = new();

    /// <summary>Whether the space is paused, so that workers get no work.</summary>
    public Func<bool> IsPaused { get; init; } = () => false;

    /// <summary>Null for the default space.</summary>
    public string? Space { get; init; }

    /// <summary>Whether the node's breaker with a name, if it has one, lets calls through.</summary>
    public Func<string, bool> IsBreakerClosed { get; init; } = _ => true;

    /// <summary>At most a few seconds old; null before the node has a state.</summary>
    public WorkflowCounts? Counts { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>A call with a worker's token shows that its instance lives, also if the instance's reports are delayed.</summary>
    public void NoteCall(WorkToken token) => Sessions.GetValueOrDefault(token.Worker)?.Silence?.Break();

    /// <exception cref="CommandFailedException">The operation was refused, or its outcome is unknown.</exception>
    public async Task<WorkflowOutcome> ExecuteAsync(WorkflowOperation operation, CancellationToken cancellation) =>
        CheckPayload(operation) is { } rejection
            ? throw new CommandFailedException(Failures.Of(rejection))
            : (WorkflowOutcome)(await SubmitAsync([operation], cancellation)).EnsureSuccess().Results[0].Local!;

    /// <summary>Sends operations as one command. A failure is in the answer.</summary>
    public Task<Answer> SubmitAsync(IEnumerable<WorkflowOperation> operations, CancellationToken cancellation = default) =>
        SubmitAsync(operations.Select(each => (WorkflowCoding.KindOf(each), WorkflowCoding.Encode(each))), cancellation);

    public Task<Answer> SubmitAsync(int kind, ReadOnlyMemory<byte> operation, CancellationToken cancellation) =>
        replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), kind, new ReadOnlySequence<byte>(operation)), cancellation);

    public Task<Answer> SubmitAsync(IEnumerable<(int Kind, ReadOnlyMemory<byte> Bytes)> encoded, CancellationToken cancellation) =>
        replica.ExecuteAsync(CommandBytes.Join(time.GetUtcNow().ToUnixTimeMilliseconds(), encoded), cancellation);

    /// <exception cref="CommandFailedException">The query was rejected.</exception>
    /// <exception cref="ReadUnavailableException">This node cannot answer at that level now.</exception>
    public async Task<T> AskAsync<T>(Query query, ReadDemand level, CancellationToken cancellation)
        where T : QueryResult
    {
        var answer = await replica.ReadAsync(query, level, cancellation);
        return answer.Rejection is { } rejection ? throw new CommandFailedException(Failures.Of(rejection)) : (T)answer.Result!;
    }

    /// <summary>Starts an instance again with its latest input and tags, in the current version. Returns its ID.</summary>
    /// <param name="id">The instance, which must have ended unless it gets a new ID.</param>
    /// <param name="withNewId">Whether the old instance stays.</param>
    /// <param name="hub">The task hub for an instance that has none.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="CommandFailedException">The restart was refused, or its outcome is unknown.</exception>
    public async Task<string> RestartAsync(string id, bool withNewId, string hub, CancellationToken cancellation)
    {
        AuditedCall.NameTarget(id);
        var found = await AskAsync<WorkflowFound>(new WorkflowQuery(id, WithPayloads: true), Consistency.Linearizable, cancellation);
        var old = found.Workflow ?? throw new CommandFailedException(Failures.Of(WorkflowNames.NotFound(id)));
        var start = new StartWorkflow(withNewId ? $"{Guid.CreateVersion7():N}" : id, old.Name, old.Input)
        {
            Version = old.Version,
            PrefersCurrentVersion = true,
            Tags = old.Tags,
            Hub = old.Hub != "" ? old.Hub : hub,
        };
        await ExecuteAsync(start, cancellation);
        return start.Id;
    }

    public Rejection? CheckPayload(string what, string? payload) =>
        Encoding.UTF8.GetByteCount(payload ?? "") is var bytes && bytes > Settings.MaxPayloadBytes
            ? new(RejectionReason.Invalid, OversizedPayload(what, bytes).Message)
            : null;

    public WorkflowFailure OversizedPayload(string what, long bytes) =>
        WorkflowFailure.OfLimit($"bytes in the {what}", bytes, "max-payload-bytes", Settings.MaxPayloadBytes);

    /// <summary>Waits until an instance has one of these statuses. Returns null if it does not exist, or is purged meanwhile.</summary>
    public async Task<WorkflowInfo?> WaitAsync(WorkflowQuery query, WorkflowStatuses statuses, CancellationToken cancellation)
    {
        for (var level = Consistency.Linearizable; ;)
        {
            using var change = Changes.Next(statuses == WorkflowStatuses.Ended ? EndSignalOf(query.Id) : query.Id);
            var found = (await AskAsync<WorkflowFound>(query, level, cancellation)).Workflow;
            if (found is null || statuses.Has(found.Status))
            {
                return found;
            }

            // A node that is cut off hears of no change. So after a long silence the read needs a leader, and fails without one.
            var began = time.GetTimestamp();
            await change.WaitAsync(Settings.PingInterval, time, cancellation);
            level = time.GetElapsedTime(began) < Settings.PingInterval / 2 ? Consistency.Local : Consistency.Linearizable;
        }
    }

    /// <summary>A caller that waits for an instance's end sleeps through its other changes.</summary>
    public void WakeWaiters(WorkflowChanged changed)
    {
        Changes.Raise(changed.Id);
        if (changed.Status is not { } status || status.IsEnded())
        {
            Changes.Raise(EndSignalOf(changed.Id));
        }
    }

    /// <summary>No ID has a control character.</summary>
    private static string EndSignalOf(string id) => id + '\n';

    private Rejection? CheckPayload(WorkflowOperation operation) => operation switch
    {
        StartWorkflow start => CheckPayload("input", start.Input) ?? FlowClass.CheckTags(start.Tags),
        StartOrSignal both => CheckPayload(both.Start) ?? CheckPayload("event", both.EventData),
        RaiseWorkflowEvent raise => CheckPayload("event", raise.Input),
        SignalEntity signal => CheckPayload("input", signal.Input),
        TerminateWorkflow terminate => CheckPayload("output", terminate.Output),
        SuspendWorkflow suspend => CheckPayload("reason", suspend.Reason),
        ResumeWorkflow resume => CheckPayload("reason", resume.Reason),
        RewindWorkflow rewind => CheckPayload("reason", rewind.Reason),
        CancelWorkflow cancel => CheckPayload("reason", cancel.Reason),
        ResolveWork resolution => CheckPayload("result or reason", resolution.Text),
        _ => null,
    };
}
