using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Telemetry;

namespace ActorCluster.Sagas.Starting;

/// <summary>
/// An application's operations, of which some start sagas. The events that announce new sagas follow all of them, so each result keeps the
/// position of its operation. An announced saga must be new, so the entry itself rules out a second <c>saga.started</c>.
/// </summary>
internal sealed class StartCommand(IEnumerable<Operation> operations)
{
    private readonly Operation[] _operations = [.. operations.Select(WithTrace)];
    private readonly SortedList<int, (StartSaga Start, string? Topic)> _new = [];
    private EventDetail _detail;
    private int _addedEvents;

    /// <summary>The starts whose sagas are not known to exist, with their positions.</summary>
    public IReadOnlyList<(int At, StartSaga Start)> NewStarts => [.. _new.Select(each => (each.Key, each.Value.Start))];

    public void SetNew(int at, StartSaga start, string? topic) =>
        _new[at] = (start, topic is null || IsAnnounced(start.Id, topic) ? null : topic);

    public void SetRepeated(int at, StartSaga start)
    {
        _new.Remove(at);
        _operations[at] = SagaCommands.OperationOf(start);
    }

    /// <summary>Leaves the inputs out of the events; false if that does not make the command smaller.</summary>
    public bool TryShorten()
    {
        var canShorten = _detail == EventDetail.All && _new.Values.Any(each => each.Topic is not null);
        _detail = EventDetail.WithoutInput;
        return canShorten;
    }

    public ReadOnlyMemory<byte> Encode(DateTimeOffset now)
    {
        List<Operation> all = [.. _operations];
        foreach (var (at, (start, topic)) in _new)
        {
            var own = topic is null ? [SagaCommands.OperationOf(start)] : SagaCommands.StartNew(start, topic, _detail);
            all[at] = own[0];
            all.AddRange(own.Skip(1));
        }

        _addedEvents = all.Count - _operations.Length;
        return CommandBytes.Of(now, [.. all]);
    }

    /// <summary>Removes the results of the events that were added.</summary>
    public Answer Trim(Answer answer)
    {
        for (var left = Math.Min(_addedEvents, answer.Results.Count); left > 0; left--)
        {
            answer.Results.RemoveAt(answer.Results.Count - 1);
        }

        return answer;
    }

    private static Operation WithTrace(Operation operation)
    {
        if (operation.Publish is { Traceparent: "" } && Traces.Current is { } trace)
        {
            operation = operation.Clone();
            (operation.Publish.Traceparent, operation.Publish.Tracestate) = (trace.Parent, trace.State);
        }

        return operation;
    }

    /// <summary>With earlier releases, an application had to add the event itself.</summary>
    private bool IsAnnounced(string id, string topic) => _operations.Any(operation =>
        operation.Publish?.Topic == topic && operation.Publish.Events.Any(each => (each.Type, each.Key) == (SagaCommands.StartedType, id)));
}
