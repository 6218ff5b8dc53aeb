using System.Threading.Channels;
using ActorCluster.Client;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using Xunit;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.MultiNode.Tests.Client;

public sealed class JoinedPublishesTests : IDisposable
{
    private readonly Channel<Request> _requests = Channel.CreateUnbounded<Request>();
    private readonly ClusterCalls _unused = new(new SocketsHttpHandler(), TimeSpan.Zero);
    private JoinedPublishes _batcher;

    public JoinedPublishesTests() => _batcher = new(_unused, Send) { MaxWait = Timeout.InfiniteTimeSpan };

    public void Dispose() => _unused.Dispose();

    [Theory]
    [InlineData("""{"firstOffset":7,"lastOffset":9}""", 8, 9)]
    [InlineData("""{"firstOffset":7,"lastOffset":8,"duplicates":1,"offsets":[7,2,8]}""", 2, 8)]
    public async Task Calls_that_wait_share_a_request_and_each_gets_its_own_offset(string answer, long first, long second)
    {
        var calls = await WhileBusyAsync(() => [Publish("ab"), Publish("c")]);
        (await NextAsync("abc")).Answer(answer);
        Assert.Equal(new[] { first, second }, await Task.WhenAll(calls));
    }

    [Theory]
    [InlineData(ErrorCodes.Invalid)]
    [InlineData(ErrorCodes.TooLarge)]
    public async Task A_refused_event_fails_its_own_caller_alone(string code)
    {
        var calls = await WhileBusyAsync(() => [Publish("a"), Publish("b")]);
        (await NextAsync("ab")).Reply.SetException(new ActorClusterException(code, "no"));
        (await NextAsync("a")).Reply.SetException(new ActorClusterException(code, "no"));
        (await NextAsync("b")).Answer("""{"firstOffset":2}""");
        Assert.Equal(code, (await Assert.ThrowsAsync<ActorClusterException>(() => calls[0])).Code);
        Assert.Equal(2, await calls[1]);
    }

    [Fact]
    public async Task An_unknown_outcome_reaches_every_caller_and_nothing_is_sent_again()
    {
        var calls = await WhileBusyAsync(() => [Publish("a"), Publish("b")]);
        (await NextAsync("ab")).Reply.SetException(new OutcomeUnknownException("lost"));
        await Assert.AllAsync(calls, call => Assert.ThrowsAsync<OutcomeUnknownException>(() => call));
        _ = Publish("c");
        await NextAsync("c");
    }

    [Fact]
    public async Task A_request_goes_on_until_its_last_caller_gives_up()
    {
        using CancellationTokenSource early = new(), one = new(), other = new();
        var calls = await WhileBusyAsync(() =>
        {
            Task<long>[] made = [Publish("a", early.Token), Publish("b", one.Token), Publish("c", other.Token)];
            early.Cancel();
            return made;
        });
        var request = await NextAsync("bc");
        await one.CancelAsync();
        Assert.False(request.Token.IsCancellationRequested);
        await other.CancelAsync();
        Assert.True(request.Token.IsCancellationRequested);
        await Assert.AllAsync(calls, call => Assert.ThrowsAnyAsync<OperationCanceledException>(() => call));
    }

    [Fact]
    public async Task Events_without_IDs_never_join_a_request_that_may_be_repeated()
    {
        _ = _batcher.PublishAsync("t", [new NewEvent("", "a", "1") { MessageId = "a" }], default);
        _ = Publish("b");
        Assert.Equal(Repetition.Idempotent, (await NextAsync("a")).Repetition);
        Assert.Equal(Repetition.OnlyIfNotDone, (await NextAsync("b")).Repetition);
    }

    [Fact]
    public async Task Many_bytes_are_spread_over_several_requests()
    {
        var data = new string('1', 20_000);
        await WhileBusyAsync(() => [.. "abc".Select(key => _batcher.PublishAsync("t", [new NewEvent("", $"{key}", data)], default))]);
        await NextAsync("ab");
        await NextAsync("c");
    }

    [Fact]
    public async Task A_request_that_hangs_does_not_hold_the_next_one_back()
    {
        _batcher = new(_unused, Send);
        _ = (Publish("a"), Publish("b"));
        await NextAsync("a");
        await NextAsync("b");
    }

    /// <summary>One event for each letter.</summary>
    private Task<long> Publish(string keys, CancellationToken token = default) =>
        _batcher.PublishAsync("t", [.. keys.Select(key => new NewEvent("", $"{key}", "1"))], token);

    private async Task<Task<long>[]> WhileBusyAsync(Func<Task<long>[]> publish)
    {
        _ = Publish("x");
        var calls = publish();
        (await NextAsync("x")).Answer("""{"firstOffset":1}""");
        return calls;
    }

    private async Task<Request> NextAsync(string keys)
    {
        var request = await _requests.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(keys, string.Concat(request.Body.Events.Select(each => each.Key)));
        return request;
    }

    private Task<P.PublishResponse> Send(ClusterCalls cluster, P.PublishRequest body, Repetition repetition, CancellationToken token)
    {
        var request = new Request(body, repetition, token);
        _requests.Writer.TryWrite(request);
        return request.Reply.Task.WaitAsync(token);
    }

    private sealed record Request(P.PublishRequest Body, Repetition Repetition, CancellationToken Token)
    {
        public TaskCompletionSource<P.PublishResponse> Reply { get; } = new();

        public void Answer(string json) => Reply.SetResult(P.PublishResponse.Parser.ParseJson(json));
    }
}
