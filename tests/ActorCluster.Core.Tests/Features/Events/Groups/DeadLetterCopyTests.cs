using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>What a failed event leaves in the dead-letter topic.</summary>
public sealed class DeadLetterCopyTests
{
    private const string DeadLetterTopic = "t.g.dead";

    private readonly EventBus _bus = new();

    public DeadLetterCopyTests() => _bus.Do(new AgreeOnFormat(LogFormat.RunningWork));

    [Theory]
    [InlineData(500, "", 500)]
    [InlineData(501, "", 500)]
    [InlineData(499, "\U0001F4E6", 499)]
    [InlineData(498, "\U0001F4E6.", 500)]
    public void A_reason_is_cut_at_500_characters_but_not_within_a_surrogate_pair(int letters, string end, int keptLength)
    {
        var reason = new string('r', letters) + end;
        _bus.Publish("x");
        _bus.Take("a");

        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 1) with { Reason = reason });

        Assert.Equal(reason[..keptLength], Assert.Single(_bus.Read(DeadLetterTopic)).Headers["dead-letter-reason"]);
    }

    [Fact]
    public void The_history_has_the_last_ten_failures()
    {
        _bus.Configure(new() { MaxAttempts = 12, BackoffMs = 0 });
        _bus.Publish("x");
        for (var attempt = 1; attempt <= 12; attempt++)
        {
            _bus.Take("a");
            _bus.Do(_bus.Settle("a", Settlement.Refuse, 1) with { Reason = $"{attempt}" });
        }

        var history = Assert.Single(_bus.Read(DeadLetterTopic)).Headers["dead-letter-history"].Split('\n');

        Assert.Equal("3 4 5 6 7 8 9 10 11 12", string.Join(' ', history.Select(line => line.Split(' ')[^1])));
    }

    [Fact]
    public void The_retention_of_the_dead_letter_topic_applies_at_once()
    {
        _bus.Do(new ConfigureTopic(DeadLetterTopic, new() { MaxEvents = 1 }));
        _bus.Publish("x", "y");
        _bus.Take("a");

        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 1, 2));

        Assert.Equal("y", Assert.Single(_bus.Read(DeadLetterTopic)).Key);
    }

    [Fact]
    public void A_copy_counts_as_bytes_that_no_command_has_brought()
    {
        _bus.Do(new Publish("t", [EventBus.EventOf("", size: 700)]));
        _bus.Take("a");

        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 1));

        Assert.Equal(700, _bus.State.EventArchive.CopiedBytes);
    }

    [Fact]
    public void An_event_that_retention_removes_while_it_is_held_leaves_no_copy_and_counts_as_missed()
    {
        _bus.Do(new ConfigureTopic("t", new() { MaxEvents = 1 }));
        _bus.Publish("x");
        _bus.Take("a");
        _bus.Publish("x");

        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 1));

        Assert.Empty(_bus.Read(DeadLetterTopic));
        Assert.Equal((1, 0), (_bus.Group.Missed, _bus.Group.DeadLetters));
        Assert.Equal("2", _bus.Receive("a"));
    }

    [Fact]
    public void An_event_that_compaction_replaces_while_it_is_held_leaves_no_copy_and_is_not_missed()
    {
        _bus.Do(new ConfigureTopic("t", new() { Compact = true, MaxCompactionLagMs = 100 }));
        _bus.Publish("x", "x");
        _bus.Take("a", max: 1);
        _bus.Now += 100;
        _bus.Do(new MaintainTopic("t"));

        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 1));

        Assert.Empty(_bus.Read(DeadLetterTopic));
        Assert.Equal((0, 0), (_bus.Group.Missed, _bus.Group.DeadLetters));
        Assert.Equal("2", _bus.Receive("a"));
    }
}
