using System.Text.Json;
using ActorCluster.Client.Topics.Declarations;

namespace ActorCluster.Client.Consumers;

/// <summary>The methods of a handler of declared events.</summary>
internal sealed class DeclaredMethods : IHandlerMethods
{
    private readonly EventReader _reader;
    private readonly Dictionary<Type, HandlerMethod> _byTarget;

    public DeclaredMethods(Type handler, string? topic, bool skipsOtherTypes)
    {
        var methods = HandlerMethod.AllOf(handler);
        _byTarget = methods.ToDictionary(method => method.DataType);
        _reader = new(handler, [.. _byTarget.Keys], topic) { SkipsOtherTypes = skipsOtherTypes };
        var marked = methods.Where(method => method.MarkedTypes.Count > 0).Select(method =>
            $"{handler.Name} takes declared events, so [HandlesEventType] has no effect: put [EventType] on {method.DataType.Name}");
        Mistakes = [.. _reader.Mistakes, .. marked];
        Classes = [.. _reader.Classes.Select(each => each.Type)];
        HandledTypes = [.. _reader.Classes.SelectMany(each => each.StoredTypes)];
    }

    public DeclaredTopic? Topic => _reader.Topic;

    public IReadOnlyList<string> Mistakes { get; }

    public IReadOnlyList<Type> Classes { get; }

    public IReadOnlyCollection<string> HandledTypes { get; }

    /// <summary>The types of the declared classes for which the handler has no method.</summary>
    public IEnumerable<string> IgnoredTypes => (Topic?.Classes ?? []).SelectMany(each => each.StoredTypes).Except(HandledTypes);

    public static List<DeclaredTopic> TopicsOf(Type handler) =>
        EventReader.TopicsOf(HandlerMethod.AllOf(handler).Select(method => method.DataType));

    /// <summary>Whether the event is of a declared class for which the handler has no method.</summary>
    public bool PassesOver(Event received) =>
        !received.IsTombstone && Topic?.ClassOf(received.Type) is not null && _reader.TargetOf(received) is null;

    public HandlerMethod? Choose(Event received)
    {
        try
        {
            return _reader.TargetOf(received) is { } target ? _byTarget[target] with { Reader = Topic!.ClassOf(received.Type) } : null;
        }
        catch (JsonException unknown)
        {
            throw new UnprocessableEventException(unknown.Message, unknown);
        }
    }
}
