using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication.Requests;
using ActorCluster.Settings;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Xunit;
using static ActorCluster.Tests.Replication.Given;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Tests.Replication;

/// <summary>Four puts of a megabyte fill the first window.</summary>
public sealed class WriteThrottleTests : PatientTestKit
{
    private readonly NodeView _view = new(N1);
    private readonly InFlightRequests _requests;

    public WriteThrottleTests()
        : base(HandScheduler.Hocon)
    {
        var limits = new RequestSettings(TimeSpan.FromSeconds(5), 2 << 20, MaxWaiting: 6, 64 << 20, 128);
        _requests = new InFlightRequests(Given.Settings(N1) with { Requests = limits }, _view, Sys.Scheduler);
    }

    [Theory]
    [InlineData(true, Code.TooManyRequests)]
    [InlineData(false, Code.Unavailable)]
    internal async Task A_write_that_has_waited_too_long_is_refused_and_never_reaches_a_leader(bool hasLeader, Code expected)
    {
        new NodeView.RoleWriter(_view).Member = _view.Member with { Leader = hasLeader ? N1 : null };
        var excess = Put(5)[^1];
        var handed = HandOver();

        Pass(seconds: 3.5);
        Assert.False(excess.IsCompleted);
        Pass(seconds: 1);

        Assert.Equal(expected, (await excess).Failure.Code);
        handed.ForEach(Apply);
        Assert.Empty(HandOver());
        Assert.Equal(0, _requests.Count);
    }

    [Fact]
    public async Task A_revocation_passes_a_full_queue()
    {
        Assert.Equal(Code.TooManyRequests, (await Put(7)[^1]).Failure.Code);
        Assert.Equal(4, HandOver().Count);

        var revoking = Execute(new() { Leases = new() { Revoke = 1 } }, default);

        Assert.Same(revoking, Assert.Single(HandOver()).Task);
    }

    [Fact]
    public void A_canceled_write_keeps_its_room_until_it_is_applied_or_has_timed_out()
    {
        using var hangUp = new CancellationTokenSource();
        Put(6, hangUp.Token);
        var handed = HandOver();
        hangUp.Cancel();

        Put(1);
        Assert.Empty(HandOver());
        Apply(handed[0]);
        Apply(Assert.Single(HandOver()));

        Pass(seconds: 6);
        Put(6);
        Assert.Equal(6, HandOver().Count);
    }

    [Fact]
    public async Task A_stop_tells_queued_writes_that_nothing_was_applied()
    {
        var answers = Put(5);

        _requests.Close(Failures.Stopped());

        Assert.Equal(Code.OutcomeUnknown, (await answers[0]).Failure.Code);
        Assert.Equal(Code.Unavailable, (await answers[^1]).Failure.Code);
    }

    [Fact]
    public async Task A_space_that_holds_all_memory_for_uploads_locks_out_neither_another_space_nor_results()
    {
        var memory = new UploadMemory(8 << 20, TimeProvider.System);
        var noisy = new Uploads(memory, _requests.Throttle, TimeProvider.System);
        var quiet = new Uploads(memory, _requests.Throttle, TimeProvider.System);
        var all = await noisy.AdmitAsync(2 << 20, () => { }, default);

        Assert.Equal(Code.TooManyRequests, (await noisy.AdmitAsync(new DefaultHttpContext(), 100_000))?.Code);
        Assert.Null(await quiet.AdmitAsync(new DefaultHttpContext(), 100_000));
        Assert.Null(await noisy.OfResults.AdmitAsync(new DefaultHttpContext(), 100_000));

        var waiting = noisy.AdmitAsync(100_000, () => { }, default);
        Assert.False(waiting.IsCompleted);
        all.Dispose();
        await waiting;
    }

    private Task<Answer>[] Put(int count, CancellationToken cancellation = default)
    {
        var put = new Operation { Put = new() { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(new byte[1 << 20]) } };
        return [.. Enumerable.Range(0, count).Select(_ => Execute(put, cancellation))];
    }

    private Task<Answer> Execute(Operation operation, CancellationToken cancellation)
    {
        var command = Admitted.Of(CommandBytes.Of(operation));
        return _requests.ExecuteAsync(command.Bytes, cancellation, isStrict: true, command);
    }

    private List<PendingCommand> HandOver()
    {
        List<PendingCommand> handed = [];
        while (_requests.Commands.TryTake(out var pending) && pending.TryHandTo(new(1)))
        {
            handed.Add(pending);
        }

        return handed;
    }

    private void Apply(PendingCommand pending) => _requests.Applied(CommandBytes.NameOf(pending.Bytes.Span))?.TryComplete(new());

    private void Pass(double seconds) => ((HandScheduler)Sys.Scheduler).Advance(TimeSpan.FromSeconds(seconds));
}
