using ActorCluster.Client.Hosting.Spaces;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Tasks;
using ActorCluster.Workflows.Transport;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Grpc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Worker;

/// <summary>The worker of one space. Each run builds one of the SDK's workers, with the host's tasks and its own channel.</summary>
internal sealed class WorkerJob(IDurableTaskWorkerBuilder builder, ServedSpace space, IServiceProvider services) : ISpaceJob
{
    private static readonly string[] HeldKinds = ["turns", "activities", "entities"];

    private readonly WorkerConnection _connection = ActivatorUtilities.CreateInstance<WorkerConnection>(services);
    private volatile HeldWork _work = new();

    public long Activity => _work.Received;

    public (bool IsAccepted, WorkProblem? Problem) Acceptance => (_connection.WasAccepted, _connection.Problem);

    /// <summary>Items that other workers hold count too, so that an application's instances share a busy space.</summary>
    public async Task<bool> HasWorkAsync(CancellationToken cancellation)
    {
        var list = await space.Cluster.Calls.GetAsync("/v1/workers", cancellation).ConfigureAwait(false);
        var workers = list.GetProperty("workers").EnumerateArray();
        return !_work.IsEmpty || list.GetProperty("queued").GetInt64() > 0
            || workers.Any(worker => HeldKinds.Any(kind => worker.GetProperty(kind).GetInt32() > 0));
    }

    public async Task RunAsync(CancellationToken stop, CancellationToken abort)
    {
        using var channel = new ClusterChannel(services, space.Cluster) { Values = services.GetRequiredService<ClusterChannel>().Values };
        var options = services.GetRequiredService<IOptionsFactory<GrpcDurableTaskWorkerOptions>>().Create(builder.Name);
        options.CallInvoker = WorkflowServices.InvokerOf(services, builder.Name, channel, _work, _connection);
        WorkflowServices.PutTicketsFirst(options, services, _work);
        var ofSpace = new ReplacedOptions<GrpcDurableTaskWorkerOptions>(services, builder.Name, options);
        using var worker = (BackgroundService)builder.Build(services.GetRequiredService<WorkerTasks>().ProvideTo(ofSpace, _work));
        using var reporter = ActivatorUtilities.CreateInstance<WorkReporter>(services, channel, _work);
        using var aborting = abort.Register(reporter.Dispose);
        try
        {
            reporter.Start();
            await worker.StartAsync(CancellationToken.None).ConfigureAwait(false);
            await worker.ExecuteTask!.WaitAsync(stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            await reporter.DrainAsync(abort).ConfigureAwait(false);
            await worker.StopAsync(abort).ConfigureAwait(false);
        }
        finally
        {
            _work = new();
        }
    }

    /// <summary>The cluster's status reports workflows that make no progress.</summary>
    public Task<WorkProblem?> CheckAsync(CancellationToken cancellation) => Task.FromResult(_connection.Problem);
}
