using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Client.Topics.Streams;

namespace ActorCluster.Client.Topics.Declarations;

/// <summary>
/// Reads a declared topic for a handler, an aggregate, a projection or a subscription. The stored type name picks the class, and the class
/// picks the most specific <em>target</em>: the type that one of the owner's methods takes.
/// </summary>
internal sealed class EventReader
{
    private readonly ConcurrentDictionary<Type, Type?> _targetByClass = new();
    private readonly List<Type> _targets = [];
    private readonly List<string> _mistakes = [];
    private readonly bool _takesTombstones;

    /// <param name="owner">The application's class, for messages.</param>
    /// <param name="targets">The types that its methods take.</param>
    /// <param name="topic">Chooses among the topics of the targets, if they have several.</param>
    public EventReader(Type owner, IReadOnlyList<Type> targets, string? topic = null)
    {
        _takesTombstones = targets.Contains(typeof(Tombstone));
        var topics = TopicsOf(targets);
        var chosen = topics.Count == 1 ? topics : topics.FindAll(each => each.Name == topic);
        if (chosen is [var only])
        {
            Topic = only;
            _mistakes.AddRange(only.Mistakes);
            _targets.AddRange(targets.Where(each => each != typeof(Tombstone) && (DeclaredTopic.Of(each) ?? only) == only));
            CheckTargets(owner, only);
        }
        else if (topics.Count == 0)
        {
            _mistakes.Add($"{owner.Name} takes no declared event: let its events implement an interface that has [Topic(\"name\")]");
        }
        else
        {
            var roots = string.Join(" and ", topics.Select(each => each.Root.Name));
            _mistakes.Add($"{owner.Name} takes events of {roots}, but reads one topic: put one [Topic] on an interface of all its events");
        }
    }

    /// <summary>Null only if there are <see cref="Mistakes"/>.</summary>
    public DeclaredTopic? Topic { get; }

    /// <summary>Those of the topic and of the owner, each with its fix.</summary>
    public IReadOnlyList<string> Mistakes => _mistakes;

    /// <summary>Whether unknown names, and tombstones without a target, are passed over.</summary>
    public bool SkipsOtherTypes { get; init; }

    /// <summary>The classes that have a target.</summary>
    public IEnumerable<EventClass> Classes => (Topic?.Classes ?? []).Where(each => TargetFor(each.Type) is not null);

    public static List<DeclaredTopic> TopicsOf(IEnumerable<Type> targets) =>
        [.. targets.Select(DeclaredTopic.Of).OfType<DeclaredTopic>().Distinct()];

    /// <summary>Chooses an event's target without reading its data.</summary>
    /// <returns>Null if the event is passed over.</returns>
    /// <exception cref="JsonException">The event's name is unknown.</exception>
    public Type? TargetOf(Event stored)
    {
        Mistakes.ThrowIfAny();
        if (stored.IsTombstone && _takesTombstones)
        {
            return typeof(Tombstone);
        }

        if (Topic!.ClassOf(stored.Type) is { } known)
        {
            return TargetFor(known.Type);
        }

        return SkipsOtherTypes || Topic.RemovedTypes.ContainsKey(stored.Type) ? null : throw Topic.Unknown(stored);
    }

    /// <returns>Null if the event is passed over.</returns>
    /// <exception cref="JsonException">The event's name is unknown, or its data does not fit its class.</exception>
    public (object Data, Type Target)? Read(Event stored)
    {
        if (TargetOf(stored) is not { } target)
        {
            return null;
        }

        var data = target == typeof(Tombstone) ? new Tombstone(stored.Key) : Topic!.ClassOf(stored.Type)!.Read(stored);
        return (data, target);
    }

    /// <summary>Hot reload can add a class at any time.</summary>
    private Type? TargetFor(Type eventClass) =>
        _targetByClass.GetOrAdd(eventClass, static (type, targets) => targets.ClosestTo(type).FirstOrDefault(), _targets);

    private void CheckTargets(Type owner, DeclaredTopic topic)
    {
        foreach (var unused in _targets.Where(target => !topic.StoredTypesOf(target).Any()))
        {
            _mistakes.Add($"{owner.Name} can never get a {unused.Name}, because {topic.WhyNoEventIs(unused)}");
        }

        foreach (var type in topic.Classes.Select(each => each.Type))
        {
            if (_targets.ClosestTo(type) is [var one, var other, ..])
            {
                _mistakes.Add($"{owner.Name} takes a {type.Name} both as {one.Name} and as {other.Name}: add a method for {type.Name}");
            }
        }
    }
}
