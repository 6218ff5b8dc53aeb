using System.IO.Pipelines;
using System.Threading.Channels;
using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Grpc;
using ActorCluster.Keys;
using ActorCluster.Keys.Protocol;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine.Wire;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.Tests.Kv;

public sealed class LeaseRenewalTests : PatientTestKit
{
    private const long TtlSeconds = 60;

    private readonly HeldTime _time = new();
    private readonly HeldLog _log = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Background_renewals_gather_until_an_urgent_one_or_the_timer(bool isLastUrgent)
    {
        var renewals = new LeaseRenewals(_log, _time);
        List<Task<long>> results = [.. Enumerable.Range(1, 3).Select(id => renewals.RenewAsync(id, isUrgent: true))];
        Assert.DoesNotContain(results, result => result.IsCompleted);
        await _log.CommitAsync(1);
        await _log.CommitAsync(2, 3);
        var fire = await _time.FirstTimer.Task.WaitAsync(LocalCluster.Patience);

        results.Add(renewals.RenewAsync(4, isUrgent: false));
        results.Add(renewals.RenewAsync(5, isLastUrgent));
        if (!isLastUrgent)
        {
            fire();
        }

        await _log.CommitAsync(4, 5);
        Assert.All(await Task.WhenAll(results), ttl => Assert.Equal(TtlSeconds, ttl));
    }

    [Fact]
    public async Task Urgent_renewals_gather_for_a_moment_after_an_entry_with_several()
    {
        var renewals = new LeaseRenewals(_log, _time);
        List<Task<long>> results = [.. Enumerable.Range(1, 4).Select(id => renewals.RenewAsync(id, isUrgent: true))];
        await _log.CommitAsync(1);
        await _log.WhenProposedAsync();
        results.Add(renewals.RenewAsync(5, isUrgent: true));
        await _log.CommitAsync(2, 3, 4);
        var fire = await _time.FirstTimer.Task.WaitAsync(LocalCluster.Patience);

        results.Add(renewals.RenewAsync(6, isUrgent: true));
        fire();

        await _log.CommitAsync(5, 6);
        Assert.All(await Task.WhenAll(results), ttl => Assert.Equal(TtlSeconds, ttl));
    }

    [Fact]
    public void A_renewal_is_urgent_if_it_is_the_first_or_directly_follows_a_response()
    {
        var urgency = new RenewalUrgency(_time);

        Assert.True(urgency.NoteRequest());
        urgency.NoteResponse();
        _time.Now += LeaseRenewals.Gathering;
        Assert.False(urgency.NoteRequest());
        urgency.NoteResponse();
        Assert.True(urgency.NoteRequest());
    }

    [Fact]
    public void A_stream_that_has_not_waited_for_a_response_stays_in_the_background()
    {
        var urgency = new RenewalUrgency(_time);
        urgency.NoteRequest();

        Assert.False(urgency.NoteRequest());
        urgency.NoteResponse();
        urgency.NoteResponse();
        Assert.False(urgency.NoteRequest());
    }

    [Fact]
    public async Task A_reset_stream_ends_as_canceled_but_a_bad_request_throws()
    {
        var reset = CallThatFailsWith(new IOException("reset"));
        var bad = CallThatFailsWith(new BadHttpRequestException("too large"));

        Assert.False(await LongCalls.MoveNextAsync<object>(null!, reset, default));
        Assert.Equal(StatusCode.Cancelled, reset.Status.StatusCode);
        await Assert.ThrowsAsync<BadHttpRequestException>(() => LongCalls.MoveNextAsync<object>(null!, bad, default).AsTask());
    }

    private BenchCall CallThatFailsWith(Exception failure)
    {
        var body = new Pipe();
        body.Writer.Complete(failure);
        var call = new ServiceBench(Sys).Call();
        call.Http.Request.Body = body.Reader.AsStream();
        return call;
    }

    /// <summary>Only the test moves this clock and ends a gathering.</summary>
    private sealed class HeldTime : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public TaskCompletionSource<Action> FirstTimer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            FirstTimer.TrySetResult(() => callback(state));
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }

    private sealed class HeldLog : IReplica
    {
        private readonly Channel<(LeaseIds Ids, TaskCompletionSource<Answer> Answer)> _proposed =
            Channel.CreateUnbounded<(LeaseIds, TaskCompletionSource<Answer>)>();

        public NodeId Name => new("n1");

        public Task WhenProposedAsync() => _proposed.Reader.WaitToReadAsync().AsTask().WaitAsync(LocalCluster.Patience);

        public async Task CommitAsync(params long[] expected)
        {
            var (renewed, answer) = await _proposed.Reader.ReadAsync().AsTask().WaitAsync(LocalCluster.Patience);
            Assert.Equal(expected, renewed.Ids);
            var leases = expected.Select(id => new LeaseRecord { Id = id, TtlSeconds = TtlSeconds });
            var result = new ActorCluster.Machine.Wire.OperationResult { Leases = new() { Leases = { leases } } };
            answer.SetResult(new() { Results = { result } });
        }

        public async Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
        {
            var ids = ActorCluster.Machine.Wire.Command.Parser.ParseFrom(command.Span).Operations[0].Leases.Renew;
            var answer = new TaskCompletionSource<Answer>();
            await _proposed.Writer.WriteAsync((ids, answer), cancellationToken);
            return await answer.Task;
        }

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
            throw new NotSupportedException();
    }
}
