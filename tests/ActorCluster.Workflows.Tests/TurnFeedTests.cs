using System.Threading.Channels;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Workflows.Worker;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class TurnFeedTests
{
    private readonly SentItems _node = new();
    private readonly LastTimer _timer = new();
    private readonly TurnFeed _feed;

    public TurnFeedTests() => _feed = new(_node, maxTurns: 1, _timer);

    [Theory]
    [InlineData("the early turn ends")]
    [InlineData("the early turn hangs")]
    [InlineData("the stream ends")]
    public async Task A_slow_early_turn_keeps_its_slot_and_other_items_pass_the_turn_that_waits(string outcome)
    {
        SendTurn("first", new() { EarlyBasis = ByteString.CopyFrom(1) });
        SendActivity("first");
        Assert.Equal("first", await NextAsync());
        var response = _feed.Early.RunAfterAsync(new() { CompletionToken = "first" });
        var early = await NextAsync();
        _timer.Fire();
        Assert.Null(await response);

        SendTurn("ordinary", new());
        SendActivity("second");
        Assert.Equal("second", await NextAsync());

        Action release = outcome switch
        {
            "the early turn ends" => () => _feed.Early.End(early, new(Turn: new())),
            "the early turn hangs" => _timer.Fire,
            _ => () => _node.Items.Writer.Complete(),
        };
        release();
        Assert.Equal("ordinary", await NextAsync());
    }

    private void SendActivity(string token) => _node.Items.Writer.TryWrite(new() { CompletionToken = token, ActivityRequest = new() });

    private void SendTurn(string token, TurnNote note)
    {
        var turn = new P.OrchestratorRequest { InstanceId = "a", NewEvents = { new P.HistoryEvent { Timestamp = new() } } };
        turn.Properties[WorkerProtocol.TurnNote] = Value.ForString(note.ToByteString().ToBase64());
        _node.Items.Writer.TryWrite(new() { CompletionToken = token, OrchestratorRequest = turn });
    }

    private async Task<string> NextAsync()
    {
        Assert.True(await _feed.MoveNext(default));
        return _feed.Current.CompletionToken;
    }

    private sealed class SentItems : IAsyncStreamReader<P.WorkItem>
    {
        private P.WorkItem? _current;

        public Channel<P.WorkItem> Items { get; } = Channel.CreateUnbounded<P.WorkItem>();

        public P.WorkItem Current => _current!;

        public async Task<bool> MoveNext(CancellationToken cancellationToken) =>
            await Items.Reader.WaitToReadAsync(cancellationToken) && Items.Reader.TryRead(out _current);
    }

    /// <summary>A clock that stands still. The test fires its newest timer.</summary>
    private sealed class LastTimer : TimeProvider
    {
        public Action Fire { get; private set; } = () => { };

        public override long GetTimestamp() => 0;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
