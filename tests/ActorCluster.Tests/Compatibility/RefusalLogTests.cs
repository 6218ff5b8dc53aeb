using ActorCluster.Core.Events;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Compatibility;

public sealed class RefusalLogTests
{
    [Fact]
    public async Task A_returned_refusal_is_logged_once_and_a_thrown_one_is_not()
    {
        var log = new RecordedLog();
        await using var host = await ActorClusterTestHost.StartAsync(services => services.AddLogging(logging =>
            logging.AddProvider(log).AddFilter<RecordedLog>((category, _) => category == "ActorCluster.RefusalLog")));
        var (node, cluster) = (host.Services.GetRequiredService<ClusterNode>(), host.Cluster);
        await RefusedAsync(cluster.Topics.PublishAsync("a b", new ActorCluster.Client.NewEvent("", "", "1")));
        await RefusedAsync(cluster.Sagas.CancelAsync("unknown"));
        await RefusedAsync(cluster.Registers.SetAsync("a b", "1"));
        await RefusedAsync(cluster.Keys.PutAsync("", "1"));
        await RefusedAsync(cluster.QueryAsync("nonsense"));
        await Assert.ThrowsAsync<CommandFailedException>(() => node.Keys.PutAsync("", "1"));
        Assert.Null((await node.Topics.PublishAsync("t", [new NewEvent("", "", "1"u8.ToArray())])).Failure);

        Assert.NotNull((await node.Topics.PublishAsync("a b", [new NewEvent("", "", "1"u8.ToArray())])).Failure);
        Assert.NotNull((await node.Sagas.StartAsync("s", "misspelt", "{}")).Failure);
        Assert.NotNull((await node.Sagas.SignalAsync("unknown", "go")).Failure);
        Assert.NotNull((await node.Registers.SetAsync("a b", "1"u8.ToArray())).Failure);
        Assert.NotNull((await node.ExecuteAsync(Machine.CommandBytes.Put([]), default)).Failure);
        Assert.NotNull((await node.ReadModels.QueryAsync("nonsense", null, 1, default)).Rejection);

        await log.WaitForAsync("Warning: QueryAsync");
        Assert.Equal(
            ["PublishAsync", "StartAsync", "SignalAsync", "SetAsync", "ExecuteAsync", "QueryAsync"],
            log.Lines.Where(line => line.Contains("returned the failure")).Select(line => line.Split(' ')[1]));

        static Task RefusedAsync(Task call) => Assert.ThrowsAnyAsync<ActorCluster.Client.ActorClusterException>(() => call);
    }
}
