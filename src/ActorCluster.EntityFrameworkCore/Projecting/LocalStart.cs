using ActorCluster.Client;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Tables.LocalFiles;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>Fails the start of a host whose context cannot have local tables.</summary>
internal sealed class LocalStart(Database database, LocalFolder folder, ProjectionSet projections, HostCluster cluster)
    : IHostedService, IHostedWork
{
    private const string OwnDatabase = "a database of your own, which you register with AddDbContext";

    /// <summary>The parts of the context that hold more than what the events give, such as "an outbox".</summary>
    public required IReadOnlyList<string> OwnData { get; init; }

    /// <summary>Throws if the host cannot tell its folder. It starts no node.</summary>
    public required Action RequireFolder { get; init; }

    public Task ValidateAsync()
    {
        if (OwnData.Count > 0)
        {
            throw new InvalidOperationException(
                $"{database.Name} has local tables, whose file can be replaced at any start. That would lose the messages of its "
                + $"{string.Join(" and its ", OwnData)}: give those another context, with {OwnDatabase}");
        }

        if (projections.All.Count == 0)
        {
            throw new InvalidOperationException(
                $"nothing fills the local tables of {database.Name}: call model.AggregateTable<YourAggregate>(), or AddDbProjection");
        }

        if (projections.All.FirstOrDefault(each => each is { Code: not null, Spaces: not null }) is { } ofTenants)
        {
            throw new InvalidOperationException(
                $"the projection '{ofTenants.WholeName}' names its spaces, but a local one serves only the space of the host's client: "
                + $"keep it in {OwnDatabase}");
        }

        RequireFolder();
        database.Validate(LocalConnections.RequireNoOtherDatabase);
        return Task.CompletedTask;
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await ValidateAsync().ConfigureAwait(false);
        folder.Claim();
    }

    public async Task<IEnumerable<string>> FindRefusalsAsync(CancellationToken cancellation)
    {
        List<string> refusals = [];
        foreach (var projection in projections.All.Where(each => each.Code is not null))
        {
            var topic = await cluster.Api.Topics.GetAsync(projection.Topic, cancellation).ConfigureAwait(false);
            if (topic is not null && RemovesEvents(topic.Options))
            {
                refusals.Add(
                    $"the local projection '{projection.WholeName}' needs all its events to fill a new file, but topic "
                    + $"'{projection.Topic}' has retention or compaction. Keep the projection in {OwnDatabase}, or turn that off. "
                    + "To reach an embedded node for that, start once without the projection. That start deletes the projection's rows, "
                    + "so copy the folder of the tables first if the topic has already lost events");
            }
        }

        return refusals;
    }

    /// <summary>The part of a deployment's check.</summary>
    public async Task CheckAsync(CheckRun run)
    {
        foreach (var refusal in await FindRefusalsAsync(run.Cancellation).ConfigureAwait(false))
        {
            run.Add(database.Name, CheckOutcome.Break, $"the service would not start: {refusal}");
        }
    }

    public Task<IEnumerable<WorkPart>> CheckAsync(CancellationToken cancellation) => Task.FromResult<IEnumerable<WorkPart>>([]);

    public Task DrainAsync(CancellationToken hostTimeout) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static bool RemovesEvents(TopicSettings settings) => settings is { MaxAgeMs: > 0 } or { MaxBytes: > 0 } or { MaxEvents: > 0 }
        or { RemoveConsumed: true } or { Compact: true };
}
