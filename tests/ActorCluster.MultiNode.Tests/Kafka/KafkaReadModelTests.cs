using ActorCluster.Client;
using Confluent.Kafka;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

[Long]
public sealed class KafkaReadModelTests : IAsyncLifetime
{
    private const string Sql = "select id from prices";

    private readonly KafkaNode _node = new()
    {
        Settings = """
            actorcluster.read-models.prices { topic = prices, table = prices, key = id, columns.id { path = "@key", type = TEXT } }
            """,
    };

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task An_open_transaction_is_named_until_an_operator_aborts_it()
    {
        const string id = "importer/7";
        Assert.Empty((await _node.Own.QueryAsync(Sql)).Rows);
        using var producer = _node.Producer($"transactional.id={id},transaction.timeout.ms=600000");
        producer.InitTransactions(ServedNode.Patience);
        producer.BeginTransaction();
        await producer.ProduceAsync("prices", new() { Key = [.. "tea"u8], Value = [.. "{}"u8] });
        await _node.Own.Topics.PublishAsync("prices", new NewEvent("", "milk", "{}"));

        Assert.Contains($"open Kafka transaction of '{id}'", (await _node.Served.RunAsync("query", Sql)).Error);
        Assert.Contains(id, (await _node.Served.RunAsync("topic", "show", "prices")).Output);
        Assert.True(await _node.Own.Topics.GetAsync("prices") is { OpenTransactions: [{ Id: id, FirstOffset: 1 }] });
        await Eventually.HoldsAsync("the status names it", async () => $"{await _node.Served.RunAsync("status")}".Contains(id));

        Assert.Contains("has no open transaction", (await _node.Served.RunAsync("topic", "abort", "other", id)).Error);
        Assert.Contains("aborted", (await _node.Served.RunAsync("topic", "abort", "prices", id)).Output);
        Assert.Equal(["milk"], (await _node.Own.QueryAsync(Sql)).As<string>());
        Assert.DoesNotContain(id, $"{await _node.Served.RunAsync("status")}");
        Assert.Empty((await _node.Own.Topics.GetAsync("prices"))!.OpenTransactions);
        Assert.ThrowsAny<KafkaException>(() => producer.CommitTransaction(ServedNode.Patience));
    }

    [Fact]
    public async Task A_produced_tombstone_deletes_its_row()
    {
        await _node.Own.Topics.ConfigureAsync("prices", new() { Compact = true });
        await _node.Own.Topics.PublishAsync("prices", [new("", "tea", "{}"), new("", "milk", "{}")]);
        using var producer = _node.Producer();
        await producer.ProduceAsync("prices", new() { Key = [.. "tea"u8], Value = null });

        Assert.Equal(["milk"], (await _node.Own.QueryAsync(Sql)).As<string>());
    }
}
