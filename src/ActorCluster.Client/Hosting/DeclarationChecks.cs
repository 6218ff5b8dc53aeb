using System.Text.Json;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Client.Hosting;

/// <summary>Fails a host's start, before any hosted service runs, with all mistakes in its events and their readers.</summary>
internal sealed class DeclarationChecks(IServiceProvider services) : IHostedLifecycleService
{
    public static void Add(
        IServiceCollection services, DeclaredTopic? topic, IEnumerable<string> mistakes, TopicRoles roles = TopicRoles.Reads,
        Action<AggregateWarnings>? announce = null)
    {
        services.AddSingleton(new Registration(topic, [.. mistakes], announce)).AddHostedService<DeclarationChecks>();
        ContractBuilder.Add(services, (_, contract) => contract.AddTopic(topic, roles));
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        var registrations = services.GetServices<Registration>().ToList();
        var mistakes = registrations.SelectMany(each => each.Mistakes).ToList();
        mistakes.AddRange(services.GetServices<RegisteredAggregate>().SelectMany(each => each.DescribePassedOver()));

        // A mock does not tell its JSON options, whose converters may read any class.
        if (HostCluster.In(services)?.Client is { } client)
        {
            var classes = registrations.SelectMany(each => each.Topic?.Classes ?? []).Select(each => each.Type).Distinct();
            mistakes.AddRange(classes.Where(type => !type.IsGenericType).Select(type => Check(type, client.Calls.Values)).OfType<string>());
            registrations.ForEach(each => each.Announce?.Invoke(client.Calls.State.Get<AggregateWarnings>()));
        }

        mistakes.ThrowIfAny();
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <returns>Why no event of the class can be read; null if one can.</returns>
    private static string? Check(Type eventClass, ValueSerializer values)
    {
        try
        {
            values.Check(eventClass);
            return null;
        }
        catch (JsonException mistake)
        {
            return mistake.Message;
        }
    }

    private sealed record Registration(DeclaredTopic? Topic, IReadOnlyList<string> Mistakes, Action<AggregateWarnings>? Announce);
}
