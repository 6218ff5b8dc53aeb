using System.Collections.Concurrent;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Sagas.Calls;

/// <summary>The first charge ignores its token, and returns only once the saga has tried to refund it.</summary>
[Collection(nameof(SagaHost))]
public sealed class LateActionTests(SagaHost host)
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(500);

    private readonly string _name = Guid.NewGuid().ToString("N");
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<string> _books = [];

    private SagaDefinition Paying => SagaDefinition.Named(_name).WithStepTimeout(Short).WithMaxAttempts(1).Step("pay", ChargeAsync, Refund);

    [Fact]
    public async Task After_a_timeout_the_compensation_waits_and_gets_the_late_output()
    {
        await host.Node.BeginAsync(Paying);
        await AssertRefundIsLastAsync(host.Node, _name, "1");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task After_a_cancel_the_compensation_waits_with_and_without_a_plan(int version)
    {
        await host.Node.BeginAsync(Paying.WithVersion(version));
        await _begun.Task.WaitAsync(SagaHost.Patience);
        (await host.Node.Sagas.Interventions.CancelAsync(_name)).EnsureSuccess();
        await AssertRefundIsLastAsync(host.Node, _name, "1");
    }

    [Fact]
    public async Task After_the_deadline_of_a_child_the_compensation_waits()
    {
        host.Node.Sagas.Registry.Register(Paying.WithMaxAttempts(2).WithBackoff(TimeSpan.FromHours(1), TimeSpan.FromHours(1)));
        await host.Node.BeginAsync(SagaDefinition.Named($"{_name}-parent").Child("c", _name, timeout: Short));
        await AssertRefundIsLastAsync(host.Node, $"{_name}-parent:c", "1");
    }

    [Fact]
    public async Task After_a_retry_has_succeeded_the_compensation_waits_for_the_first_attempt()
    {
        await host.Node.BeginAsync(Paying.WithMaxAttempts(2).Step("ship", (_, _) => throw new SagaStepFailedException("no")));
        await AssertRefundIsLastAsync(host.Node, _name, "2");
    }

    [Fact]
    public async Task The_next_leader_waits_for_the_action_at_the_former_one_and_has_the_same_state()
    {
        ConcurrentQueue<Guid> ids = [];
        var definition = SagaDefinition.Named<Payment>(_name).With(saga => saga.WithStepTimeout(Timeout.InfiniteTimeSpan))
            .Step("pay", PayAsync, (_, step, token) => Refund(step, token))
            .Step("ship", (_, _, _) => throw new SagaStepFailedException("no"));
        await using var cluster = await LocalCluster.StartAsync("", definition.Build());
        var former = await cluster.LeaderAsync();
        var next = cluster.Nodes.First(node => node != former);
        (await next.Sagas.StartAsync(_name, _name, "{}")).EnsureSuccess();
        await _begun.Task.WaitAsync(SagaHost.Patience);

        await former.TransferLeadershipAsync(next.Name);

        await AssertRefundIsLastAsync(next, _name, "{}");
        Assert.Single(ids.Distinct());

        async Task<Payment> PayAsync(Payment payment, SagaStepContext step, CancellationToken token)
        {
            ids.Enqueue(payment.Id);
            await ChargeAsync(step, token);
            return payment;
        }
    }

    private async Task AssertRefundIsLastAsync(ClusterNode node, string id, string output)
    {
        var waiting = await node.UntilAsync(id, saga => saga.History.Any(entry => entry is { Compensating: true, Step: 0 }));
        _released.SetResult();

        Assert.Contains(waiting.History, entry => entry.Compensating && entry.Error.Contains("still running", StringComparison.Ordinal));
        Assert.Equal(SagaStatus.Compensated, (await node.EndAsync(id)).Status);
        Assert.Equal(["charge", $"refund {output}"], _books);
    }

    private async Task<string> ChargeAsync(SagaStepContext step, CancellationToken token)
    {
        if (_begun.TrySetResult())
        {
            await _released.Task;
            _books.Enqueue("charge");
        }

        return $"{step.Attempt}";
    }

    private Task<string> Refund(SagaStepContext step, CancellationToken token)
    {
        _books.Enqueue($"refund {step.Outputs.GetValueOrDefault("pay")}");
        return Task.FromResult("");
    }

    private sealed record Payment
    {
        public Guid Id { get; init; } = Guid.NewGuid();
    }
}
