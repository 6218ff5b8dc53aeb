using ActorCluster.Events;
using Xunit;

namespace ActorCluster.Tests.Events;

public sealed class CompetingReceivesTests
{
    private readonly CompetingReceives _receives = new();
    private readonly TaskCompletionSource<string> _answer = new();

    [Fact]
    public async Task Only_as_many_members_of_a_group_ask_as_there_are_events()
    {
        var members = Task.WhenAll(Ask("g", 2), Ask("g", 2), Ask("g", 2), Ask("other", 1));
        _answer.SetResult("asked");

        Assert.Equal("asked,asked,,asked", string.Join(',', await members));
        Assert.Equal("asked", await Ask("g", 1));
    }

    [Fact]
    public async Task A_member_does_not_get_the_failure_of_another()
    {
        var (asking, waiting) = (Ask("g", 1), Ask("g", 1));
        _answer.SetCanceled();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asking);
        Assert.Null(await waiting);
    }

    private Task<string?> Ask(string group, int events) => _receives.AskAsync(("t", group), events, () => _answer.Task);
}
