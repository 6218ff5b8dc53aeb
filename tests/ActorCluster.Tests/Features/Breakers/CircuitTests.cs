using ActorCluster.Breakers;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.Breakers;

/// <summary>The rules of a breaker that opens after 3 failures within 10 s, for 5 s, as transcripts; seconds in the first column.</summary>
public class CircuitTests
{
    private static readonly BreakerRule Rule = new(
        MaxFailures: 3, FailureWindow: TimeSpan.FromSeconds(10), CallTimeout: TimeSpan.FromSeconds(1), ResetAfter: TimeSpan.FromSeconds(5));

    private Circuit circuit = new(Rule);

    [Fact]
    public void Too_many_failures_open_it_and_a_probe_that_succeeds_closes_it() => Expect(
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
    public void A_probe_that_fails_opens_it_again() => Expect(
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
    public void Failures_older_than_the_window_are_forgotten() => Expect(
        """
        0 fail Closed
        1 fail Closed
        11 fail Closed
        12 fail Closed
        13 fail Open
        """);

    [Fact]
    public void A_probe_that_was_given_up_leaves_the_next_call_to_be_the_probe() => Expect(
        """
        0 fail Closed
        0 fail Closed
        0 fail Open
        5 call let in HalfOpen
        5 abandon Open
        5 call let in HalfOpen
        """);

    [Fact]
    public void What_was_let_in_by_an_earlier_state_changes_nothing_any_more()
    {
        var early = circuit.Epoch;
        Expect(
            """
            0 fail Closed
            0 fail Closed
            0 fail Open
            5 call let in HalfOpen
            """);
        circuit.Failed(early, At(6));
        circuit.Succeeded(early, At(6));
        Assert.Equal(BreakerState.HalfOpen, circuit.State);
        Assert.Equal(1, circuit.Openings);
    }

    [Fact]
    public void A_share_of_failures_opens_it_once_there_were_enough_calls()
    {
        circuit = new Circuit(Rule with { FailureRatio = 0.5, MinCalls = 6 });
        Expect(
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
    public void A_share_counts_the_calls_within_the_window_alone()
    {
        circuit = new Circuit(Rule with { FailureRatio = 0.5, MinCalls = 4 });
        Expect(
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
    public void A_share_is_reached_when_it_is_met_exactly(double ratio, int calls, int failures)
    {
        circuit = new Circuit(Rule with { FailureRatio = ratio, MinCalls = calls });
        for (var i = 0; i < calls - failures; i++)
        {
            circuit.Succeeded(circuit.Epoch, At(1));
        }

        for (var i = 0; i < failures; i++)
        {
            Assert.Equal(BreakerState.Closed, circuit.State);
            circuit.Failed(circuit.Epoch, At(1));
        }

        Assert.Equal(BreakerState.Open, circuit.State);
    }

    [Fact]
    public void Slow_calls_open_it_and_a_slow_probe_opens_it_again()
    {
        circuit = new Circuit(Rule with { SlowCall = TimeSpan.FromSeconds(1), SlowRatio = 0.5, MinCalls = 4 });
        Expect(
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
    public void It_rests_twice_as_long_after_each_probe_that_fails_up_to_a_maximum()
    {
        circuit = new Circuit(Rule with { MaxFailures = 1, MaxResetAfter = TimeSpan.FromSeconds(15) });
        Expect(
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
    public void More_calls_than_it_allows_at_one_time_are_refused()
    {
        circuit = new Circuit(Rule with { MaxConcurrent = 2 });
        Expect(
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
    public void Isolated_it_refuses_all_calls_until_it_is_reset()
    {
        var early = circuit.Epoch;
        Expect(
            """
            0 isolate Isolated
            100 call refused for 5 s
            """);
        circuit.Succeeded(early, At(100));
        circuit.Failed(early, At(100));
        Expect(
            """
            101 reset Closed
            101 call let in Closed
            101 fail Closed
            101 fail Closed
            101 reset Closed
            102 fail Closed
            """);
    }

    private static TimeSpan At(int seconds) => TimeSpan.FromSeconds(seconds);

    private void Expect(string transcript)
    {
        foreach (var line in transcript.Split('\n', StringSplitOptions.TrimEntries))
        {
            var words = line.Split(' ');
            var now = At(int.Parse(words[0]));
            Assert.Equal(line, $"{words[0]} {words[1]} {Do(words[1], now)}");
        }
    }

    private string Do(string what, TimeSpan now)
    {
        switch (what)
        {
            case "call" when circuit.TryEnter(now):
                return $"let in {circuit.State}";
            case "call":
                return $"refused for {circuit.RefusedFor(now).TotalSeconds} s";
            case "fail":
                circuit.Failed(circuit.Epoch, now);
                break;
            case "slow":
                circuit.Failed(circuit.Epoch, now, isFailure: false, isSlow: true);
                break;
            case "succeed":
                circuit.Succeeded(circuit.Epoch, now);
                break;
            case "leave":
                circuit.Leave();
                break;
            case "isolate":
                circuit.Isolate();
                break;
            case "reset":
                circuit.Close();
                break;
            default:
                circuit.Abandoned(circuit.Epoch);
                break;
        }

        return circuit.State.ToString();
    }
}
