using System.Text.Json;
using ActorCluster.Client.Topics.Streams;

namespace ActorCluster.Client.Topics.Declarations;

/// <summary>
/// Reads a declared topic for a handler, an aggregate, a projection or a subscription. The stored type name picks the class, and the class
/// picks the most specific <em>target</em>: the type that one of the owner's methods takes.
/// </summary>
internal sealed class EventReader
{
    private readonly Dictionary<Type, Type> _targetByClass = [];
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
            AddTargets(owner, only, [.. targets.Where(each => each != typeof(Tombstone) && (DeclaredTopic.Of(each) ?? only) == only)]);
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
    public IEnumerable<EventClass> Classes => _targetByClass.Keys.Select(EventClass.Unchecked);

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
            return _targetByClass.GetValueOrDefault(known.Type);
        }

        return SkipsOtherTypes ? null : throw Topic.Unknown(stored);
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

    private void AddTargets(Type owner, DeclaredTopic topic, List<Type> targets)
    {
        foreach (var unused in targets.Where(target => !topic.StoredTypesOf(target).Any()))
        {
            _mistakes.Add($"{owner.Name} can never get a {unused.Name}, because {topic.WhyNoEventIs(unused)}");
        }

        foreach (var type in topic.Classes.Select(each => each.Type))
        {
            switch (targets.ClosestTo(type))
            {
                case [var only]:
                    _targetByClass[type] = only;
                    break;
                case [var one, var other, ..]:
                    _mistakes.Add($"{owner.Name} takes a {type.Name} both as {one.Name} and as {other.Name}: add a method for {type.Name}");
                    break;
            }
        }
    }
}
