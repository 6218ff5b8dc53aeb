using ActorCluster.Sagas;
using ActorCluster.Sagas.Calls;
using Akka.Event;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>Each <see cref="CodeCalls"/> stands for a process. One whose step never returns has ended during that step.</summary>
public sealed class FatalCallsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
    private readonly SetClock _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly SagaWarnings _warnings;

    public FatalCallsTests() => _warnings = new(_time, NoLogger.Instance);

    private string Notes => Path.Combine(_folder, "notes");

    public void Dispose()
    {
        _stop.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_step_waits_after_two_ends_of_the_process_and_other_steps_do_not()
    {
        await EndDuringStepAsync(_stop.Token);
        await EndDuringStepAsync(_stop.Token);
        var calls = StartProcess();

        var refusal = await Assert.ThrowsAsync<BreakerOpenException>(() => CallAsync(calls, "s"));
        Assert.InRange((refusal.RetryAt - _time.GetUtcNow()).TotalSeconds, 15, 30);
        Assert.Contains("keeps ending during step 'pay'", Assert.Single(_warnings.Current(withCauses: false)));
        Assert.Equal("done", await CallAsync(calls, "other"));

        _time.Now = refusal.RetryAt;
        Assert.Equal("done", await CallAsync(calls, "s"));
        Assert.Empty(_warnings.Current(withCauses: false));
        Assert.Equal(0, CallNotesTests.Open(Notes, _time).Inherited);
    }

    [Fact]
    public async Task A_node_holds_back_a_saga_during_whose_condition_it_has_ended_twice()
    {
        var definition = SagaDefinition.Named("order").WithStepTimeout(Timeout.InfiniteTimeSpan)
            .Step("pay", (_, token) => new TaskCompletionSource<string>().Task.WaitAsync(token)).When(_ => true);
        await using var cluster = await LocalCluster.OpenAsync(Path.Combine(_folder, "data"), [new("n1")], "", definition);
        var node = cluster.Nodes[0];
        (await node.Sagas.StartAsync("s", "order", "{}")).EnsureSuccess();
        var saga = await node.Sagas.FindAsync("s", Consistency.Linearizable);
        await cluster.KillAsync(node);
        for (var ends = 0; ends < 2; ends++)
        {
            var file = Path.Combine(node.Settings.DataDirectory, "saga-calls");
            new FatalCalls(CallNotesTests.At(file), _warnings, TimeProvider.System, NoLogger.Instance)
                .BeginDecision(saga!, _stop.Token);
        }

        await cluster.StartNodesAsync([node.Name]);
        await Eventually.HoldsAsync(
            "it warns", () => cluster.Nodes[0].Replica.Status().Warnings.Any(text => text.Contains("during step 'pay'")));
        Assert.Empty(cluster.Nodes[0].Replica.SagaService.Calls.Running);
    }

    [Fact]
    public async Task A_node_notes_only_the_calls_that_it_has_taken_over()
    {
        var calls = 0;
        var definition = SagaDefinition.Named("order").WithStepTimeout(Timeout.InfiniteTimeSpan).Step("pay", (_, token) =>
        {
            Interlocked.Increment(ref calls);
            return new TaskCompletionSource<string>().Task.WaitAsync(token);
        });
        await using var cluster = await LocalCluster.OpenAsync(Path.Combine(_folder, "data"), [new("n1")], "", definition);
        (await cluster.Nodes[0].Sagas.StartAsync("old", "order", "{}")).EnsureSuccess();
        await Eventually.HoldsAsync("the step runs", () => Volatile.Read(ref calls) == 1);
        await cluster.KillAsync(cluster.Nodes[0]);
        await cluster.StartNodesAsync([new("n1")]);
        await Eventually.HoldsAsync("the step runs again", () => Volatile.Read(ref calls) == 2);

        (await cluster.Nodes[0].Sagas.StartAsync("new", "order", "{}")).EnsureSuccess();
        await Eventually.HoldsAsync("both steps run", () => Volatile.Read(ref calls) == 3);
        var notes = Path.Combine(cluster.Nodes[0].Settings.DataDirectory, "saga-calls");
        await Eventually.HoldsAsync("one call is noted", () => CallNotesTests.Open(notes, TimeProvider.System).Inherited == 1);
    }

    [Fact]
    public async Task An_orderly_stop_does_not_count_even_if_the_step_ignores_it()
    {
        for (var stops = 0; stops < 2; stops++)
        {
            using var stop = new CancellationTokenSource();
            await EndDuringStepAsync(stop.Token);
            await stop.CancelAsync();
        }

        Assert.Equal("done", await CallAsync(StartProcess(), "s"));
    }

    private static SagaStepContext Repeated(string saga) =>
        new(saga, "pay", 1, $"{saga}/0/action", "{}", new Dictionary<string, string>())
        {
            IsTakenOver = true,
            Saga = new(saga, "order", default, default, ["pay"], default, 0, 1, 0, [], [], 0, 0),
        };

    private CodeCalls StartProcess() =>
        new(NoLogger.Instance) { Fatal = new(CallNotesTests.At(Notes), _warnings, _time, NoLogger.Instance) };

    private Task<string> CallAsync(CodeCalls calls, string saga) =>
        calls.RunAsync((_, _) => Task.FromResult("done"), Repeated(saga), _stop.Token);

    private async Task EndDuringStepAsync(CancellationToken stop)
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await await Task.WhenAny(begun.Task, StartProcess().RunAsync(NeverAsync, Repeated("s"), stop));

        Task<string> NeverAsync(SagaStepContext step, CancellationToken token)
        {
            begun.SetResult();
            return new TaskCompletionSource<string>().Task;
        }
    }
}
