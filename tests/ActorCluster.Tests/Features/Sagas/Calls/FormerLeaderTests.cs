using ActorCluster.Sagas.Calls;
using Xunit;

namespace ActorCluster.Tests.Sagas.Calls;

/// <summary>What the leader of term 2 concludes from another member's answers about an action.</summary>
public sealed class FormerLeaderTests
{
    private const ulong Charge = 7;

    private readonly SetTime _time = new();
    private readonly LateActions _late;
    private MemberActions _answer = null!;
    private int _questions;

    public FormerLeaderTests() => _late = new(new RunningActions(), AskAsync, term: 2, _time);

    [Fact]
    public async Task An_action_counts_until_its_member_has_been_silent_for_long_and_again_when_it_answers()
    {
        Assert.Equal("at n1", await PlaceAsync(afterSeconds: 0, term: 2, [Charge]));
        Assert.Equal("at n1", await PlaceAsync(afterSeconds: 5, term: 0, null));
        Assert.Null(await PlaceAsync(afterSeconds: 5, term: 0, null));
        Assert.Equal("at n1", await PlaceAsync(afterSeconds: 10, term: 2, [Charge]));
    }

    [Fact]
    public async Task A_member_is_asked_until_it_is_idle_and_knows_the_term()
    {
        Assert.Null(await PlaceAsync(afterSeconds: 0, term: 1, []));
        Assert.Equal("at n1", await PlaceAsync(afterSeconds: 1, term: 2, [Charge]));
        Assert.Null(await PlaceAsync(afterSeconds: 1, term: 2, []));
        Assert.Null(await PlaceAsync(afterSeconds: 1000, term: 2, []));
        Assert.Equal(3, _questions);
    }

    private Task<MemberActions[]> AskAsync()
    {
        _questions++;
        return Task.FromResult<MemberActions[]>([_answer]);
    }

    private Task<string?> PlaceAsync(int afterSeconds, long term, HashSet<ulong>? running)
    {
        (_time.Now, _answer) = (_time.Now.AddSeconds(afterSeconds), new(new("n1"), term, running));
        return _late.PlaceOfAsync(Charge, mayBeInherited: true);
    }

    private sealed class SetTime : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch;

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
