using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client;

/// <summary>What each occurrence of a schedule starts or publishes. Objects are stored as they are when the target is made.</summary>
public sealed class ScheduleTarget
{
    private readonly Func<ValueSerializer, Bytes>? _input;

    private ScheduleTarget(ScheduleTargetKind kind, string name, object? input)
    {
        ArgumentNullException.ThrowIfNull(name);
        (Kind, Name) = (kind, name);
        _input = input switch
        {
            null => null,
            string when kind == ScheduleTargetKind.Saga => values => values.WriteInput(input),
            _ => new CapturedValue(input).WriteWith,
        };
    }

    /// <summary>Whether it is a workflow, a saga or an event.</summary>
    public ScheduleTargetKind Kind { get; }

    /// <summary>The workflow's name, the saga's definition or the topic.</summary>
    public string Name { get; }

    /// <summary>The input or the event's data, as JSON; empty for none.</summary>
    public Bytes Input => _input is null ? default : InputBy(ValueSerializer.Default);

    /// <summary>The workflow's version; null for none.</summary>
    public string? Version { get; private init; }

    /// <summary>The event's type; null for none.</summary>
    public string? EventType { get; private init; }

    /// <summary>The event's key; null for none.</summary>
    public string? EventKey { get; private init; }

    /// <summary>The input of a workflow that is named by its class; without a value otherwise.</summary>
    internal DeclaredValue Declared { get; set; }

    /// <summary>Starts a workflow. The instance's ID is the schedule's name, a colon and the occurrence's time.</summary>
    public static ScheduleTarget Workflow(string name, object? input = null, string? version = null) =>
        new(ScheduleTargetKind.Workflow, name, input) { Version = version };

    /// <summary>Starts a saga by its definition's name. Its ID is the schedule's name, a colon and the occurrence's time.</summary>
    public static ScheduleTarget Saga(string definition, object? input = null) => new(ScheduleTargetKind.Saga, definition, input);

    /// <summary>Publishes an event with the headers <c>schedule</c> and <c>scheduled-at</c>.</summary>
    public static ScheduleTarget Event(string topic, string? type = null, object? data = null, string? key = null) =>
        new(ScheduleTargetKind.Event, topic, data) { EventType = type, EventKey = key };

    internal static ScheduleTarget Of(ScheduleBody body) =>
        body.Workflow is { } flow ? Workflow(flow.Name, RawOf(flow.Input), flow.Version)
        : body.Saga is { } saga ? Saga(saga.Definition, RawOf(saga.Input))
        : Event(body.Publish!.Topic, body.Publish.Type, RawOf(body.Publish.Data), body.Publish.Key);

    /// <summary>A schedule's body with this target.</summary>
    internal ScheduleBody AddTo(ScheduleBody body, ValueSerializer values)
    {
        JsonElement? input = _input is null ? null : Json.Parse(Kind == ScheduleTargetKind.Event ? "data" : "input", InputBy(values));
        return Kind switch
        {
            ScheduleTargetKind.Workflow => body with { Workflow = new(Name, input, Version) },
            ScheduleTargetKind.Saga => body with { Saga = new(Name, input) },
            _ => body with { Publish = new(Name, EventType, EventKey, input) },
        };
    }

    private Bytes InputBy(ValueSerializer values) => _input!(Kind == ScheduleTargetKind.Workflow ? values.ForWorkflows : values);

    private static object? RawOf(JsonElement? json) => json is { } value ? (object)Json.Raw(value) : null;
}

/// <summary>What a schedule starts or publishes.</summary>
public enum ScheduleTargetKind
{
    /// <summary>An instance of a workflow.</summary>
    Workflow,

    /// <summary>A saga.</summary>
    Saga,

    /// <summary>An event.</summary>
    Event,
}
