using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ActorCluster.Core.Sagas;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using ActorCluster.Server.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>An application with pages of its own and a node, which it maps under several paths.</summary>
public sealed class PageHost : IAsyncLifetime
{
    public const string Markup = "<img src=x onerror=alert(1)></td>&amp;'é";

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private WebApplication _application = null!;

    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>The sagas whose compensation works.</summary>
    public ConcurrentBag<string> Repaired { get; } = [];

    public ClusterNode Node => _application.Services.GetRequiredService<ClusterNode>();

    public string Own => $"http://{Node.Settings.Self.Http}";

    public string Application => _application.Urls.Single();

    public async Task InitializeAsync()
    {
        string[] at = [.. FreePorts.Take(4).Select(port => $"127.0.0.1:{port}")];
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls($"http://{at[3]}");
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["ActorCluster:Members:n1:Client"] = at[0],
            ["ActorCluster:Members:n1:Http"] = at[1],
            ["ActorCluster:Members:n1:Remoting"] = at[2],
            ["ActorCluster:DataDirectory"] = _folder,
            ["ActorCluster:Auth:BcryptCost"] = "4",
        });
        var order = SagaDefinition.Named("order")
            .Step(
                "reserve",
                (_, _) => Task.FromResult("""{"shelf":9007199254740993}"""),
                (step, _) => Repaired.Contains(step.SagaId) ? Task.FromResult("") : throw new SagaStepFailedException(Markup))
            .Step("pay", (_, _) => throw new SagaStepFailedException("the card has expired"));
        builder.Services.AddRoutingCore().AddActorCluster(options => options.AddSaga(order).Hocon =
            """actorcluster.read-models.notes { topic = notes, table = notes, key = id, columns.id { path = "$.id", type = TEXT } }""");
        _application = builder.Build();
        _application.MapActorCluster("/ops/cluster").AllowAnonymous();
        _application.MapActorCluster("/").AllowAnonymous();
        _application.MapActorCluster("/taken").AllowAnonymous();
        _application.MapGet("/taken", () => "the shop");
        _application.MapFallback(() => Results.Content("the shop", "text/html"));
        await _application.StartAsync();
        await Node.WhenServing.WaitAsync(TimeSpan.FromSeconds(30));
    }

    public async Task StartStuckSagaAsync(string id)
    {
        (await Node.Sagas.StartAsync(id, "order", "{}")).EnsureSuccess();
        Assert.Equal(SagaStatus.Stuck, (await Node.Sagas.WhenEndedAsync(id))!.Status);
    }

    public async Task<JsonNode> PostAsync(string path, string json)
    {
        using var response = await Http.PostAsync(Own + path, new StringContent(json));
        var answer = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, answer);
        return JsonNode.Parse(answer)!;
    }

    public async Task DisposeAsync()
    {
        Http.Dispose();
        await _application.StopAsync();
        await _application.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
