using System.IO.Compression;
using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Sagas;
using Google.Protobuf;
using Xunit;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Tests.Formats;

/// <summary>Data that earlier releases have written: see README.md. Each release opens them, finds everything and goes on.</summary>
[Collection(PostgresCollection.Name)]
public sealed class EarlierReleaseTests(PostgresServer postgres)
{
    private const string ReadModels =
        """
        read-models.orders {
          topic = "orders", table = "orders", key = "id"
          columns {
            id { path = "$.id", type = "TEXT" }
            total { path = "$.total", type = "INTEGER" }
            kind { path = "@type", type = "TEXT" }
          }
        }
        """;

    private static readonly NodeId[] Members = [new("n1"), new("n3"), new("n4")];

    /// <param name="format">The folder.</param>
    /// <param name="provider">Which plugin writes the journal: our own, or Akka.Persistence.Sql.</param>
    [Theory]
    [InlineData("1", "")]
    [InlineData("1", "SQLite.MS")]
    public Task A_cluster_goes_on_with_the_files_of_an_earlier_release(string format, string provider) =>
        GoOnAsync(Unpack(format, "sqlite"), $"{ReadModels}\njournal.provider = \"{provider}\"");

    [TheoryNeeding("postgres")]
    [InlineData("1")]
    public async Task A_cluster_goes_on_with_the_PostgreSQL_tables_of_an_earlier_release(string format)
    {
        var folder = Unpack(format, "postgresql");
        var database = postgres.NewDatabase();
        PostgresServer.Execute(database, await File.ReadAllTextAsync(Path.Combine(folder, "journal.sql")));
        await GoOnAsync(folder, $"{ReadModels}\njournal {{ database = postgresql, connection-string = \"{database}\" }}");
    }

    private static async Task GoOnAsync(string folder, string settings)
    {
        await using var cluster = await LocalCluster.OpenAsync(folder, Members, settings, Running());
        var recorded = new RecordedAnswers(Path.Combine(folder, "answers"));
        foreach (var node in cluster.Nodes)
        {
            await recorded.CompareAsync(node);
        }

        var saga = await cluster.Nodes[0].Sagas.WhenEndedAsync("running-1").WaitAsync(LocalCluster.Patience);
        Assert.Equal(SagaStatus.Completed, saga!.Status);
        Assert.Equal("""{"of": "running"}, {"shelf": 7}""", (string?)SagaJson.Of(saga)["outputs"]!["pay"]);
        await WriteAsync(cluster.Nodes[1]);
        foreach (var node in cluster.Nodes)
        {
            await cluster.KillAsync(node);
        }

        await cluster.StartNodesAsync(Members);
        foreach (var node in cluster.Nodes)
        {
            await ReadAsync(node);
        }
    }

    /// <summary>A saga that the earlier release has left before its second step.</summary>
    private static SagaDefinition Running() => SagaDefinition.Named("running")
        .Step("reserve", (_, _) => throw new SagaStepFailedException("this step was done already"))
        .Step("pay", (context, _) => Task.FromResult($"{context.Input}, {context.Outputs["reserve"]}"));

    private static async Task WriteAsync(ClusterNode node)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("key/0"), Value = ByteString.CopyFromUtf8("new"), PrevKv = true };
        var written = await node.ExecuteAsync(CommandBytes.Of(new Operation { Put = put }), CancellationToken.None);
        Assert.Equal("value 24", written.Results.Single().Put.PrevKv.Value.ToStringUtf8());
        var published = await node.Topics.PublishAsync("orders", [new NewEvent("placed", "customer-1", """{"id": "o-14"}"""u8.ToArray())]);
        Assert.Equal(15, published.Results.Single().Published.LastOffset);
        var fetched = await node.Topics.FetchAsync("orders", "billing", "b2", 3, LocalCluster.Patience);
        Assert.Equal([5, 6, 7], fetched.Results.Single().Fetched.Events.Select(each => each.Offset));
        Assert.Null((await node.Topics.AcknowledgeAsync("orders", "billing", "b2", new Offset(7))).Failure);
    }

    private static async Task ReadAsync(ClusterNode node)
    {
        var key = new RangeQuery(new ReadRange(KeyRange.Single("key/0"u8.ToArray())));
        var found = ((RangeQueryResult)(await node.ReadAsync(key, Consistency.Linearizable, default)).Result!).Range.KeyValues.Single();
        Assert.Equal(("new", 4L), (Encoding.UTF8.GetString(found.Value.Span), found.Version));
        var group = (GroupResult)(await node.ReadAsync(new GroupQuery("orders", "billing"), Consistency.Linearizable, default)).Result!;
        Assert.Equal((7, 15), (group.Position.Value, group.Last.Value));
        Assert.Equal(SagaStatus.Completed, (await node.Sagas.FindAsync("running-1", Consistency.Linearizable))!.Status);
    }

    private static string Unpack(string format, string journal)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        ZipFile.ExtractToDirectory(Path.Combine(AppContext.BaseDirectory, "Formats", format, $"{journal}.zip"), folder);
        return folder;
    }
}
