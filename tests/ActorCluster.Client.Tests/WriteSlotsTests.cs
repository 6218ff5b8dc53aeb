using System.Net;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Keys;
using ActorCluster.Tests.Harness;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Client;

public sealed class WriteSlotsTests
{
    private const string Endpoint = "127.0.0.1:1";
    private const int Large = WriteSlots.SmallBytes + 1;

    private readonly HeldTime _time = new();
    private readonly WriteSlots _slots;

    public WriteSlotsTests() => _slots = new(Endpoint, _time);

    [Fact]
    public async Task A_write_without_a_slot_is_not_sent_while_small_writes_deletions_and_other_spaces_pass()
    {
        using var node = new RefusingNode();
        var calls = new NodeCalls(Endpoint, new(node), answersWithin: null) { Slots = _slots };
        var value = ByteString.CopyFrom(new byte[Large]);
        var put = new PutRequest { Value = value };
        var held = await TakeAllAsync();

        var refusal = await CallAsync(calls.WithTimeout(TimeSpan.FromMilliseconds(1)), put);
        Assert.Equal((ErrorCodes.TooManyRequests, false, true), (refusal.Code, refusal.MayBeDone, refusal.IsWorthRepeating));
        Assert.Equal(0, node.Requests);

        await CallAsync(calls, new PutRequest());
        await CallAsync(calls, new TxnRequest { Success = { new Operation { Delete = new() { Key = value } } } });
        await CallAsync(calls.InSpace("other", required: null, binding: null), put);
        Assert.Equal(3, node.Requests);

        // A failed call returns the only free slot.
        held.Dispose();
        await CallAsync(calls, put);
        await CallAsync(calls, put);
        Assert.Equal(5, node.Requests);
    }

    [Fact]
    public async Task A_commit_waits_for_a_slot_only_if_it_adds_data()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Refuse(9, "no such key", code: ErrorCodes.Conflict));
        using var client = new ActorClusterClient(node.Address);
        using var givingUp = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        for (var i = 0; i < WriteSlots.SmallSlots; i++)
        {
            await client.Calls.NodeAt(0).Slots!.TakeAsync(space: null, bytes: 0, timeout: null, default);
        }

        var adding = client.CommitAsync(new AtomicCommit().Delete("k").Put("other", "v"), givingUp.Token);
        var deleting = client.CommitAsync(new AtomicCommit().IfExists("k").Delete("k").CancelDelayed("t", "k"), givingUp.Token);

        Assert.Equal(ErrorCodes.Conflict, (await Assert.ThrowsAsync<ActorClusterException>(() => deleting)).Code);
        await givingUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => adding);
        Assert.Single(node.Calls);
    }

    [Fact]
    public async Task A_canceled_wait_leaves_the_next_slot_to_the_write_behind_it()
    {
        using var givingUp = new CancellationTokenSource();
        var held = await TakeAllAsync();
        var first = TakeAsync(givingUp.Token);
        await givingUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);

        var second = TakeAsync();
        Assert.False(second.IsCompleted);
        held.Dispose();
        await second;
    }

    [Theory]
    [InlineData(4, false, true)]
    [InlineData(5, false, false)]
    [InlineData(19, true, true)]
    [InlineData(20, true, false)]
    public async Task A_write_may_wait_longer_while_those_before_it_succeed(int waitedSeconds, bool hasSucceeded, bool isSent)
    {
        var held = await TakeAllAsync();
        var waiting = TakeAsync();
        _time.Now += TimeSpan.FromSeconds(waitedSeconds);
        var newer = TakeAsync();

        if (hasSucceeded)
        {
            held.Succeeded("result");
        }

        held.Dispose();

        var failure = await Record.ExceptionAsync(async () => (await waiting).Dispose());
        Assert.Equal(isSent ? null : ErrorCodes.TooManyRequests, ((CallFailedException?)failure)?.Code);
        await newer;
    }

    private static Task<CallFailedException> CallAsync(NodeCalls calls, IMessage request) =>
        Assert.ThrowsAsync<CallFailedException>(() => calls.CallAsync("/method", request, TxnResponse.Parser, level: null, default));

    private Task<WriteSlots.Slot> TakeAsync(CancellationToken cancellation = default) =>
        _slots.TakeAsync(space: null, Large, timeout: null, cancellation).AsTask();

    /// <returns>One of the slots.</returns>
    private async Task<WriteSlots.Slot> TakeAllAsync() =>
        (await Task.WhenAll(Enumerable.Range(0, WriteSlots.LargeSlots).Select(_ => TakeAsync())))[0];

    private sealed class RefusingNode : HttpMessageHandler
    {
        public int Requests { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Requests++;
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.Forbidden));
        }
    }
}
