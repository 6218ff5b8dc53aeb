using System.IO.Compression;
using System.Text.Json.Nodes;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using ActorCluster.Tests.Sagas;
using Xunit;

namespace ActorCluster.Tests.Formats;

/// <summary>Sagas that an earlier release has written, once in a snapshot and once in the log: see README.md.</summary>
public sealed class EarlierSagasTests
{
    [Fact]
    public async Task Sagas_of_an_earlier_release_are_there_and_go_on()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        ZipFile.ExtractToDirectory(Path.Combine(AppContext.BaseDirectory, "Formats", "7", "sagas.zip"), folder);
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], "");
        var node = cluster.Nodes[0];
        foreach (var recorded in File.ReadLines(Path.Combine(folder, "answers")).Select(line => JsonNode.Parse(line)!.AsObject()))
        {
            recorded.Remove("proof");
            var saga = await node.Sagas.FindAsync((string)recorded["id"]!, Consistency.Linearizable);
            Assert.Equal(recorded.ToJsonString(), SagaJson.Of(saga!).ToJsonString());
        }

        await node.Keys.PutAsync("open", "1");
        foreach (var place in new[] { "snapshot", "log" })
        {
            (await node.Sagas.Interventions.RetryAsync($"{place}-stuck")).EnsureSuccess();
            (await node.Sagas.Interventions.SignalAsync($"{place}-signal", "go")).EnsureSuccess();
            await node.PublishAsync("bank", "paid", $"{place}-parent:child", "1");
            foreach (var name in new[] { "stuck", "signal", "parent" })
            {
                Assert.Equal(SagaStatus.Completed, (await node.EndAsync($"{place}-{name}")).Status);
            }

            Assert.Equal(["saga.started", "saga.completed"], await node.EventTypesAsync("ends", $"{place}-parent"));
        }
    }
}
