using ActorCluster.Events;
using Xunit;

namespace ActorCluster.Tests.Events;

public sealed class MemberConsentTests
{
    private readonly List<TaskCompletionSource<bool>> _questions = [];
    private readonly Clock _clock = new();
    private readonly MemberConsent _consent;

    public MemberConsentTests() => _consent = new MemberConsent(AskAsync, _clock);

    [Fact]
    public async Task Only_a_caller_that_wants_to_waits_and_only_for_the_first_answer()
    {
        Assert.False(await _consent.IsGivenAsync(awaitsFirstAnswer: false, default));
        var waiting = _consent.IsGivenAsync(awaitsFirstAnswer: true, default);
        Assert.False(waiting.IsCompleted);
        Assert.Single(_questions).SetResult(false);
        Assert.False(await waiting);

        _clock.Seconds += 60;
        Assert.False(await _consent.IsGivenAsync(awaitsFirstAnswer: true, default));
        Assert.Equal(2, _questions.Count);
    }

    [Fact]
    public async Task The_members_are_asked_again_after_a_pause_until_all_agree()
    {
        await _consent.IsGivenAsync(awaitsFirstAnswer: false, default);
        _questions[0].SetResult(false);
        await _consent.IsGivenAsync(awaitsFirstAnswer: false, default);
        Assert.Single(_questions);

        _clock.Seconds += 60;
        await _consent.IsGivenAsync(awaitsFirstAnswer: false, default);
        _questions[1].SetResult(true);
        _clock.Seconds += 60;
        Assert.True(await _consent.IsGivenAsync(awaitsFirstAnswer: false, default));
        Assert.Equal(2, _questions.Count);
    }

    private Task<bool> AskAsync()
    {
        _questions.Add(new TaskCompletionSource<bool>());
        return _questions[^1].Task;
    }

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
