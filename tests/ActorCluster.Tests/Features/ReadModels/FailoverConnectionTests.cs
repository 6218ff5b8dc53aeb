using Xunit;

namespace ActorCluster.Tests.ReadModels;

[Collection(PostgresCollection.Name)]
public sealed class FailoverConnectionTests(PostgresServer server)
{
    [TheoryNeeding("postgres")]
    [InlineData("Target Session Attributes=read-write")]
    [InlineData("Target Session Attributes=prefer-primary")]
    [InlineData("")]
    public async Task Read_models_work_with_a_list_of_hosts(string target)
    {
        using var bench = new ModelBench($"{server.OfModels()};Host=127.0.0.1,127.0.0.1;{target}");
        var node = bench.Start("""
            m { topic = t, table = m, key = id, columns.id { path = "$", type = INTEGER } }
            n { topic = t, table = n, key = id, columns.id { path = "$", type = INTEGER } }
            """);

        bench.Publish("x", "7");

        Assert.Equal("7", await node.SettledAsync("select id from m"));
        Assert.Equal("7", await node.RowsAsync("select id from n"));
    }
}
