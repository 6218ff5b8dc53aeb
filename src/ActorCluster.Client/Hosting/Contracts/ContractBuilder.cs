using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values.Serialization;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>Collects a build's <see cref="Contract"/> from its registrations. That makes no call to the cluster.</summary>
internal sealed class ContractBuilder
{
    private readonly List<(string Key, Shape Shape)> _roots = [];
    private readonly HashSet<DeclaredTopic> _topics = [];
    private readonly ValueSerializer _values;

    private ContractBuilder(ValueSerializer values) => _values = values;

    public List<ServedName> Names { get; } = [];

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

    public void AddTopic(DeclaredTopic? topic)
    {
        if (topic is not null)
        {
            _topics.Add(topic);
        }
    }

    public void AddRoot(string name, Shape shape) => _roots.Add((name, shape));

    /// <summary>An event has the shape of the class that reads its JSON. With an upcast, that is the old class.</summary>
    public Contract Build()
    {
        var topics =
            from topic in _topics.OrderBy(each => each.Root.FullName, StringComparer.Ordinal)
            from stored in topic.Classes.SelectMany(each => each.StoredClasses)
            group ($"/{stored.Key}", Shapes.Of(stored.Value, _values)) by topic.Name into events
            select (events.Key, new Shape(Shape.Object) { Parts = Shape.Sorted(events) });
        return new(Shape.Sorted(topics.Concat(_roots)), [.. Names.Select(name => $"{name}").Distinct().Order(StringComparer.Ordinal)]);
    }

    private sealed record Registration(Func<IServiceProvider, ContractBuilder, Task> Describe);
}
