using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rules;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.StateWaitRig;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>Five instances wait for one stream, with the tickets 1 to 5. Some tests also try the rules of format 11.</summary>
public sealed class SharedLookTests
{
    private readonly WorkflowRig _rig = new(isRevised: false);

    private string Turns => string.Join(", ", _rig.Held().Select(turn => $"{turn.Id} {turn.New[^1].Data}".Trim()));

    [Fact]
    public void One_turn_is_offered_all_waits_and_only_the_unreported_ones_get_their_own()
    {
        Begin();
        Change();
        Assert.Equal("a 1:0 2:0 3:0 4:0 5:0", Turns);

        _rig.Turn("a", Look(0, version: 1).WithTag(WorkflowTags.Unmet, "101"));

        Assert.Equal("c 3:0, e 5:0", Turns);
        _rig.Turn("c", Look(0, version: 1));
        _rig.Turn("e", Look(0, version: 1));
        _rig.Restart();
        Change();
        Assert.Equal("a 1:1 2:1 3:1 4:1 5:1", Turns);
    }

    [Fact]
    public void A_turn_that_is_not_recorded_delays_the_others_only_until_its_timeout()
    {
        Begin();
        Change();
        _rig.Do(new SuspendWorkflow("a", null));
        _rig.Do(new TerminateWorkflow("b", null));
        Assert.False(_rig.HasWorkDue());

        _rig.NowUnixMs += SharedLooks.TimeoutMs;
        _rig.DoDueWork();

        Assert.Equal(("c 3:0, d 4:0, e 5:0", 0), (Turns, _rig.WatchRows()));
    }

    [Fact]
    public void Waits_that_a_change_has_overtaken_share_their_next_look_too()
    {
        Begin();
        Change();
        _rig.Append("7");

        _rig.Turn("a", Look(0, version: 1).WithTag(WorkflowTags.Unmet, "1111"));
        _rig.DoDueWork();

        Assert.Equal(["1:1", "2:1", "3:1", "4:1", "5:1"], Assert.Single(_rig.Held()).New[^1].Data!.Split(' ').Order());
    }

    [Fact]
    public void Before_the_agreement_tickets_have_no_effect()
    {
        Begin(LogFormat.DeclaredOutcomes);

        Change();

        Assert.Equal("a, b, c, d, e", Turns);
    }

    [Theory]
    [InlineData(LogFormat.DeclaredOutcomes, "ActivityCompleted 0")]
    [InlineData(LogFormat.SafeRules, "LookDue 0")]
    public void A_result_from_a_state_that_was_erased_since_is_dropped(int format, string next)
    {
        Begin(format, "a");
        Change();
        _rig.Apply(new EraseStream(Topic, "7"));

        _rig.Turn("a", Look(0, version: 1, "ann@example.com"));

        Assert.Equal(next, Text(_rig.TurnOf("a").New));
    }

    [Theory]
    [InlineData(LogFormat.DeclaredOutcomes, 0, "")]
    [InlineData(LogFormat.SafeRules, 1, "a 1:0")]
    public void A_plain_publish_indexes_an_empty_topic_that_has_a_wait(int format, long version, string turns)
    {
        Begin(format, "a");

        _rig.Apply(AppendOf("7") with { ExpectedVersions = [] });
        _rig.DoDueWork();

        Assert.Equal((version, turns), (_rig.VersionOf("7"), Turns));
    }

    [Fact]
    public void A_first_event_between_a_look_and_its_record_makes_another_look_due()
    {
        Begin(ids: "");
        _rig.Start("a");
        _rig.Apply(AppendOf("7") with { ExpectedVersions = [] });

        _rig.Turn("a", Wait(0, "7"), Look(0, version: 0).WithTag(WorkflowTags.Ticket, 1));
        _rig.DoDueWork();

        Assert.Equal("a 1:0", Turns);
    }

    [Theory]
    [InlineData(LogFormat.DeclaredOutcomes, null)]
    [InlineData(LogFormat.SafeRules, "'bid', 3 times; 'other'")]
    public void An_end_adds_the_signals_that_no_turn_has_read_to_those_that_its_worker_names(int format, string? dropped)
    {
        Begin(format, ids: "");
        _rig.Start("a");
        Array.ForEach(["bid", "other", "bid"], name => _rig.Do(new RaiseWorkflowEvent("a", name, null)));
        var tags = dropped is null ? null : new Dictionary<string, string> { [WorkflowTags.DroppedPrefix + "bid"] = "1" };

        _rig.Turn("a", End() with { Tags = tags });

        Assert.Equal(dropped, _rig.Info("a")!.DroppedSignals is { } lines ? string.Join("; ", lines) : null);
        Assert.Equal(dropped is null ? 0 : 2, _rig.State.Context.TakeNotices().OfType<SignalDropped>().Count());
    }

    private void Begin(int format = LogFormat.Known, string ids = "abcde")
    {
        _rig.Agree(format);
        _rig.Connect();
        foreach (var (place, id) in ids.Index())
        {
            _rig.Start($"{id}");
            _rig.Turn($"{id}", Wait(0, "7"), Look(0, version: 0).WithTag(WorkflowTags.Ticket, place + 1));
        }
    }

    private void Change()
    {
        _rig.Append("7");
        _rig.DoDueWork();
    }
}
