using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Aspire;

/// <summary>Describes a cluster and its node processes to Aspire.</summary>
internal static class LocalCluster
{
    public const string Http = "http";

    private const string Client = "client";
    private const string Remoting = "remoting";

    public static IResourceBuilder<ActorClusterResource> AddTo(IDistributedApplicationBuilder builder, string name, int count)
    {
        var nodes = Enumerable.Range(0, count)
            .Select(i => new ExecutableResource($"{name}-{MemberName(i)}", Dotnet.Path, builder.AppHostDirectory)).ToArray();
        var cluster = builder.AddResource(new ActorClusterResource(name, nodes, ConnectionStringOf(nodes)))
            .WithInitialState(new() { ResourceType = "ActorCluster", State = KnownResourceStates.Starting, Properties = [] })
            .WithIconName("DatabaseMultiple")
            .WithReadinessOf(nodes)
            .OnInitializeResource(ClusterState.FollowNodesAsync);
        builder.Services.TryAddSingleton<ToolInstaller>();
        builder.Services.TryAddSingleton<RunFolder>();
        for (var i = 0; i < count; i++)
        {
            AddNode(cluster, i);
        }

        return cluster;
    }

    private static void AddNode(IResourceBuilder<ActorClusterResource> cluster, int index)
    {
        // A proxy accepts connections for a stopped node, so a client could not tell that its write was never sent.
        var node = cluster.Resource.Nodes[index];
        cluster.ApplicationBuilder.AddResource(node)
            .WithParentRelationship(cluster)
            .WithEndpoint(name: Client, scheme: "tcp", isProxied: false)
            .WithEndpoint(name: Http, scheme: "http", isProxied: false)
            .WithEndpoint(name: Remoting, scheme: "tcp", isProxied: false)
            .WithUrlForEndpoint(Http, url => (url.Url, url.DisplayText) = ($"http://{AddressOf(node, Http)}", "Dashboard"))
            .WithUrlForEndpoint(Client, url => url.DisplayText = AddressOf(node, Client))
            .WithUrlForEndpoint(Remoting, url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly)
            .WithReadinessOf([node])
            .WithOtlpExporter()
            .WithEnvironment("no_proxy", HostsWithoutProxy())
            .WithArgs(context => AddArguments(context, cluster.Resource, index))
            .OnBeforeResourceStarted((_, starting, cancellation) => PrepareAsync(cluster.Resource, index, starting.Services, cancellation));
    }

    /// <summary>Runs before every start, so the dashboard's Start command retries whatever failed.</summary>
    private static async Task PrepareAsync(
        ActorClusterResource cluster, int index, IServiceProvider services, CancellationToken cancellation)
    {
        var self = cluster.Nodes[index];
        var log = services.GetRequiredService<ResourceLoggerService>().GetLogger(self);
        if (cluster.Program is null)
        {
            await services.GetRequiredService<ToolInstaller>().EnsureInstalledAsync(self.WorkingDirectory, log, cancellation);
        }
        else if (!File.Exists(cluster.Program))
        {
            throw new DistributedApplicationException($"The program given to WithProgram does not exist: {cluster.Program}");
        }

        var files = new ClusterFiles(cluster, services.GetRequiredService<RunFolder>());
        files.ClaimDataDirectory();
        await files.WaitForEarlierNodeAsync(MemberName(index), log, cancellation);
        files.WriteSettings(MemberName(index), cluster.Nodes.Select((node, i) =>
            new MemberAddresses(MemberName(i), AddressOf(node, Client), AddressOf(node, Http), AddressOf(node, Remoting))));
    }

    private static void AddArguments(CommandLineArgsCallbackContext context, ActorClusterResource cluster, int index)
    {
        var services = context.ExecutionContext.Services;
        var program = cluster.Program ?? services.GetRequiredService<ToolInstaller>().Program;
        var (files, name) = (new ClusterFiles(cluster, services.GetRequiredService<RunFolder>()), MemberName(index));
        string[] arguments = ["node", "--config", files.SettingsOf(name), "--name", name, "--data", files.DataDirectory];
        foreach (var argument in Dotnet.IsNeededBy(program) ? arguments.Prepend(program) : arguments)
        {
            context.Args.Add(argument);
        }
    }

    private static IResourceBuilder<T> WithReadinessOf<T>(this IResourceBuilder<T> resource, IReadOnlyList<ExecutableResource> nodes)
        where T : IResource
    {
        var key = $"{resource.Resource.Name}-ready";
        resource.ApplicationBuilder.Services.AddHealthChecks().Add(new HealthCheckRegistration(
            key, _ => new ReadinessCheck([.. nodes.Select(node => AddressOf(node, Http))]), failureStatus: null, tags: null));
        return resource.WithHealthCheck(key);
    }

    private static ReferenceExpression ConnectionStringOf(ExecutableResource[] nodes)
    {
        var text = new ReferenceExpressionBuilder();
        foreach (var node in nodes)
        {
            // "localhost" would try ::1 first, where no node listens.
            var endpoint = node.GetEndpoint(Client);
            text.AppendLiteral(node == nodes[0] ? "Endpoints=" : ",");
            text.Append($"{endpoint.Property(EndpointProperty.IPV4Host)}:{endpoint.Property(EndpointProperty.Port)}");
        }

        return text.Build();
    }

    /// <summary>A company's HTTP proxy cannot reach Aspire's dashboard, or the services that sagas and webhooks call.</summary>
    private static string HostsWithoutProxy() =>
        $"localhost,127.0.0.1,{Environment.GetEnvironmentVariable("no_proxy") ?? Environment.GetEnvironmentVariable("NO_PROXY")}";

    private static string MemberName(int index) => $"n{index + 1}";

    private static string AddressOf(ExecutableResource node, string endpoint) => $"127.0.0.1:{node.GetEndpoint(endpoint).Port}";
}
