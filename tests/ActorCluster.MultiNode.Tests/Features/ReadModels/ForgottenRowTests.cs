using ActorCluster.AppTables;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;
using static ActorCluster.MultiNode.Tests.Harness.OrderDesk;

namespace ActorCluster.MultiNode.Tests.Features.ReadModels;

/// <summary>A forgetting reaches what was derived from the stream.</summary>
public sealed class ForgottenRowTests : IAsyncLifetime
{
    private const string Models = $$"""
        actorcluster.read-models {
          people {
            topic = {{Topic}}, table = people, key = id
            columns { id { path = "@key", type = TEXT }, n { count = on } }
          }
          lines {
            topic = {{Topic}}, table = lines, key = [at, id]
            columns { at { path = "@offset", type = INTEGER }, id { path = "@key", type = TEXT } }
          }
          numbers { topic = numbered, table = numbers, key = id, columns.id { path = "@key", type = INTEGER } }
          addresses { topic = {{Topic}}, table = addresses, key = address, columns.address { path = "$.address", type = TEXT } }
        }
        """;

    private readonly OrderDesk _desk = new();
    private ServedNode _node = null!;

    private IAggregateStore<Order> Orders => _desk.Services.GetRequiredService<IAggregateStore<Order>>();

    public async Task InitializeAsync()
    {
        _node = await ServedNode.AloneAsync(Models);
        await _desk.StartAsync(_node.Client, configure: services => services.AddDbProjection<DeskDb, Labels>("labels"));
        await _desk.PlaceAsync("ann", "bob");
    }

    public async Task DisposeAsync()
    {
        await _desk.DisposeAsync();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task A_read_model_loses_the_rows_with_the_stream_s_key_and_keeps_those_of_its_next_life()
    {
        await WhenRowsAreAsync("ann1,bob1", "ann,bob");

        Assert.Equal(["addresses"], (await Orders.ForgetAsync("ann")).RemainingReadModels);
        await WhenRowsAreAsync("bob1", "bob");

        await _node.RunAsync("readmodel", "pause", "people");
        await Orders.ForgetAsync("bob");
        await _desk.PlaceAsync("ann", "bob");
        await _node.RunAsync("readmodel", "resume", "people");
        await WhenRowsAreAsync("ann1,bob1", "ann,bob");
        await _node.StopAsync();
        await _node.StartAsync();
        await _desk.PlaceAsync("cy");
        await WhenRowsAreAsync("ann1,bob1,cy1", "ann,bob,cy");
    }

    [Fact]
    public async Task A_read_model_that_turns_keys_into_numbers_is_named_as_remaining()
    {
        await using var client = new ActorClusterClient(_node.Client);
        await client.Topics.ConfigureAsync("numbered", new() { IndexByKey = true });
        await client.Topics.PublishAsync("numbered", NewEvent.Of("placed", "007", 1));

        Assert.Contains("\"remainingReadModels\":[\"numbers\"]", (await _node.RunAsync("stream", "forget", "numbered", "007")).Output);
    }

    [Fact]
    public async Task A_projection_that_cannot_erase_is_degraded_until_its_rebuild_and_blocks_no_wait()
    {
        var projections = _desk.Services.GetRequiredService<DbProjections<DeskDb>>();
        await projections.WaitAsync("labels");
        await _desk.WhenAsync(HealthStatus.Healthy);

        await Eventually.HoldsAsync("the node knows both", () => _node.Node.Replica.KnownTables.Count == 2);
        Assert.Equal(["labels"], (await Orders.ForgetAsync("ann")).RemainingProjections);

        await _desk.WhenAsync(HealthStatus.Degraded, "labels", "erased");
        await _desk.PlaceAsync("cy");
        await projections.WaitAsync("labels");
        await projections.RebuildAsync("labels");
        await _desk.WhenAsync(HealthStatus.Healthy);
    }

    private Task WhenRowsAreAsync(string people, string lines) => Eventually.HoldsAsync($"the rows are {people}", async () =>
    {
        const string Sql = "select (select group_concat(id || n order by id) from people) || ' ' "
            + "|| (select group_concat(id order by id) from lines) || '.' as rows";
        return (await _node.RunAsync("query", Sql)).Output.Split('\n').Any(line => line.Trim() == $"{people} {lines}.");
    });

    private sealed class Labels : IDbProjection<DeskDb, Placed>
    {
        public Task ApplyAsync(DeskDb db, TopicEvent<Placed> received, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task ResetAsync(DeskDb db, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
