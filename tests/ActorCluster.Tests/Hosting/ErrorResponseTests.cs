using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.TestHost;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Hosting;

public sealed class ErrorResponseTests
{
    private readonly RecordedLog _log = new();
    private Func<IActorCluster, DurableTaskClient, HttpResponse, Task> _endpoint = null!;

    [Fact]
    public async Task Something_missing_gets_404_and_a_conflict_409()
    {
        await using var app = await StartAsync(services => services.UseActorClusterTestNode());
        await app.Services.GetRequiredService<ClusterTestClock>().SettleAsync();
        await StartWorkflowAsync(app.Services.GetRequiredService<DurableTaskClient>());

        await AssertAsync(app, "404 not_found", (cluster, _, _) => cluster.Sagas.StartAsync("none"));
        await AssertAsync(app, "404 not_found", (_, workflows, _) => workflows.CancelInstanceAsync("none"));
        await AssertAsync(app, "404 not_found", (_, workflows, _) => workflows.RaiseEventAsync("none", "approved"));
        await AssertAsync(app, "404 not_found", (_, workflows, _) => workflows.WaitForInstanceCompletionAsync("none"));
        await AssertAsync(app, "404 not_found", (_, workflows, _) => workflows.TerminateInstanceAsync("none"));
        await AssertAsync(app, "404 not_found", (_, workflows, _) => workflows.RestartAsync("none"));
        await AssertAsync(app, "404 not_found", (_, workflows, _) => workflows.RewindInstanceAsync("none", "fixed"));
        await AssertAsync(app, "404 not_found", (_, workflows, _) => workflows.GetOrchestrationHistoryAsync("none"));
        await AssertAsync(app, "409 conflict", (_, workflows, _) => StartWorkflowAsync(workflows));
        await AssertAsync(app, "409 conflict", (_, workflows, _) => workflows.RestartAsync("one"));
        await AssertAsync(app, "409 conflict", (_, workflows, _) => workflows.PurgeInstanceAsync("one"));
        await AssertAsync(app, "409 conflict", (_, workflows, _) => workflows.RewindInstanceAsync("one", "fixed"));
        await AssertAsync(app, "409 conflict", (_, workflows, _) => workflows.StartOrSignalAsync("other", "one", "approved"));
        await app.StopAsync();
    }

    [Fact]
    public async Task An_outage_gets_503_and_only_the_log_names_the_nodes()
    {
        var node = $"127.0.0.1:{LocalCluster.FreePorts(1)[0]}";
        await using var app = await StartAsync(services => services.AddActorClusterClient($"Endpoints={node};RetryFor=00:00:00.1"));

        await AssertAsync(app, "503 unavailable 1", (cluster, _, _) => cluster.Keys.PutAsync("a", "b"));
        await AssertAsync(app, "503 unavailable 1", (_, workflows, _) => StartWorkflowAsync(workflows));
        await AssertAsync(app, "503 unavailable 1", (_, workflows, _) => workflows.TerminateInstanceAsync("one"));
        await AssertAsync(app, "503 unavailable 1", (_, workflows, _) => workflows.GetOrchestrationHistoryAsync("one"));
        await AssertAsync(app, "503 outcome_unknown", (_, _, _) => throw new OutcomeUnknownException($"{node} was lost"));
        await AssertAsync(app, "503 no_space 1", (_, _, _) => throw new ActorClusterException(ErrorCodes.NoSpace, $"{node} is full"));
        Assert.Equal(6, _log.Lines.Count(line => line.Contains("GET / gets status 503") && line.Contains(node)));
    }

    [Fact]
    public async Task The_service_s_own_faults_pass()
    {
        await using var app = await StartAsync(services => services.AddActorClusterClient("127.0.0.1:1"));
        Exception[] faults =
        [
            new ActorClusterException(ErrorCodes.PermissionDenied, "the role lacks +topics/orders"),
            new RpcException(new Status(StatusCode.NotFound, "another gRPC service lacks it")),
            new InvalidOperationException("a bug", new ActorClusterException(ErrorCodes.NotFound, "it is missing")),
        ];

        await Assert.AllAsync(faults, async fault =>
        {
            _endpoint = (_, _, _) => throw fault;
            Assert.Same(fault, await Record.ExceptionAsync(() => app.GetTestClient().GetAsync("/")));
        });
    }

    [Fact]
    public async Task A_declared_refusal_gets_its_status_and_message()
    {
        await using var app = await StartAsync(Declare);

        await AssertAsync(app, "422 refused", (_, _, _) => throw new SoldOutException());
        await AssertAsync(app, "402 refused", (_, _, _) => throw new UnpaidException());
        await AssertAsync(app, "422 refused", (_, _, _) => throw new LateException());
        Assert.Contains("too late", await (await app.GetTestClient().GetAsync("/")).Content.ReadAsStringAsync());
        _endpoint = (_, _, _) => throw new DivideByZeroException();
        await Assert.ThrowsAsync<DivideByZeroException>(() => app.GetTestClient().GetAsync("/"));
        await app.StopAsync();
    }

    [Fact]
    public async Task A_response_that_has_begun_breaks_off()
    {
        await using var app = await StartAsync(services => services.AddActorClusterClient("127.0.0.1:1"));
        _endpoint = async (_, _, response) =>
        {
            await response.WriteAsync("[1, 2");
            await response.Body.FlushAsync();
            throw new ActorClusterException(ErrorCodes.Unavailable, "no leader");
        };

        await Assert.ThrowsAsync<HttpRequestException>(() => app.GetTestClient().GetAsync("/"));
    }

    private static void Declare(IServiceCollection services) => services.UseActorClusterTestNode()
        .AddActorClusterService("shop").AddRefusal<ArithmeticException>().AddRefusal<UnpaidException>(status: 402)
        .AddWorkflows(tasks => tasks.AddActivityFunc("nothing", _ => true)).AddOrdinaryOutcome<LateException>();

    private static Task<string> StartWorkflowAsync(DurableTaskClient workflows) =>
        workflows.ScheduleNewOrchestrationInstanceAsync("any", new StartOrchestrationOptions("one"));

    /// <summary>The expected text has the status, the code, and the seconds of Retry-After.</summary>
    private async Task AssertAsync(WebApplication app, string expected, Func<IActorCluster, DurableTaskClient, HttpResponse, Task> endpoint)
    {
        _endpoint = endpoint;
        using var response = await app.GetTestClient().GetAsync("/");
        var problem = (await response.Content.ReadFromJsonAsync<JsonNode>())!;
        Assert.Equal(expected, $"{(int)response.StatusCode} {problem["code"]} {response.Headers.RetryAfter}".TrimEnd());
        Assert.Equal("application/problem+json", response.Content.Headers.ContentType?.MediaType);
        Assert.DoesNotContain($"{IPAddress.Loopback}", problem.ToJsonString(), StringComparison.Ordinal);
    }

    private async Task<WebApplication> StartAsync(Action<IServiceCollection> addCluster)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseTestServer();
        builder.Services.AddRouting().AddSingleton<ILoggerProvider>(_log).AddWorkflowClient();
        addCluster(builder.Services);
        var app = builder.Build();
        app.UseActorClusterErrors();
        app.MapGet("/", (IActorCluster cluster, DurableTaskClient client, HttpResponse response) => _endpoint(cluster, client, response));
        await app.StartAsync();
        return app;
    }

    private sealed class SoldOutException : ArithmeticException;

    private sealed class UnpaidException : ArithmeticException;

    private sealed class LateException() : Exception("too late");
}
