using ActorCluster.Breakers;
using ActorCluster.Settings;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Breakers;

/// <summary>The rules of a breaker that opens after 3 failures within 10 s, for 5 s, as transcripts; seconds in the first column.</summary>
public class CircuitTests : PatientTestKit
{
    private static readonly BreakerRule Rule = new(
        MaxFailures: 3, FailureWindow: TimeSpan.FromSeconds(10), CallTimeout: TimeSpan.FromSeconds(1), ResetAfter: TimeSpan.FromSeconds(5));

    private readonly IActorRef _supervisor;
    private Breaker _breaker;

    public CircuitTests()
        : base(HandScheduler.Hocon)
    {
        _supervisor = Sys.ActorOf(Props.Create<BreakersActor>());
        _breaker = NewBreaker(Rule);
    }

    [Fact]
    public Task Too_many_failures_open_it_and_a_probe_that_succeeds_closes_it() => ExpectAsync(
        """
        0 fail Closed
        1 fail Closed
        2 fail Open
        3 call refused for 4 s
        7 call let in HalfOpen
        7 call refused for 1 s
        7 succeed Closed
        8 call let in Closed
        """);

    [Fact]
    public Task A_probe_that_fails_opens_it_again() => ExpectAsync(
        """
        0 fail Closed
        0 fail Closed
        0 fail Open
        5 call let in HalfOpen
        6 fail Open
        10 call refused for 1 s
        11 call let in HalfOpen
        """);

    [Fact]
    public Task Failures_older_than_the_window_are_forgotten() => ExpectAsync(
        """
        0 fail Closed
        1 fail Closed
        11 fail Closed
        12 fail Closed
        13 fail Open
        """);

    [Fact]
    public Task A_probe_that_was_given_up_leaves_the_next_call_to_be_the_probe() => ExpectAsync(
        """
        0 fail Closed
        0 fail Closed
        0 fail Open
        5 call let in HalfOpen
        5 abandon Open
        5 call let in HalfOpen
        """);

    [Fact]
    public async Task What_was_let_in_by_an_earlier_state_changes_nothing_any_more()
    {
        var early = _breaker.Circuit!;
        await ExpectAsync(
            """
            0 fail Closed
            0 fail Closed
            0 fail Open
            5 call let in HalfOpen
            """);
        await FailAsync(early);
        _breaker.Succeed(early);
        Assert.Equal(BreakerState.HalfOpen, _breaker.Status().State);
        Assert.Equal(1, _breaker.Status().Openings);
    }

    [Fact]
    public async Task Where_failures_count_in_a_row_a_success_forgets_them()
    {
        _breaker = NewBreaker(Rule with { CountsInARow = true, FailureWindow = TimeSpan.MaxValue });
        await ExpectAsync(
            """
            0 fail Closed
            0 fail Closed
            1 succeed Closed
            2 fail Closed
            100 fail Closed
            200 fail Open
            """);
    }

    [Fact]
    public async Task A_share_of_failures_opens_it_once_there_were_enough_calls()
    {
        _breaker = NewBreaker(Rule with { FailureRatio = 0.5, MinCalls = 6 });
        await ExpectAsync(
            """
            0 fail Closed
            0 fail Closed
            0 fail Closed
            1 succeed Closed
            1 succeed Closed
            1 succeed Closed
            1 succeed Closed
            2 fail Open
            """);
    }

    [Fact]
    public async Task A_share_counts_the_calls_within_the_window_alone()
    {
        _breaker = NewBreaker(Rule with { FailureRatio = 0.5, MinCalls = 4 });
        await ExpectAsync(
            """
            0 succeed Closed
            0 succeed Closed
            0 succeed Closed
            5 fail Closed
            5 fail Closed
            9 succeed Closed
            10 fail Open
            """);
    }

    [Theory]
    [InlineData(0.07, 100, 7)]
    [InlineData(0.1, 30, 3)]
    [InlineData(1, 3, 3)]
    public async Task A_share_is_reached_when_it_is_met_exactly(double ratio, int calls, int failures)
    {
        _breaker = NewBreaker(Rule with { FailureRatio = ratio, MinCalls = calls });
        for (var i = 0; i < calls - failures; i++)
        {
            _breaker.Succeed(_breaker.Circuit!);
        }

        for (var i = 0; i < failures; i++)
        {
            Assert.Equal(BreakerState.Closed, _breaker.Status().State);
            await FailAsync(_breaker.Circuit!);
        }

        Assert.Equal(BreakerState.Open, _breaker.Status().State);
    }

    [Fact]
    public async Task Slow_calls_open_it_and_a_slow_probe_opens_it_again()
    {
        _breaker = NewBreaker(Rule with { SlowCall = TimeSpan.FromSeconds(1), SlowRatio = 0.5, MinCalls = 4 });
        await ExpectAsync(
            """
            0 slow Closed
            1 succeed Closed
            1 succeed Closed
            2 slow Open
            7 call let in HalfOpen
            8 slow Open
            13 call let in HalfOpen
            13 succeed Closed
            """);
    }

    [Fact]
    public async Task It_rests_twice_as_long_after_each_probe_that_fails_up_to_a_maximum()
    {
        _breaker = NewBreaker(Rule with { MaxFailures = 1, MaxResetAfter = TimeSpan.FromSeconds(15) });
        await ExpectAsync(
            """
            0 fail Open
            0 call refused for 5 s
            5 call let in HalfOpen
            5 fail Open
            5 call refused for 10 s
            15 call let in HalfOpen
            15 fail Open
            15 call refused for 15 s
            30 call let in HalfOpen
            30 fail Open
            30 call refused for 15 s
            45 call let in HalfOpen
            45 succeed Closed
            46 fail Open
            46 call refused for 5 s
            """);
    }

    [Fact]
    public async Task More_calls_than_it_allows_at_one_time_are_refused()
    {
        _breaker = NewBreaker(Rule with { MaxConcurrent = 2 });
        await ExpectAsync(
            """
            0 call let in Closed
            0 call let in Closed
            0 call refused for 0 s
            1 leave Closed
            1 call let in Closed
            1 call refused for 0 s
            """);
    }

    [Fact]
    public async Task Isolated_it_refuses_all_calls_until_it_is_reset()
    {
        var early = _breaker.Circuit!;
        await ExpectAsync(
            """
            0 isolate Isolated
            100 call refused for 5 s
            """);
        _breaker.Succeed(early);
        await FailAsync(early);
        await ExpectAsync(
            """
            101 reset Closed
            101 call let in Closed
            101 fail Closed
            101 fail Closed
            101 reset Closed
            102 fail Closed
            """);
    }

    [Fact]
    public Task A_call_begins_the_trial_if_the_timer_is_late()
    {
        // This supervisor sets no timer.
        _breaker = new("bank", Rule, Sys, TestActor);
        _breaker.Open(_breaker.Circuit!);
        return ExpectAsync(
            """
            4 call refused for 1 s
            5 call let in HalfOpen
            """);
    }

    [Fact]
    public void The_timer_of_an_earlier_opening_begins_no_trial()
    {
        _breaker = new("bank", Rule, Sys, TestActor);
        var earlier = _breaker.Open(_breaker.Circuit!)!.Value.Opening;
        _breaker.Reset();
        _breaker.Open(_breaker.Circuit!);

        _breaker.BeginTrial(earlier);

        Assert.Equal("refused for 5 s", Enter());
    }

    private Breaker NewBreaker(BreakerRule rule) => new("bank", rule, Sys, _supervisor);

    private Task FailAsync(Circuit circuit) => _breaker.FailAsync(new(circuit, "IOException", "down"));

    private async Task ExpectAsync(string transcript)
    {
        foreach (var line in transcript.Split('\n', StringSplitOptions.TrimEntries))
        {
            var words = line.Split(' ');
            ((HandScheduler)Sys.Scheduler).Advance(TimeSpan.FromSeconds(int.Parse(words[0])) - _breaker.Now);
            Assert.Equal(line, $"{words[0]} {words[1]} {(words[1] == "call" ? Enter() : await DoAsync(words[1]))}");
        }
    }

    private string Enter()
    {
        try
        {
            _breaker.Enter();
            return $"let in {_breaker.Status().State}";
        }
        catch (BreakerOpenException refusal)
        {
            return $"refused for {(refusal.RetryAt - Sys.Scheduler.Now).TotalSeconds} s";
        }
    }

    private async Task<string> DoAsync(string what)
    {
        var circuit = _breaker.Circuit!;
        switch (what)
        {
            case "fail":
                await FailAsync(circuit);
                break;
            case "slow":
                await _breaker.FailAsync(new(circuit, "slow calls", "slow") { IsFailure = false, IsSlow = true });
                break;
            case "succeed":
                _breaker.Succeed(circuit);
                break;
            case "leave":
                _breaker.Leave();
                break;
            case "isolate":
                _breaker.Isolate();
                break;
            case "reset":
                _breaker.Reset();
                break;
            default:
                _breaker.NoteProbe(circuit, isInFlight: false);
                break;
        }

        return _breaker.Status().State.ToString();
    }
}
