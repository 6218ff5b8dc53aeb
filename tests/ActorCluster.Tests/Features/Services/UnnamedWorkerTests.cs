using ActorCluster.Client;
using ActorCluster.Client.Wire;
using Grpc.Core;
using Grpc.Net.Client;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Services;

public sealed class UnnamedWorkerTests : ServiceHosts
{
    [Fact]
    public async Task A_plain_SDK_s_instance_begins_with_the_current_rules()
    {
        using var channel = GrpcChannel.ForAddress($"http://{Node.Node.Settings.Self.Client}");
        using var worker = new P.TaskHubSidecarService.TaskHubSidecarServiceClient(channel).GetWorkItems(new());

        await Cluster.CommitAsync(new AtomicCommit().StartWorkflow("pay"));

        var turn = await worker.ResponseStream.ReadAllAsync().FirstAsync(item => item.OrchestratorRequest is not null);
        Assert.Equal(11, turn.OrchestratorRequest.Properties.GetValueOrDefault(WorkerProtocol.Defaults)?.NumberValue);
    }
}
