using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Hosting.Permissions;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Hosting.Spaces;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Workflows.Failures;
using ActorCluster.Workflows.Instances;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Limits;
using ActorCluster.Workflows.Replay;
using ActorCluster.Workflows.Steps;
using ActorCluster.Workflows.Tasks;
using ActorCluster.Workflows.Transport;
using ActorCluster.Workflows.Values;
using ActorCluster.Workflows.Waits;
using ActorCluster.Workflows.Worker;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Client.Grpc;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Grpc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows;

/// <summary>
/// Connects Microsoft's Durable Task SDK to the host's cluster: the embedded node of <c>AddActorCluster</c>, the nodes of
/// <c>AddActorClusterClient</c> with their failover, TLS and user, or a test node. Values are serialized as in all other features, unless
/// the host has a <see cref="DataConverter"/> service.
/// </summary>
public static class WorkflowServices
{
    /// <summary>The name of the health check that is degraded while the cluster refuses the worker, or cannot be reached.</summary>
    public const string HealthCheck = "actorcluster-workflows";

    /// <summary>
    /// Adds a worker and a <see cref="DurableTaskClient"/>. The worker receives only work for its own tasks, in versions up to the one that
    /// <c>UseVersioning</c> declares. When the host stops, it first finishes the activities that it runs.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="tasks">Registers orchestrators, activities and entities.</param>
    /// <returns>The worker's builder, for the SDK's options such as versions and concurrency.</returns>
    public static IDurableTaskWorkerBuilder AddWorkflows(this IServiceCollection services, Action<DurableTaskRegistry> tasks)
    {
        ArgumentNullException.ThrowIfNull(tasks);
        services.AddWorkflowClient();
        var worker = services.AddDurableTaskWorker().UseGrpc().AddTasks(tasks).UseWorkItemFilters();
        if (WorkerSpaces.In(services) is null)
        {
            services.TryAddSingleton<HostedWorker>();
        }
        else
        {
            worker.BuildTarget = typeof(WorkerSpaces.Placeholder);
        }

        WorkerTasks.AddTo(services);
        services.AddSingleton(new TaskContracts.Registration(tasks.Method));
        services.TryAddSingleton<WorkerValues>();
        services.TryAddSingleton<FailureLog>();
        services.TryAddSingleton<ResponseReview>();
        services.TryAddSingleton<HeldWork>();
        services.TryAddSingleton<StreamLooks>();
        services.TryAddScoped<ConstructedActivities>();
        services.TryAddSingleton<WorkerConnection>();
        services.TryAddSingleton<WorkReporter>();
        if (ShutdownSequence.TryAdd<OwnWorker>(services))
        {
            services.AddHealthChecks().AddCheck<OwnWorker>(HealthCheck, HealthStatus.Degraded);
            CheckedPart.Add(services, host =>
            {
                var check = new WorkflowCheck(services, host, worker.Name);
                return [new(CheckStage.Workflows, "workflows", WorkerSpaces.In(services)?.Pattern, check.RunAsync)];
            });
            ContractBuilder.Add(
                services, (host, contract) => new TaskContracts(host, contract, WorkerSpaces.In(services)?.Pattern).DescribeAsync());
            NeededPermissions.Add(services, (_, needs) =>
                needs.ForWork(PermittedAccess.ReadWrite, "+workflows/*", WorkerSpaces.In(services)?.Pattern, isRequired: false));
        }

        services.AddOptions<GrpcDurableTaskWorkerOptions>(worker.Name)
            .Configure<ClusterChannel, HeldWork, WorkerConnection, IServiceProvider>((options, channel, work, connection, host) =>
                options.CallInvoker = InvokerOf(host, worker.Name, channel, work, connection))
            .Validate<IServiceProvider, HeldWork>(PutTicketsFirst);

        // Without this, the SDK fails an instance whose call has an input of 4 MB. A node fails only that call.
        services.Configure<GrpcDurableTaskWorkerOptions>(
            worker.Name, options => options.Capabilities.Add(Microsoft.DurableTask.Protobuf.WorkerCapability.LargePayloads));
        services.AddOptions<DurableTaskWorkerOptions>(worker.Name)
            .Configure<ClusterChannel>((options, channel) => (options.DataConverter, options.EnableEntitySupport) = (channel.Values, true))
            .Validate(PutStepsFirst);

        // By default, the SDK logs each line under its own category and again under an older one.
        services.Configure<DurableTaskWorkerOptions>(worker.Name, options => options.Logging.UseLegacyCategories = false);
        return worker;
    }

    /// <summary>
    /// Runs the worker in these spaces, including later ones, instead of the space of the host's client. Its tasks run in their space's
    /// <see cref="SpaceScope"/>, and its limits of concurrency hold for each space.
    /// </summary>
    /// <param name="worker">The result of <see cref="AddWorkflows"/>.</param>
    /// <param name="spaces">For example <c>acme</c> or <c>tenant-*,demo</c>.</param>
    /// <exception cref="ArgumentException">The pattern is invalid.</exception>
    /// <exception cref="InvalidOperationException">The worker has other spaces already.</exception>
    public static IDurableTaskWorkerBuilder InSpaces(this IDurableTaskWorkerBuilder worker, string spaces)
    {
        ArgumentNullException.ThrowIfNull(worker);
        var pattern = new SpacePattern(spaces);
        if (WorkerSpaces.In(worker.Services) is { } earlier)
        {
            return $"{earlier.Pattern}" == $"{pattern}"
                ? worker
                : throw new InvalidOperationException($"a host has one worker with all its tasks, which serves '{earlier.Pattern}'");
        }

        var builder = new DefaultDurableTaskWorkerBuilder(worker.Name, worker.Services) { BuildTarget = worker.BuildTarget };
        worker.BuildTarget = typeof(WorkerSpaces.Placeholder);
        worker.Services.RemoveAll<HostedWorker>().AddSingleton(new WorkerSpaces(pattern));
        ServedSpaces.AddJob(worker.Services, host => new("workflow worker", pattern, space => new WorkerJob(builder, space, host))
        {
            Part = (PartKind.Worker, OwnWorker.PartName),
        });
        return worker;
    }

    /// <summary>
    /// Sets how long a stopping host waits for the worker's running activities: 20 s by default. It then cancels them, and they run again
    /// on another worker. The host's own <c>ShutdownTimeout</c> must be longer.
    /// </summary>
    /// <param name="worker">The result of <see cref="AddWorkflows"/>.</param>
    /// <param name="timeout">The time; zero to cancel them at once.</param>
    public static IDurableTaskWorkerBuilder UseStopTimeout(this IDurableTaskWorkerBuilder worker, TimeSpan timeout)
    {
        ArgumentNullException.ThrowIfNull(worker);
        ArgumentOutOfRangeException.ThrowIfLessThan(timeout, TimeSpan.Zero);
        worker.Services.Configure<WorkerStopOptions>(options => options.Timeout = timeout);
        return worker;
    }

    /// <summary>
    /// Declares that an exception is an expected result of a workflow or an activity, such as a declined card. It is not logged, and an
    /// instance that fails with it needs no operator. Retry policies and compensations treat it as any other exception. It also counts as a
    /// refusal, if <c>AddRefusal</c> would take its class.
    /// </summary>
    /// <typeparam name="TException">The exception's class, or a base class.</typeparam>
    /// <param name="worker">The result of <see cref="AddWorkflows"/>.</param>
    public static IDurableTaskWorkerBuilder AddOrdinaryOutcome<TException>(this IDurableTaskWorkerBuilder worker)
        where TException : Exception
    {
        ArgumentNullException.ThrowIfNull(worker);
        worker.Services.Configure<OrdinaryOutcomes>(outcomes => outcomes.Types.Add(typeof(TException)));
        if (DeclaredRefusal.Suits(typeof(TException)))
        {
            worker.Services.AddSingleton(new DeclaredRefusal(typeof(TException), Status: null));
        }

        return worker;
    }

    /// <summary>Adds only a <see cref="DurableTaskClient"/>, for a program that starts and controls workflows but runs none.</summary>
    /// <param name="services">The host's services.</param>
    /// <returns>The client's builder, for the SDK's options such as the default version.</returns>
    public static IDurableTaskClientBuilder AddWorkflowClient(this IServiceCollection services)
    {
        NeededPermissions.Add(services, (_, needs) => needs.ForCalls(PermittedAccess.ReadWrite, "+workflows/*", required: null));
        services.TryAddSingleton<ClusterChannel>();
        services.TryAddSingleton<IForeignFailures, ClientFailures>();
        var client = services.AddDurableTaskClient().UseGrpc();
        client.BuildTarget = typeof(ScopedTaskClient);
        services.AddOptions<GrpcDurableTaskClientOptions>(client.Name)
            .Configure<ClusterChannel>((options, channel) => options.CallInvoker = channel.Invoker);
        services.AddOptions<DurableTaskClientOptions>(client.Name)
            .Configure<ClusterChannel>((options, channel) => (options.DataConverter, options.EnableEntitySupport) = (channel.Values, true));
        return client;
    }

    internal static CallInvoker InvokerOf(
        IServiceProvider services, string worker, ClusterChannel channel, HeldWork work, WorkerConnection connection)
    {
        var stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;
        return channel.Invoker.Intercept(new WorkerInterceptor(channel, work, () => NewestVersionOf(services, worker), stopping)
        {
            Limits = services.GetRequiredService<IOptionsMonitor<DeclaredLimits>>().Get(worker),
            Connection = connection,
            Review = services.GetRequiredService<ResponseReview>(),
            Looks = services.GetRequiredService<StreamLooks>(),
        });
    }

    /// <summary>
    /// This and <see cref="PutStepsFirst"/> run as the options' validation, which alone follows every <c>PostConfigure</c> of the
    /// application. Both always return true.
    /// </summary>
    internal static bool PutTicketsFirst(GrpcDurableTaskWorkerOptions options, IServiceProvider services, HeldWork work)
    {
        if (options.Interceptors is [TicketInterceptor, ..])
        {
            options.Interceptors.RemoveAt(0);
        }

        var headers = services.GetRequiredService<ClusterChannel>().Calls is { } calls ? EventHeaders.Of(calls) : null;
        options.Interceptors.Insert(0, new TicketInterceptor(work, headers, services.GetRequiredService<FailureLog>()));
        return true;
    }

    private static bool PutStepsFirst(DurableTaskWorkerOptions options)
    {
        options.DataConverter = options.DataConverter as StepConverter ?? new StepConverter(options.DataConverter);
        return true;
    }

    /// <summary>
    /// Tasks that are registered with versions have exactly those, by their filters.
    /// The newest version of the other tasks: the worker's, or else the one that the host gives new instances. Without either, it is empty.
    /// Null for a worker that has only activities and declares nothing, which serves the workflows of other programs in any version.
    /// </summary>
    private static string? NewestVersionOf(IServiceProvider services, string worker)
    {
        var versioning = OptionsOf<DurableTaskWorkerOptions>().Versioning;
        string?[] declared = [versioning?.Version, versioning?.DefaultVersion, OptionsOf<DurableTaskClientOptions>().DefaultVersion];
        var hasOnlyActivities = OptionsOf<DurableTaskWorkerWorkItemFilters>() is { Orchestrations.Count: 0, Activities.Count: > 0 };
        return Array.Find(declared, version => !string.IsNullOrEmpty(version)) ?? (hasOnlyActivities ? null : "");

        T OptionsOf<T>() => services.GetRequiredService<IOptionsMonitor<T>>().Get(worker);
    }
}
