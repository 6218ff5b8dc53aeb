using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values.Serialization;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>Collects a build's <see cref="Contract"/> from its registrations. That makes no call to the cluster.</summary>
internal sealed class ContractBuilder
{
    private readonly List<(string Key, Shape Shape)> _roots = [];
    private readonly Dictionary<DeclaredTopic, TopicRoles> _topics = [];
    private readonly ValueSerializer _values;

    private ContractBuilder(ValueSerializer values) => _values = values;

    public List<ServedName> Names { get; } = [];

    /// <summary>They have owners too, but no part in the contract.</summary>
    public List<string> Schedules { get; } = [];

    public IReadOnlyCollection<DeclaredTopic> Topics => _topics.Keys;

    public static void Add(IServiceCollection services, Func<IServiceProvider, ContractBuilder, Task> describe) =>
        services.AddSingleton(new Registration(describe));

    public static void Add(IServiceCollection services, Action<IServiceProvider, ContractBuilder> describe) =>
        Add(services, (host, builder) =>
        {
            describe(host, builder);
            return Task.CompletedTask;
        });

    public static async Task<ContractBuilder> OfAsync(IServiceProvider host, ValueSerializer values)
    {
        var builder = new ContractBuilder(values);
        foreach (var registration in host.GetServices<Registration>())
        {
            await registration.Describe(host, builder).ConfigureAwait(false);
        }

        return builder;
    }

    public void AddTopic(DeclaredTopic? topic, TopicRoles roles)
    {
        if (topic is not null)
        {
            _topics[topic] = _topics.GetValueOrDefault(topic) | roles;
        }
    }

    public void AddRoot(string name, Shape shape) => _roots.Add((name, shape));

    /// <summary>An event has the shape of the class that reads its JSON. With an upcast, that is the old class.</summary>
    public Contract Build()
    {
        var topics =
            from topic in Topics.OrderBy(each => each.Root.FullName, StringComparer.Ordinal)
            from stored in topic.Classes.SelectMany(each => each.StoredClasses)
            group ($"/{stored.Key}", Shapes.Of(stored.Value, _values)) by topic.Name into events
            select (events.Key, new Shape(Shape.Object) { Parts = Shape.Sorted(events), IsOnlyRead = !Publishes(events.Key) });
        var roots = Shape.Sorted(topics.Concat(_roots));
        return new(roots, [.. Names.Select(name => $"{name}").Distinct().Order(StringComparer.Ordinal)])
        {
            Topics = BuildTopics.Of([.. roots.Where(root => Contract.IsTopic(root.Key)).Select(root => UseOf(root.Key, root.Value))]),
        };
    }

    private bool Publishes(string topic) => _topics.Any(each => each.Key.Name == topic && each.Value.HasFlag(TopicRoles.Publishes));

    /// <summary>It has no defaults, because those can differ between two instances of one build.</summary>
    private TopicUse UseOf(string topic, Shape events)
    {
        var declared = _topics.Where(each => each.Key.Name == topic).ToList();
        var current = declared.SelectMany(each => each.Key.Classes).Select(each => $"/{each.Name}").ToHashSet();
        var classes = events.Parts!.ToDictionary(part => part.Key, part => part.Value with { IsRemoved = !current.Contains(part.Key) });
        var roles = declared.Aggregate(TopicRoles.None, (all, each) => all | each.Value);
        return new(topic, roles, (events with { Parts = classes }).With(shape => shape with { Default = null }));
    }

    private sealed record Registration(Func<IServiceProvider, ContractBuilder, Task> Describe);
}
