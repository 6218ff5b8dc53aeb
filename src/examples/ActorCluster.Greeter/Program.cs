// The service of ../ActorCluster.AppHost, which passes it the cluster's connection string.
using ActorCluster.Client;
using ActorCluster.Hosting;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddActorClusterClient();
builder.Services.AddActorClusterService("greeter");

var app = builder.Build();
app.MapGet("/", () => "Open /hello/YOUR-NAME");
app.MapGet("/hello/{name}", async (string name, IActorCluster cluster) =>
    $"Hello {name}, you are visitor {await cluster.Topics.PublishAsync(name, new Visited(name))}");
app.MapHealthChecks("/health");
app.Run();

[Topic("visits")]
internal sealed record Visited(string Name);
