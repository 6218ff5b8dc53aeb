using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Client.Grpc;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows.Sdk;

[CollectionDefinition(nameof(SdkNode))]
public sealed class SdkNodeCollection : ICollectionFixture<SdkNode>;

/// <summary>A node for tests that use nothing but Microsoft's SDKs. Each test starts its own workers, with names of its own.</summary>
public sealed class SdkNode : IAsyncLifetime
{
    public const int MaxAttempts = 3;

    internal ServedNode Served { get; private set; } = null!;

    public string Address => $"http://{Served.Client}";

    public DurableTaskClient Client { get; private set; } = null!;

    public static DurableTaskClient ClientOf(string address) => new GrpcDurableTaskClient(
        "", new GrpcDurableTaskClientOptions { Address = address, EnableEntitySupport = true }, NullLogger.Instance);

    public async Task InitializeAsync()
    {
        Served = await ServedNode.AloneAsync(
            $"actorcluster.workflows {{ worker-grace = 200ms, ping-interval = 1s, max-attempts = {MaxAttempts} }}");
        Client = ClientOf(Address);
    }

    public async Task DisposeAsync()
    {
        await Client.DisposeAsync();
        await Served.DisposeAsync();
    }

    internal Task<SdkWorker> StartWorkerAsync(Action<DurableTaskRegistry> tasks, Action<IDurableTaskWorkerBuilder>? configure = null) =>
        SdkWorker.StartAsync(Address, tasks, configure);
}
