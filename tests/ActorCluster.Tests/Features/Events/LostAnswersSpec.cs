using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Events.Webhooks;
using ActorCluster.Settings;
using ActorCluster.Tests.Client;
using ActorCluster.Tests.Sagas;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Xunit;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Tests.Events;

/// <summary>Members in a node whose calls fail. With one attempt, any attempt that is charged shows as a dead letter.</summary>
public sealed class LostAnswersSpec : PatientTestKit, IAsyncLifetime
{
    private static readonly EventSettings Settings = new(TimeSpan.FromSeconds(30), 10, 1000);

    private readonly FakeReplica _replica;
    private readonly TopicService _topics;

    public LostAnswersSpec()
    {
        _replica = new FakeReplica(Sys);
        _topics = new TopicService(_replica, new Signals(), Settings, TimeProvider.System);
    }

    public async Task InitializeAsync()
    {
        await _topics.ConfigureGroupAsync("t", "g", new() { MaxAttempts = 1 });
        (await _topics.PublishAsync("t", [new NewEvent("", "", "1"u8.ToArray())])).EnsureSuccess();
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_member_at_a_node_that_is_far_behind_uses_no_attempts()
    {
        var behind = new TopicService(new FarBehind(_replica, calls: 3), new Signals(), Settings, TimeProvider.System);
        await using var events = new ServiceGroupCalls(behind, "t", "g", "m").Share().GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync().AsTask().WaitAsync(LocalCluster.Patience));
        Assert.Equal(1, events.Current.Delivery);
    }

    [Fact]
    public async Task A_refusal_that_is_wrong_and_ends_the_loop_counts_as_a_failed_attempt()
    {
        await Assert.ThrowsAsync<CommandFailedException>(async () =>
        {
            await foreach (var each in new ServiceGroupCalls(_topics, "t", "g", "m").Share())
            {
                await each.RefuseAsync("later", TimeSpan.FromSeconds(-1));
            }
        });
        Assert.Equal(1, Assert.Single(await _topics.ListGroupsAsync("t")).DeadLetters);
    }

    [Fact]
    public async Task An_exclusive_member_that_ends_does_not_make_its_deleted_group_again()
    {
        await Assert.ThrowsAsync<CommandFailedException>(async () =>
        {
            await foreach (var each in new ServiceGroupCalls(_topics, "t", "alone", "m").Consume())
            {
                await _topics.ChangeAsync(new DeleteGroup("t", "alone"));
                await each.AcknowledgeAsync();
            }
        });
        Assert.Equal("g", Assert.Single(await _topics.ListGroupsAsync("t")).Group);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_exclusive_member_that_is_canceled_in_a_fetch_releases_its_events_unless_the_group_is_deleted(bool isDeleted)
    {
        var replica = new CanceledOnce(_replica, () => isDeleted ? _topics.ChangeAsync(new DeleteGroup("t", "x")) : Task.CompletedTask);
        var events = new ServiceGroupCalls(new(replica, new Signals(), Settings, TimeProvider.System), "t", "x", "m").Consume();

        await Assert.ThrowsAsync<OperationCanceledException>(async () => await events.FirstAsync());

        Assert.Equal(isDeleted ? [30_000] : [30_000, 1], replica.HoldsMs);
    }

    [Fact]
    public async Task A_web_hook_posts_the_events_of_a_lost_answer()
    {
        await using var hook = await ScriptedNode.StartAsync(HttpProtocols.Http1, _ => Task.CompletedTask);
        await _topics.ConfigureGroupAsync("t", "g", new() { MaxAttempts = 1, Webhook = new($"http://{hook.Address}/", "secret") });
        var group = _replica.Ask<WebhookResult>(new WebhookQuery("t", "g")).Group!;
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var stop = new CancellationTokenSource();
        _replica.FailNext(Code.OutcomeUnknown, isApplied: true);

        var sending = new WebhookSender(_topics.Calls, ResourcesOf(http), NoGuard.Instance, group).RunAsync(stop.Token);

        await Eventually.HoldsAsync("the event is done", async () => await _topics.ListGroupsAsync("t") is [{ Lag: 0 }]);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
        Assert.Single(hook.Calls);
    }

    [Fact]
    public async Task A_web_hook_does_not_repeat_a_refusal_for_the_next_delivery()
    {
        var replica = new RefusalLostOnce(_replica);
        await using var hook = await ScriptedNode.StartAsync(HttpProtocols.Http1, ScriptedNode.Json(400, "{}"));
        var options = new GroupOptions { MaxAttempts = 2, BackoffMs = 0, Webhook = new($"http://{hook.Address}/", "secret") };
        await _topics.ConfigureGroupAsync("t", "g", options);
        var group = _replica.Ask<WebhookResult>(new WebhookQuery("t", "g")).Group!;
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var stop = new CancellationTokenSource();
        var calls = new GroupCalls(replica, new Signals(), Settings, TimeProvider.System);

        var sending = new WebhookSender(calls, ResourcesOf(http), NoGuard.Instance, group).RunAsync(stop.Token);

        await replica.Repeated.Task.WaitAsync(LocalCluster.Patience);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
        Assert.Equal(0, Assert.Single(await _topics.ListGroupsAsync("t")).DeadLetters);
    }

    private static WebhookResources ResourcesOf(HttpClient http) =>
        new(http, new MemoryBudget(long.MaxValue, TimeProvider.System), new WebhookTroubles(TimeProvider.System), KeyPrefix: "");

    /// <summary>Its first refusal is committed, the member receives the event again, and then the refusal's answer is lost.</summary>
    private sealed class RefusalLostOnce(FakeReplica replica) : IReplica
    {
        private ReadOnlyMemory<byte> _receive;
        private int _settlements;

        public NodeId Name => replica.Name;

        public TaskCompletionSource Repeated { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
        {
            var operation = Admitted.Of(command).Operations[0].Value;
            var answer = await replica.ExecuteAsync(command, cancellationToken);
            if (operation is ReceiveEvents receive)
            {
                var again = TopicChangeTranslation.OperationOf(receive with { Rejoin = false });
                _receive = ActorCluster.Machine.CommandBytes.Of(DateTimeOffset.UtcNow, again);
            }
            else if (++_settlements == 1)
            {
                await replica.ExecuteAsync(_receive, cancellationToken);
                return Failures.Of(Code.OutcomeUnknown, "lost");
            }
            else
            {
                Repeated.TrySetResult();
            }

            return answer;
        }

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
            replica.ReadAsync(query, level, cancellationToken);
    }

    /// <summary>Its first fetch is committed, but the caller gives up before the answer.</summary>
    private sealed class CanceledOnce(FakeReplica replica, Func<Task> meanwhile) : IReplica
    {
        public NodeId Name => replica.Name;

        public List<long> HoldsMs { get; } = [];

        public async Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
        {
            HoldsMs.Add(ActorCluster.Machine.Wire.Command.Parser.ParseFrom(command.Span).Operations[0].Fetch.RedeliverAfterMs);
            var answer = await replica.ExecuteAsync(command, cancellationToken);
            await meanwhile();
            return HoldsMs.Count == 1 ? throw new OperationCanceledException() : answer;
        }

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
            replica.ReadAsync(query, level, cancellationToken);
    }

    /// <summary>For some calls it confirms no read, and its commands are committed without an answer.</summary>
    private sealed class FarBehind(FakeReplica replica, int calls) : IReplica
    {
        public NodeId Name => replica.Name;

        public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
        {
            if (calls-- > 0)
            {
                replica.FailNext(Code.OutcomeUnknown, isApplied: true);
            }

            return replica.ExecuteAsync(command, cancellationToken);
        }

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
            level.Consistency != Consistency.Local && calls-- > 0
                ? throw new ReadUnavailableException("far behind")
                : replica.ReadAsync(query, level, cancellationToken);
    }
}
