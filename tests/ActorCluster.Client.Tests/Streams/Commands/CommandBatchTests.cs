using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Client.Commits.Batching;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Streams;
using Xunit;
using static ActorCluster.Tests.Client.Streams.Tills;

namespace ActorCluster.Tests.Client.Streams.Commands;

/// <summary>A first command's response is held back, so that the test's commands all wait for the same turn.</summary>
public sealed class CommandBatchTests : StreamsSuite, IDisposable
{
    private readonly TaskCompletionSource _isHeld = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _mayGoOn = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly RecordedRequests _requests;
    private readonly ActorClusterClient _client;
    private Func<string, Task> _responding = _ => Task.CompletedTask;

    public CommandBatchTests(StreamsHost fixture)
        : base(fixture)
    {
        _requests = new(fixture.Host)
        {
            Responding = name => name == "Publish" && _isHeld.TrySetResult() ? _mayGoOn.Task : _responding(name),
        };
        _client = _requests.NewClient();
    }

    private IAggregateStore<Copyable> Tills => _client.Streams.Of<Copyable>(Topic);

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Waiting_commands_decide_in_turn_and_share_appends()
    {
        var results = await Task.WhenAll(await TogetherAsync(() =>
            [.. Enumerable.Range(0, 100).Select(_ => Tills.UpdateAsync("k", till => [new Rung(1, $"{till!.Cash}")]))]));

        Assert.Equal(Enumerable.Range(11, 100), results.Select(each => each.State!.Cash).Order());
        Assert.Equal(Enumerable.Range(10, 100).Select(seen => $"{seen}"), (await StoredAsync()).Select(each => each.DataAs<Rung>()!.Note));
        Assert.InRange(_requests.Names.Count(name => name == "Publish"), 2, 90);
    }

    [Fact]
    public async Task Each_command_keeps_its_exception_request_cancellation_and_context()
    {
        var caller = new AsyncLocal<string>();
        using var canceled = new CancellationTokenSource();
        var commands = await TogetherAsync(() =>
        {
            Task<LoadedStream<Copyable?>>[] started =
            [
                RunAsync("first", "r1"), Tills.UpdateAsync("k", Refuse), RunAsync("repeat", "r1"),
                RunAsync("canceled", "r2", canceled.Token), RunAsync(new('x', 2 << 20), "r3"), RunAsync("last", "r4"),
            ];
            canceled.Cancel();
            return started;
        });

        await Assert.ThrowsAsync<ArithmeticException>(() => commands[1]);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => commands[3]);
        Assert.Equal(ErrorCodes.TooLarge, (await Assert.ThrowsAsync<ActorClusterException>(() => commands[4])).Code);
        await Task.WhenAll(commands[0], commands[2], commands[5]);
        Assert.Equal(["r1", "r4"], (await StoredAsync()).Select(each => each.Headers["actorcluster-request"]).Order());
        Assert.Contains("last", (await StoredAsync()).Select(each => each.DataAs<Rung>()!.Note));

        async Task<LoadedStream<Copyable?>> RunAsync(string name, string requestId, CancellationToken cancellation = default)
        {
            caller.Value = name;
            return await Tills.UpdateAsync("k", requestId, _ => [new Rung(1, caller.Value)], cancellation);
        }

        static IEnumerable<object> Refuse(Copyable? till) => throw new ArithmeticException();
    }

    [Fact]
    public async Task Each_event_is_in_its_own_callers_trace()
    {
        await Task.WhenAll(await TogetherAsync(() => [.. Enumerable.Range(0, 9).Select(number => RunAsync(isTraced: number % 3 != 1))]));

        Assert.All(await StoredAsync(), each =>
            Assert.Equal(each.DataAs<Rung>()!.Note, each.TraceContext == default ? "" : $"{each.TraceContext.TraceId}"));

        async Task<LoadedStream<Copyable?>> RunAsync(bool isTraced)
        {
            using var activity = isTraced ? new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start() : null;
            return await Tills.UpdateAsync("k", _ => [new Rung(1, $"{activity?.TraceId}")]);
        }
    }

    [Fact]
    public async Task A_refusal_counts_only_if_the_state_that_it_saw_is_stored()
    {
        // Another instance withdraws 5 directly after the turn's load. So the second command first sees 0, which is never stored.
        var loads = 0;
        _responding = name => name == "ReadStreams" && ++loads == 2 ? AppendAsync(new Rung(-5)) : Task.CompletedTask;

        var commands = await TogetherAsync(() => [WithdrawAsync(10), WithdrawAsync(5)]);

        await Assert.ThrowsAsync<ArithmeticException>(() => commands[0]);
        Assert.Equal(0, (await commands[1]).State!.Cash);
    }

    [Fact]
    public async Task A_shared_append_whose_response_is_lost_is_stored_once()
    {
        var appends = 0;
        _responding = name => name == "Publish" && appends++ == 0 ? throw new IOException("the response is lost") : Task.CompletedTask;

        var results = await Task.WhenAll(await TogetherAsync(() => [WithdrawAsync(1), WithdrawAsync(2), WithdrawAsync(3)]));

        Assert.Equal([2, 3, 4], results.Select(each => each.Version).Order());
        Assert.Equal(4, (await Tills.LoadAsync("k")).State!.Cash);
    }

    [Fact]
    public async Task A_known_message_ID_does_not_drop_or_shift_the_other_commands()
    {
        var known = NewEvent.For("k", new Rung(100)) with { MessageId = "once" };

        await Task.WhenAll(await TogetherAsync(() =>
            [Tills.UpdateAsync("k", _ => [known]), WithdrawAsync(1), Tills.UpdateAsync("k", _ => [known]), WithdrawAsync(2)]));

        Assert.True(await Tills.LoadAsync("k") is { Version: 4, State.Cash: 107 });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_slow_decision_lets_the_other_commands_pass(bool blocks)
    {
        _isHeld.SetResult();
        var isDeciding = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        // If its turn comes at once, the decision runs on its caller's thread.
        var slow = Task.Run(() => Tills.UpdateAsync("k", async till =>
        {
            isDeciding.TrySetResult();
            if (blocks)
            {
                _mayGoOn.Task.Wait();
            }

            await _mayGoOn.Task;
            return [new Rung(10 * (till?.Cash ?? 0))];
        }));
        await isDeciding.Task;

        await Tills.UpdateAsync("k", _ => [new Rung(1)]);
        _mayGoOn.SetResult();

        Assert.Equal(11, (await slow).State!.Cash);
    }

    /// <summary>At 20 ms for each, the last decision would begin after the test's timeout.</summary>
    [Fact]
    public async Task Slow_decisions_do_not_wait_for_each_other()
    {
        const int Commands = 10_000;
        _isHeld.SetResult();
        var deciding = 0;

        await Task.WhenAll(Enumerable.Range(0, Commands).Select(_ => Tills.UpdateAsync("k", async _ =>
        {
            if (Interlocked.Increment(ref deciding) == Commands)
            {
                _mayGoOn.SetResult();
            }

            await _mayGoOn.Task;
            return [];
        })));

        Assert.Equal(Commands, deciding);
    }

    [Fact]
    public async Task A_command_that_is_canceled_before_its_turns_append_is_not_stored()
    {
        _isHeld.SetResult();
        List<Proposal> proposals = [ProposalAt(0, isCanceled: false), ProposalAt(1, isCanceled: true), ProposalAt(2, isCanceled: false)];

        var results = await new StreamAppender(_client.Calls, logId: 0, unread: null).AppendAsync(proposals);

        Assert.Equal([AppendOutcome.Appended, AppendOutcome.Failed, AppendOutcome.Overtaken], results.Select(each => each.Outcome));
        Assert.Empty(await StoredAsync());

        Proposal ProposalAt(long version, bool isCanceled) =>
            new(EventWire.RequestOf(StreamEvents.BatchOf(Topic, "k", version, [new Rung(1)])), new(isCanceled))
            {
                HasOwnIds = false,
                IsAlone = false,
            };
    }

    [Fact]
    public async Task A_decision_sees_the_stored_offset_of_the_command_before_it()
    {
        _isHeld.SetResult();
        var tills = _client.Streams.Of<WithOffset>(Topic);

        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => tills.UpdateAsync("k", till => [new Rung(1, $"{till?.Offset ?? 0}")])));

        Assert.All(await StoredAsync(), each => Assert.Equal($"{each.Offset - 1}", each.DataAs<Rung>()!.Note));
    }

    [Fact]
    public async Task Three_instances_on_one_stream_lose_no_command()
    {
        ActorClusterClient[] instances = [NewInstance(), NewInstance(), NewInstance()];

        await Task.WhenAll(from instance in instances from caller in Enumerable.Range(0, 8) select CallAsync(instance));

        Array.ForEach(instances, instance => instance.Dispose());
        Assert.Equal(Enumerable.Range(1, 239).Select(seen => $"{seen}"), (await StoredAsync()).Select(each => each.DataAs<Rung>()!.Note));

        async Task CallAsync(ActorClusterClient instance)
        {
            for (var i = 0; i < 10; i++)
            {
                await instance.Streams.Of<Immutable>(Topic).UpdateAsync("k", till => [new Rung(1, $"{till?.Cash}")]);
            }
        }
    }

    private Task<LoadedStream<Copyable?>> WithdrawAsync(int amount) =>
        Tills.UpdateAsync("k", till => till!.Cash >= amount ? [new Rung(-amount)] : throw new ArithmeticException($"{till.Cash}"));

    /// <summary>Starts commands while a deposit of 10 is in flight.</summary>
    private async Task<Task<LoadedStream<Copyable?>>[]> TogetherAsync(Func<Task<LoadedStream<Copyable?>>[]> start)
    {
        var first = Tills.UpdateAsync("k", _ => [new Rung(10)]);
        await _isHeld.Task;
        var commands = start();
        _mayGoOn.SetResult();
        await first;
        return commands;
    }

    /// <summary>The events after the first.</summary>
    private async Task<List<StreamEvent>> StoredAsync() => await Cluster.Streams.ReadAsync(Topic, "k", fromVersion: 2).ToListAsync();
}
