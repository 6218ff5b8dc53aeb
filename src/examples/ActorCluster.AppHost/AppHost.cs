// Starts three nodes and a service. Stop a node in Aspire's dashboard, and the service keeps counting its visitors.
using System.Reflection;

var builder = DistributedApplication.CreateBuilder(args);
var cluster = builder.AddActorCluster("cluster", nodes: 3).WithDataDirectory(builder.Configuration["Data"] ?? "data");
builder.AddDotnetProject("greeter", "../ActorCluster.Greeter")
    .WithHttpEndpoint()
    .WithHttpHealthCheck("/health")
    .WithReference(cluster)
    .WaitFor(cluster);

// Runs the nodes that this repository builds. An AppHost that uses the package does not need these two lines.
var configuration = typeof(Program).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
cluster.WithProgram($"../../ActorCluster.Server/bin/{configuration}/net11.0/ActorCluster.Server.dll");

builder.Build().Run();
