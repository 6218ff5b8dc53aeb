using ActorCluster.Core.Formats;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using Google.Protobuf;

namespace ActorCluster.Sagas;

/// <summary>
/// Makes the commands that move sagas. Where a definition names a topic, the event that tells of a saga's beginning or end is in the same
/// command as the move: there is never one without the other.
/// </summary>
internal static class SagaCommands
{
    public const string StartedType = "saga.started";

    /// <summary>Starts a saga; the same again changes nothing.</summary>
    public static ReadOnlyMemory<byte> Start(DateTimeOffset at, StartSaga start) => CommandBytes.Of(at, OperationOf(start));

    public static Operation OperationOf(StartSaga start) => start.Baseline.IsEmpty
        ? new Operation { StartSaga = SagasTranslation.ToWire(start) }
        : WireOperations.Of(
            LogKind.StartSagaWithBaseline,
            new Wire.StartWithBaseline { Start = SagasTranslation.ToWire(start), Baseline = ByteString.CopyFrom(start.Baseline.Span) });

    /// <summary>The operations that start a saga that must be new, and tell of it if there is a topic.</summary>
    public static Operation[] StartNew(StartSaga start, string? topic, EventDetail detail = EventDetail.All)
    {
        var begun = new SagaState(
            start.Id, start.Definition, start.DefinitionJson, start.Input, start.Steps, SagaStatus.Running, 0, 1, 0, [], [], 0, 0)
        {
            Trace = start.Trace,
            Flow = start.Plan is null ? null : new SagaFlow(start.Plan),
        };
        var operation = OperationOf(start with { MustBeNew = true });
        return topic is null ? [operation] : [operation, Event(topic, StartedType, begun, detail)];
    }

    /// <summary>Has a compensation repeated, which is named by its last line in the history.</summary>
    public static Operation Overtaken(SagaState saga, SagaHistoryEntry done, string note) => WireOperations.Of(
        LogKind.OvertakenSagaStep,
        new Wire.AdvanceSaga { Id = saga.Id, Step = done.Step, Attempt = done.Attempt, Seen = saga.History.Count, Note = note });

    public static AdvanceSaga ReadOvertaken(Wire.AdvanceSaga wire) =>
        new(wire.Id, wire.Step, wire.Attempt, Compensating: true, new StepOutcome.Overtaken(wire.Note)) { Seen = wire.Seen };

    public static Operation Delete(string id, long endedBeforeUnixMs = 0) =>
        new() { DeleteSaga = new Wire.DeleteSaga { Id = id, EndedBeforeUnixMs = endedBeforeUnixMs } };

    /// <summary>Moves a saga, and tells of its end where that is it.</summary>
    /// <param name="at">The time.</param>
    /// <param name="advance">The move.</param>
    /// <param name="end">The event of the saga's end; null for none.</param>
    /// <param name="detail">How much the event says.</param>
    /// <param name="effects">What else happens with the move.</param>
    public static ReadOnlyMemory<byte> Advance(
        DateTimeOffset at, AdvanceSaga advance, EndEvent? end, EventDetail detail, IReadOnlyList<Operation>? effects = null)
    {
        Operation[] operations = [new Operation { AdvanceSaga = SagasTranslation.ToWire(advance) }, .. effects ?? []];
        return end is null
            ? CommandBytes.Of(at, operations)
            : CommandBytes.Of(at, [.. operations, Event(end.Topic, $"saga.{SagaJson.StatusWord(end.Saga.Status)}", end.Saga, detail)]);
    }

    /// <summary>Publishes one event.</summary>
    public static Operation Publish(string topic, string type, string key, string data, Core.TraceContext? trace) => new()
    {
        Publish = new Events.Wire.Publish
        {
            Topic = topic,
            Traceparent = trace?.Parent ?? "",
            Tracestate = trace?.State ?? "",
            Events = { new Events.Wire.NewEvent { Type = type, Key = key, Data = ByteString.CopyFromUtf8(data) } },
        },
    };

    private static Operation Event(string topic, string type, SagaState saga, EventDetail detail) =>
        Publish(topic, type, saga.Id, JsonText.Of(SagaJson.Summary(saga, detail)), saga.Trace);
}

/// <summary>The topic and the content of the event of a saga's end.</summary>
internal sealed record EndEvent(string Topic, SagaState Saga)
{
    /// <summary>Null if there is no topic, or if the move does not end the saga.</summary>
    public static EndEvent? Of(SagaState saga, AdvanceSaga move, string? topic) =>
        topic is not null && SagaEnd.After(saga, move) is { } ended ? new(topic, ended) : null;
}

/// <summary>How much the event of a saga's end says. Each is tried if the one before does not fit an entry of the log.</summary>
internal enum EventDetail
{
    All,
    WithoutOutputs,

    /// <summary>Without the outputs too.</summary>
    WithoutInput,
}
