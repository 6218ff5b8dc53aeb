using System.Buffers.Text;
using System.Text;
using ActorCluster.Client.Wire;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Client;

public sealed class AccessTokensTests
{
    private readonly Clock _clock = new();
    private readonly AccessTokens _tokens;
    private Task<string> _next = Task.FromResult(ExpiringAt(1000));

    public AccessTokensTests() => _tokens = new(_ => _next, _clock);

    [Fact]
    public async Task Requests_use_the_old_token_while_the_new_one_is_fetched()
    {
        await _tokens.GetAsync(default);
        var slow = new TaskCompletionSource<string>();
        _next = slow.Task;
        _clock.Seconds = 500;
        Assert.Equal(ExpiringAt(1000), await _tokens.GetAsync(default));

        slow.SetResult(ExpiringAt(2000));
        await Eventually.HoldsAsync("it is renewed", async () => await _tokens.GetAsync(default) == ExpiringAt(2000));
    }

    [Fact]
    public async Task A_failed_callback_counts_as_a_request_that_was_not_sent()
    {
        await _tokens.GetAsync(default);
        _next = Task.FromException<string>(new InvalidOperationException("the vault is sealed"));
        _clock.Seconds = 1000;
        var failure = await Assert.ThrowsAsync<HttpRequestException>(_tokens.GetAsync(default).AsTask);
        Assert.True(Endpoints.IsUnreachable(failure));
        Assert.Contains("the vault is sealed", Endpoints.Explain(failure));

        _next = Task.FromResult(ExpiringAt(2000));
        _clock.Seconds++;
        Assert.Equal(ExpiringAt(2000), await _tokens.GetAsync(default));
    }

    [Fact]
    public async Task Refusals_replace_a_token_once_a_second()
    {
        var first = await _tokens.GetAsync(default);
        _next = Task.FromResult("second");
        Assert.True(_tokens.TryDiscard(first));
        Assert.Equal("second", await _tokens.GetAsync(default));
        Assert.False(_tokens.TryDiscard("second"));
        _clock.Seconds++;
        Assert.True(_tokens.TryDiscard("second"));
    }

    private static string ExpiringAt(int seconds) => $"a.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"{{\"exp\":{seconds}}}"))}.b";

    private sealed class Clock : TimeProvider
    {
        public int Seconds { get; set; }

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddSeconds(Seconds);
    }
}
