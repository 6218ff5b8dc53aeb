using ActorCluster.Client;
using ActorCluster.Client.Wire;
using Grpc.Core;
using Grpc.Net.Client;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Services;

public sealed class UnnamedWorkerTests : ServiceHosts
{
    /// <summary>Only a worker of <c>AddWorkflows</c> asks for notes, and only one of release 0.11 can lack a name.</summary>
    [Theory]
    [InlineData(false, 11.0)]
    [InlineData(true, null)]
    public async Task A_plain_SDK_s_instance_begins_with_the_current_rules(bool asksForNotes, double? defaults)
    {
        using var channel = GrpcChannel.ForAddress($"http://{Node.Node.Settings.Self.Client}");
        Metadata headers = asksForNotes ? [new(WorkerProtocol.TurnNote, "true")] : [];
        using var worker = new P.TaskHubSidecarService.TaskHubSidecarServiceClient(channel).GetWorkItems(new(), headers);

        await Cluster.CommitAsync(new AtomicCommit().StartWorkflow("pay"));

        var turn = await worker.ResponseStream.ReadAllAsync().FirstAsync(item => item.OrchestratorRequest is not null);
        Assert.Equal(defaults, turn.OrchestratorRequest.Properties.GetValueOrDefault(WorkerProtocol.Defaults)?.NumberValue);
    }
}
