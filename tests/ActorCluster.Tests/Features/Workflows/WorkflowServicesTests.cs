using ActorCluster.Admission;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Commits;
using ActorCluster.Core.Events;
using ActorCluster.Core.Workflows;
using ActorCluster.Tests.Sagas;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Protocol;
using ActorCluster.Workflows.Routes;
using Google.Protobuf;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows;

/// <summary>The services of workflows, constructed from their parts without a node.</summary>
public sealed class WorkflowServicesTests : PatientTestKit
{
    private readonly ServiceBench _bench;
    private readonly TaskHubService _hub;
    private readonly InstanceEndpoint _instances;
    private readonly ResponseEndpoint _responses;
    private readonly WorkersService _workers;
    private readonly WorkflowsApi _api;

    public WorkflowServicesTests()
    {
        _bench = new ServiceBench(Sys);
        var settings = _bench.Settings;

        // The bench has no leader, and a worker's stream ends after this long without one.
        var patient = settings.Workflows with { WorkerTimeout = TimeSpan.FromHours(1) };
        var service = new WorkflowService(_bench, patient, settings.Requests.MaxBytes, TimeProvider.System, NoGuard.Instance);
        _bench.Applied += () => service.Sessions.Values.ToList().ForEach(session => session.Wake());
        var capacity = new NodeCapacity(
            settings, _bench.View, (query, token) => _bench.ReadAsync(query!, Consistency.Local, token), _bench.ExecuteAsync);
        _hub = new(service, _bench.View, _ => null);
        _instances = new(service, _bench.Gate);
        var commits = new StepCommits(new(settings.Requests, service), _bench.Gate, _bench, capacity);
        _responses = new(new(service), commits, _bench.Gate);
        _workers = new(service, _responses);
        _api = new(_bench, service);
    }

    [Fact]
    public async Task A_worker_runs_an_instance_that_commits_an_event_and_completes()
    {
        const string commit = """{"publish": [{"topic": "orders", "events": [{"type": "placed", "data": 1}]}]}""";
        var stream = _bench.Call();
        var working = _hub.GetWorkItems(new(), responseStream: null!, stream);
        await _instances.Start(new(new P.CreateInstanceRequest { InstanceId = "o-1", Name = "Order" }), _bench.Call().Unary);

        var first = await NextTurnAsync(stream, new() { ScheduleTask = new() { Name = WorkflowNames.Commit, Input = commit } });
        await _responses.CompleteTurn(new(first), _bench.Call().Unary);
        var end = new P.CompleteOrchestrationAction { OrchestrationStatus = P.OrchestrationStatus.Completed, Result = "42" };
        var last = await NextTurnAsync(stream, new() { Id = 1, CompleteOrchestration = end });
        var batch = new Completions { Items = { new Completion { Turn = last.ToByteString() } } };
        await _workers.CompleteWork(new(batch), _bench.Call().Unary);

        var request = new P.GetInstanceRequest { InstanceId = "o-1", GetInputsAndOutputs = true };
        var found = Assert.IsType<P.GetInstanceResponse>(await _instances.Get(new(request), _bench.Call().Unary));
        Assert.Equal("42", found.OrchestrationState.Output);
        var shown = await _bench.Call().JsonAsync(_api.ShowAsync, new { id = "o-1" });
        Assert.Equal("completed", shown.GetProperty("status").GetString());
        var read = await _bench.ReadAsync(new EventsQuery("orders", new Offset(1), 10, 1000), Consistency.Local, default);
        Assert.Equal("placed", Assert.Single(((EventsResult)read.Result!).Events).Type);
        await stream.CancelAsync(working);
    }

    /// <summary>Waits for the next turn, and returns a response to it.</summary>
    private static async Task<P.OrchestratorResponse> NextTurnAsync(BenchCall stream, P.OrchestratorAction action)
    {
        while (true)
        {
            if (await stream.NextAsync(P.WorkItem.Parser) is { OrchestratorRequest: { } turn } item)
            {
                return new() { InstanceId = turn.InstanceId, CompletionToken = item.CompletionToken, Actions = { action } };
            }
        }
    }
}
