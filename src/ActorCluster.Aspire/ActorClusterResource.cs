using Aspire.Hosting.ApplicationModel;

namespace ActorCluster.Aspire;

/// <summary>A cluster in an AppHost. It runs while any of its nodes runs, and is healthy while a majority serves.</summary>
public sealed class ActorClusterResource : Resource, IResourceWithConnectionString
{
    internal ActorClusterResource(string name, IReadOnlyList<ExecutableResource> nodes, ReferenceExpression connectionString)
        : base(name) => (Nodes, ConnectionStringExpression) = (nodes, connectionString);

    /// <summary>The node processes, with the endpoints <c>client</c>, <c>http</c> and <c>remoting</c>. Empty while publishing.</summary>
    public IReadOnlyList<ExecutableResource> Nodes { get; }

    /// <summary>The client addresses of all nodes, such as <c>Endpoints=127.0.0.1:2379,127.0.0.1:22379</c>.</summary>
    public ReferenceExpression ConnectionStringExpression { get; }

    /// <summary>An absolute path; null: the data is deleted when the AppHost stops.</summary>
    internal string? DataDirectory { get; set; }

    /// <summary>An absolute path; null: the defaults.</summary>
    internal string? SettingsFile { get; set; }

    /// <summary>An absolute path; null: the program is installed from NuGet.</summary>
    internal string? Program { get; set; }
}
