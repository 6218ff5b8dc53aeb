using System.Diagnostics;
using ActorCluster.Client.Values;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rows;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Workflows;

/// <summary>
/// Takes workers' responses into the log. Some SDKs never repeat a response, so this repeats it through an election, also after the
/// caller has gone. The completion token makes that safe.
/// </summary>
internal sealed class WorkResponses(WorkflowService service)
{
    /// <summary>Room in a command for all that is not an event.</summary>
    private const int FramingBytes = 256;

    private static readonly Backoff Pauses = Backoff.OfMilliseconds(50, 1000);

    private int MaxPartBytes => service.MaxCommandBytes - FramingBytes;

    /// <param name="response">A response, or one chunk of it.</param>
    /// <param name="chunk">The chunk's place in the response.</param>
    /// <param name="isLast">Whether the response is complete.</param>
    /// <exception cref="CommandFailedException">The token is stale, or the cluster has taken no command for the turn timeout.</exception>
    public async Task RecordAsync(CompleteWork response, int chunk = 0, bool isLast = true)
    {
        service.NoteCall(response.Token);
        await service.Breakers.CountAsync(response);
        try
        {
            await SubmitPartsAsync(response, chunk, isLast);
        }
        catch (CommandFailedException full) when (full.Code == Code.NoSpace)
        {
            // The worker will not respond again. The item is retried, and then parked with this cause.
            var reason = full.Message[..Math.Min(full.Message.Length, WorkflowNames.MaxLength)];
            await SubmitAsync(new AbandonWork(response.Token, response.Kind, reason));
            throw;
        }
    }

    public Task SubmitAsync(LeaseOperation operation) => SubmitAsync(WorkflowCoding.KindOf(operation), WorkflowCoding.Encode(operation));

    private async Task SubmitPartsAsync(CompleteWork response, int chunk, bool isLast)
    {
        var refusal = RefusalOf(response);
        var isAccepted = refusal is null && CheckPayloads(response.NextTurn?.Response ?? []) is null
            && CheckPayloads(response.TurnAfterCommit ?? []) is null;
        if (isAccepted && isLast && WorkflowCoding.Encode(response) is var whole && whole.Length <= MaxPartBytes)
        {
            try
            {
                await SubmitAsync(WorkflowCoding.KindOf(response), whole, waitsForRoom: response.NextTurn is null);
                return;
            }
            catch (CommandFailedException full) when (full.Code == Code.NoSpace && response.NextTurn is not null)
            {
                // A full node may still take the result alone.
            }
        }

        // An ordinary turn can be split, wait for room, or fail its instance.
        response = response with { NextTurn = null, TurnAfterCommit = null };
        if (response is { Kind: WorkKind.Turn, Refusal: null })
        {
            response = response with { Events = [.. response.Events.Select(FailIfOversized)] };
            refusal = RefusalOf(response);
        }

        List<List<WorkflowEvent>> parts = [];
        if ((refusal ?? Split(response.Events, parts)) is { } failure)
        {
            await SubmitAsync(response with { Events = [], Refusal = failure });
            return;
        }

        foreach (var (piece, part) in parts.SkipLast(isLast ? 1 : 0).Index())
        {
            await SubmitAsync(new StageWork(response.Token, response.Kind, ((long)chunk << 32) + piece, part));
        }

        if (isLast)
        {
            await SubmitAsync(response with { Events = parts[^1] });
        }
    }

    private async Task SubmitAsync(int kind, ReadOnlyMemory<byte> operation, bool waitsForRoom = true)
    {
        var (began, mayBeApplied) = (Stopwatch.GetTimestamp(), false);
        for (var attempt = 1; ; attempt++)
        {
            var failure = (await service.SubmitAsync(kind, operation, CancellationToken.None)).Failure;
            if (failure is null || (failure.Code == Code.NotFound && mayBeApplied))
            {
                return;
            }

            mayBeApplied |= failure.Code == Code.OutcomeUnknown;
            var isTransient = failure.Code is Code.Unavailable or Code.OutcomeUnknown or Code.TooManyRequests
                || (failure.Code == Code.NoSpace && waitsForRoom);
            var isOverdue = Stopwatch.GetElapsedTime(began).TotalMilliseconds > service.Settings.Limits.TurnTimeoutMs;
            if (!isTransient || isOverdue || service.Changes.IsClosed)
            {
                throw new CommandFailedException(failure);
            }

            await Task.Delay(Pauses.After(attempt), service.Time);
        }
    }

    private WorkflowFailure? RefusalOf(CompleteWork response) => response.Refusal ?? CheckPayloads(response.Events);

    public WorkflowFailure? CheckPayloads(IReadOnlyList<WorkflowEvent> events)
    {
        for (var i = 0; i < events.Count; i++)
        {
            if (CheckPayload(events[i]) is { } failure)
            {
                return failure;
            }
        }

        return null;
    }

    /// <summary>A call with an oversized input is recorded without it and fails, so that the workflow's code can compensate.</summary>
    private WorkflowEvent FailIfOversized(WorkflowEvent action)
    {
        if (action.Kind is not (WorkflowEventKind.ActivityScheduled or WorkflowEventKind.ChildStarted)
            || (CheckPayload(action) ?? CheckFitsCommand(action, EventCoding.Encode(action).Length)) is not { } failure)
        {
            return action;
        }

        // A child that has run can fail by a limit too, and a rewind must tell the two apart.
        var type = action.Kind == WorkflowEventKind.ChildStarted ? WorkflowFailure.OversizedChildType : failure.Type;
        return action with { Data = null, Commit = null, Failure = failure with { Type = type } };
    }

    private WorkflowFailure? CheckFitsCommand(WorkflowEvent item, int bytes)
    {
        if (bytes <= MaxPartBytes)
        {
            return null;
        }

        var message = $"bytes in the {NameOf(item)}: {bytes + FramingBytes}; "
            + $"actorcluster.requests.max-bytes allows {service.MaxCommandBytes}";
        return WorkflowFailure.Permanent(WorkflowFailure.LimitType, message);
    }

    private WorkflowFailure? CheckPayload(WorkflowEvent item)
    {
        var bytes = InfoReader.SizeOf(item.Data, item.Failure?.Message, item.Failure?.StackTrace) + (item.Failure?.Details.Length ?? 0);
        return bytes <= service.Settings.MaxPayloadBytes ? null : service.OversizedPayload(NameOf(item), bytes);
    }

    private static string NameOf(WorkflowEvent item) => item.Failure is not null ? "failure" : item.Kind switch
    {
        WorkflowEventKind.ActivityCompleted or WorkflowEventKind.EntityCompleted => "result",
        WorkflowEventKind.Ended => "output",
        WorkflowEventKind.CustomStatus => "custom status",
        WorkflowEventKind.EntityState => "entity's state",
        _ => item.IsAction ? $"input of action {item.TaskId}" : "input",
    };

    /// <summary>Fills the list with at least one part that fits a command, or returns why an event fits none.</summary>
    private WorkflowFailure? Split(IReadOnlyList<WorkflowEvent> events, List<List<WorkflowEvent>> parts)
    {
        parts.Add([]);
        var room = MaxPartBytes;
        foreach (var item in events)
        {
            var bytes = EventCoding.Encode(item).Length;
            if (CheckFitsCommand(item, bytes) is { } failure)
            {
                return failure;
            }

            if (bytes > room)
            {
                parts.Add([]);
                room = MaxPartBytes;
            }

            parts[^1].Add(item);
            room -= bytes;
        }

        return null;
    }
}
