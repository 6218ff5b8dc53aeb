using System.Threading.Channels;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Transport;
using ActorCluster.Workflows.Values;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>
/// Gives the same turns of generated programs to the SDK's own worker and to ours. Only the tags of scopes and stack traces may differ.
/// No instance is canceled, because ours then refuses steps that the SDK's takes.
/// </summary>
public sealed class SameAsSdkTests
{
    private const int MaxTurns = 40;

    private static readonly string[] ScopeTags = ["actorcluster.scope", "actorcluster.undoes", "actorcluster.too-late"];
    private static readonly ClusterDataConverter Values = new(ValueSerializer.Default);

    [Fact]
    public async Task Both_workers_answer_each_turn_alike()
    {
        var (plain, ours) = (new ScriptedNode(), new ScriptedNode());
        using var plainHost = await StartAsync(services => services.AddDurableTaskWorker().AddTasks(Register)
            .UseGrpc(options => options.CallInvoker = plain).Configure(options => options.DataConverter = Values));
        using var ourHost = await StartAsync(services =>
            services.AddSingleton(host => new ClusterChannel(host, ours, Values)).CopyMessages()
                .AddSingleton(new ServiceIdentity("shop", new())).AddSingleton(new ServiceClaims(new("shop", []))).AddWorkflows(Register));
        HashSet<string> seenTags = [];

        foreach (var seed in Tier.Seeds(1, Tier.Pick(200, 5000)))
        {
            var history = new ScriptedHistory(seed);
            for (var turn = 0; turn < MaxTurns && history.NextTurn() is { } request; turn++)
            {
                var (expected, actual) = (await plain.RunAsync(request), await ours.RunAsync(request));
                seenTags.UnionWith(Strip(actual));
                Assert.Empty(Strip(expected));
                Assert.True(expected.Equals(actual), $"seed {seed}, turn {turn}\nthe SDK's: {expected}\nours:      {actual}");
                history.Record(request, expected);
            }
        }

        Assert.Equal(ScopeTags.Order(), seenTags.Order());
        await Task.WhenAll(plainHost.StopAsync(), ourHost.StopAsync());
    }

    private static void Register(DurableTaskRegistry tasks) => tasks.AddOrchestratorFunc<int, string>("flow", GeneratedProgram.RunAsync);

    private static async Task<IHost> StartAsync(Action<IServiceCollection> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        configure(builder.Services);
        var host = builder.Build();
        await Task.Run(() => host.StartAsync());
        return host;
    }

    /// <summary>Returns the tags that it has removed.</summary>
    private static List<string> Strip(P.OrchestratorResponse response)
    {
        List<string> removed = [];
        foreach (var action in response.Actions)
        {
            var tags = action.ScheduleTask?.Tags ?? action.CreateSubOrchestration?.Tags;
            removed.AddRange(ScopeTags.Where(tag => tags?.Remove(tag) == true));
            for (var failure = action.CompleteOrchestration?.FailureDetails; failure is not null; failure = failure.InnerFailure)
            {
                failure.StackTrace = null;
            }
        }

        return removed;
    }

    /// <summary>Records actions as a node would, and lets the seed choose which of them end next, and how.</summary>
    private sealed class ScriptedHistory(int seed)
    {
        private const string CommitResult = """{"revision":1,"batches":[]}""";

        private readonly Random _random = new(seed);
        private readonly List<P.HistoryEvent> _past = [];
        private readonly List<P.OrchestratorAction> _open = [];
        private DateTime _now = new(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        private bool _hasEnded;

        public P.OrchestratorRequest? NextTurn()
        {
            _now = _now.AddDays(1);
            var start = new P.ExecutionStartedEvent
            {
                Name = "flow",
                Input = $"{seed}",
                OrchestrationInstance = new() { InstanceId = "a", ExecutionId = "e" },
            };
            List<P.HistoryEvent> events = _past.Count == 0
                ? [new() { ExecutionStarted = start }]
                : [.. Enumerable.Range(0, _random.Next(1, 3)).Select(_ => NextEvent())];
            events.Insert(0, new() { OrchestratorStarted = new() });
            events.ForEach(each => Stamp(each, id: -1));
            return _hasEnded ? null : new() { InstanceId = "a", ExecutionId = "e", PastEvents = { _past }, NewEvents = { events } };
        }

        public void Record(P.OrchestratorRequest turn, P.OrchestratorResponse response)
        {
            _past.AddRange(turn.NewEvents);
            _hasEnded = response.Actions.Any(action => action.CompleteOrchestration is not null);
            foreach (var action in response.Actions.Where(action => action.CompleteOrchestration is null))
            {
                _past.Add(Stamp(EventOf(action), action.Id));
                _open.AddRange(action.SendEvent is null ? [action] : []);
            }
        }

        private static P.HistoryEvent EventOf(P.OrchestratorAction action) => action switch
        {
            { ScheduleTask: { } task } => new() { TaskScheduled = new() { Name = task.Name } },
            { CreateSubOrchestration: { } child } =>
                new() { SubOrchestrationInstanceCreated = new() { Name = child.Name, InstanceId = child.InstanceId } },
            { CreateTimer: { } timer } => new() { TimerCreated = new() { FireAt = timer.FireAt } },
            _ => new() { EventSent = new() { Name = action.SendEvent.Name, InstanceId = action.SendEvent.Instance.InstanceId } },
        };

        private P.HistoryEvent Stamp(P.HistoryEvent item, int id)
        {
            item.EventId = id;
            item.Timestamp = Timestamp.FromDateTime(_now);
            return item;
        }

        private P.HistoryEvent NextEvent()
        {
            if (_open.Count == 0 || _random.Next(8) == 0)
            {
                return new() { EventRaised = new() { Name = "go", Input = "\"go\"" } };
            }

            var action = _open[_random.Next(_open.Count)];
            _open.Remove(action);
            var id = action.Id;
            var failure = _random.Next(3) == 0 ? new P.TaskFailureDetails { ErrorType = "Broken", ErrorMessage = "it broke" } : null;
            var isCommit = action.ScheduleTask?.Name.StartsWith(WorkflowExtensions.CommitActivity, StringComparison.Ordinal) == true;
            var result = isCommit ? CommitResult : $"\"r{id}\"";
            return (action, failure) switch
            {
                ({ CreateTimer: { } timer }, _) => new() { TimerFired = new() { TimerId = id, FireAt = timer.FireAt } },
                ({ ScheduleTask: not null }, null) => new() { TaskCompleted = new() { TaskScheduledId = id, Result = result } },
                ({ ScheduleTask: not null }, _) => new() { TaskFailed = new() { TaskScheduledId = id, FailureDetails = failure } },
                (_, null) => new() { SubOrchestrationInstanceCompleted = new() { TaskScheduledId = id, Result = result } },
                _ => new() { SubOrchestrationInstanceFailed = new() { TaskScheduledId = id, FailureDetails = failure } },
            };
        }
    }

    /// <summary>Hands one turn at a time to a worker.</summary>
    private sealed class ScriptedNode : CallInvoker, IAsyncStreamReader<P.WorkItem>
    {
        private readonly Channel<P.WorkItem> _turns = Channel.CreateUnbounded<P.WorkItem>();
        private readonly Channel<P.OrchestratorResponse> _responses = Channel.CreateUnbounded<P.OrchestratorResponse>();
        private int _count;

        public P.WorkItem Current { get; private set; } = new();

        public ValueTask<P.OrchestratorResponse> RunAsync(P.OrchestratorRequest turn)
        {
            _turns.Writer.TryWrite(new() { OrchestratorRequest = turn.Clone(), CompletionToken = $"{++_count}" });
            return _responses.Reader.ReadAsync();
        }

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            Current = await _turns.Reader.ReadAsync(cancellationToken);
            return true;
        }

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
        {
            if (request is P.OrchestratorResponse response)
            {
                _responses.Writer.TryWrite(response.Clone());
            }

            return FrequentCalls.CallOf(Task.FromResult(Activator.CreateInstance<TResponse>()));
        }

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            new((IAsyncStreamReader<TResponse>)(object)this, Task.FromResult(Metadata.Empty), () => default, () => [], () => { });

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();
    }
}
