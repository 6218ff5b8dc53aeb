using ActorCluster.Aspire;
using Aspire.Hosting.ApplicationModel;

// Every AppHost imports this namespace. In another one, a missing using would silently select Aspire's own WithReference.
namespace Aspire.Hosting;

/// <summary>Adds ActorCluster to an AppHost. Relative paths start at the AppHost's project folder.</summary>
public static class ActorClusterBuilderExtensions
{
    private const int MaxNodes = 9;

    /// <summary>The connection string that <c>AddActorClusterClient()</c> reads.</summary>
    private const string DefaultConnection = "ActorCluster";

    /// <summary>
    /// Adds a cluster whose nodes are processes on free ports, named <c>NAME-n1</c> and so on. Their first start installs
    /// <c>ActorCluster.Tool</c> under the AppHost's <c>obj</c> folder. Publishing deploys no nodes, and asks for the parameter
    /// <c>NAME-connection</c> instead.
    /// </summary>
    /// <param name="builder">The AppHost's builder.</param>
    /// <param name="name">The name of the resource.</param>
    /// <param name="nodes">The number of nodes, from 1 to 9. Three tolerate one stopped node.</param>
    /// <exception cref="ArgumentOutOfRangeException">The number of nodes is out of range.</exception>
    public static IResourceBuilder<ActorClusterResource> AddActorCluster(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int nodes = 1)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nodes, MaxNodes);
        if (builder.ExecutionContext.IsRunMode)
        {
            return LocalCluster.AddTo(builder, name, nodes);
        }

        var connection = builder.AddParameter($"{name}-connection", secret: true);
        return builder.AddResource(new ActorClusterResource(name, [], ReferenceExpression.Create($"{connection.Resource}")));
    }

    /// <summary>Keeps the data in this folder from one run to the next. The number of nodes must then stay the same.</summary>
    public static IResourceBuilder<ActorClusterResource> WithDataDirectory(this IResourceBuilder<ActorClusterResource> cluster, string path)
    {
        cluster.Resource.DataDirectory = cluster.FullPath(path);
        return cluster;
    }

    /// <summary>Gives all nodes a HOCON file, for example with read models. It must not list members or turn on TLS.</summary>
    public static IResourceBuilder<ActorClusterResource> WithSettingsFile(this IResourceBuilder<ActorClusterResource> cluster, string path)
    {
        cluster.Resource.SettingsFile = cluster.FullPath(path);
        return cluster;
    }

    /// <summary>Runs the nodes from an <c>actorcluster</c> executable or an <c>ActorCluster.Server.dll</c>, and installs nothing.</summary>
    public static IResourceBuilder<ActorClusterResource> WithProgram(this IResourceBuilder<ActorClusterResource> cluster, string path)
    {
        var program = cluster.Resource.Program = cluster.FullPath(path);
        foreach (var node in cluster.Resource.Nodes)
        {
            cluster.ApplicationBuilder.CreateResourceBuilder(node).WithCommand(Dotnet.IsNeededBy(program) ? Dotnet.Path : program);
        }

        return cluster;
    }

    /// <summary>
    /// Passes the cluster's connection string under its own name, and also as <c>ActorCluster</c>, where <c>AddActorClusterClient()</c>
    /// finds it. With a <c>connectionName</c>, Aspire's own overload passes it under that name only.
    /// </summary>
    /// <exception cref="InvalidOperationException">The resource already references another cluster in this way.</exception>
    public static IResourceBuilder<T> WithReference<T>(this IResourceBuilder<T> builder, IResourceBuilder<ActorClusterResource> cluster)
        where T : IResourceWithEnvironment
    {
        if (builder.Resource.TryGetLastAnnotation<DefaultCluster>(out var earlier) && earlier.Cluster != cluster.Resource)
        {
            throw new InvalidOperationException(
                $"'{builder.Resource.Name}' already references the cluster '{earlier.Cluster.Name}'. "
                + $"Give its reference to '{cluster.Resource.Name}' a connectionName.");
        }

        return builder.WithAnnotation(new DefaultCluster(cluster.Resource))
            .WithReference(cluster, connectionName: cluster.Resource.Name)
            .WithEnvironment($"ConnectionStrings__{DefaultConnection}", cluster.Resource.ConnectionStringExpression);
    }

    private static string FullPath(this IResourceBuilder<ActorClusterResource> cluster, string path)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        return Path.GetFullPath(path, cluster.ApplicationBuilder.AppHostDirectory);
    }

    private sealed record DefaultCluster(ActorClusterResource Cluster) : IResourceAnnotation;
}
