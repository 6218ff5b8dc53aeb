using System.Globalization;
using System.Text;
using ActorCluster.Access;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Schedules;
using ActorCluster.Core.Workflows;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Starting;
using ActorCluster.Workflows;
using Google.Protobuf;

namespace ActorCluster.Schedules;

/// <summary>All that differs between the things that a schedule can do.</summary>
internal sealed class ScheduleActions(IReplica replica, SagaService sagas, WorkflowService workflows, TimeProvider time)
{
    /// <summary>The name for which the action needs write permission.</summary>
    public static string PermissionOf(ScheduleAction action) => action.Kind switch
    {
        ActionKind.Event => $"+topics/{action.Name}",
        ActionKind.Saga => $"+sagas/{action.Name}",
        _ => $"+workflows/{action.Name}",
    };

    /// <summary>Finds now what would fail at each occurrence; null if nothing is known to be wrong.</summary>
    public Answer? Refusal(string schedule, ScheduleAction action)
    {
        if (action.Kind != ActionKind.Saga)
        {
            var rejection = action.Kind == ActionKind.Event ? null
                : WorkflowNames.CheckName("workflow's name", action.Name) ?? WorkflowNames.CheckVersion(action.WorkflowVersion)
                    ?? workflows.CheckPayload("input", action.Input);
            return rejection is null ? null : Failures.Invalid($"schedule '{schedule}': {rejection.Message}");
        }

        var (definition, refusal) = sagas.Registry.ForNew(action.Name);
        var input = Encoding.UTF8.GetBytes(action.Input.Length == 0 ? "{}" : action.Input);
        return definition is not null && SagaStarter.Prepare(schedule, definition, input, null).Problem is { } problem
            ? Failures.Invalid(problem)
            : refusal;
    }

    /// <summary>Performs the action in one command with the change of its schedule.</summary>
    /// <param name="change">The change.</param>
    /// <param name="action">The action.</param>
    /// <param name="run">The run's ID and time.</param>
    /// <param name="user">The user who counts as a saga's starter; empty for none.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<Answer> FireAsync(
        ScheduleOperation change, ScheduleAction action, RunRecord run, string user, CancellationToken cancellation)
    {
        var changed = ScheduleKinds.ToWire(change);
        if (action.Kind != ActionKind.Saga)
        {
            var effect = action.Kind == ActionKind.Event ? EventOf(change.Name, action, run) : StartOf(action, run);
            return await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), changed, effect), cancellation);
        }

        Caller.RequestUser.Value = user.Length == 0 ? null : user;
        var start = new Sagas.Wire.StartSaga
        {
            Id = run.Detail,
            Definition = action.Name,
            Input = ByteString.CopyFromUtf8(action.Input),
            MustBeNew = true,
        };
        return await sagas.ExecuteAsync([changed, new Operation { StartSaga = start }], cancellation);
    }

    /// <summary>A stuck saga has not ended.</summary>
    public async Task<bool> IsRunningAsync(ActionKind kind, string id, CancellationToken cancellation) => kind switch
    {
        ActionKind.Saga => await sagas.FindAsync(id, Consistency.Local, cancellation) is SagaState { IsFinal: false },
        ActionKind.Workflow => (await workflows.AskAsync<WorkflowFound>(new WorkflowQuery(id, false), Consistency.Local, cancellation))
            .Workflow?.Status.IsEnded() == false,
        _ => false,
    };

    private static Operation StartOf(ScheduleAction action, RunRecord run) => WorkflowCommands.ToWire(
        new StartWorkflow(run.Detail, action.Name, action.Input.Length == 0 ? null : action.Input)
        {
            Version = action.WorkflowVersion.Length == 0 ? null : action.WorkflowVersion,
            Replaces = WorkflowStatuses.None,
        });

    private static Operation EventOf(string schedule, ScheduleAction action, RunRecord run)
    {
        var scheduledAt = DateTimeOffset.FromUnixTimeMilliseconds(run.ScheduledUnixMs).UtcDateTime;
        var published = new Events.Wire.NewEvent
        {
            Type = action.EventType,
            Key = action.EventKey,
            Data = ByteString.CopyFromUtf8(action.Input.Length == 0 ? "{}" : action.Input),
            Headers = { ["schedule"] = schedule, ["scheduled-at"] = scheduledAt.ToString("O", CultureInfo.InvariantCulture) },
        };
        return new() { Publish = new() { Topic = action.Name, Events = { published } } };
    }
}
