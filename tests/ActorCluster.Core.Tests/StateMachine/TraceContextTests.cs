using System.Diagnostics;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Sagas;
using Xunit;
using static ActorCluster.Core.Tests.Kv.KvTranscript;
using static ActorCluster.Core.Tests.StateMachine.SnapshotProperties;

namespace ActorCluster.Core.Tests.StateMachine;

/// <summary>Traces are read as W3C has it, and kept with events and sagas.</summary>
public sealed class TraceContextTests
{
    private const string Ids = "0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331";

    private static readonly TraceContext Trace = TraceContext.Parse($"00-{Ids}-01", "a=1,b=2")!;

    [Theory]
    [InlineData($"00-{Ids}-01", $"00-{Ids}-01")]
    [InlineData($"00-{Ids}-00", $"00-{Ids}-00")]
    [InlineData($"cc-{Ids}-01", $"00-{Ids}-01")]
    [InlineData($"cc-{Ids}-fe-more", $"00-{Ids}-00")]
    [InlineData($"cc-{Ids}-01more", null)]
    [InlineData($"00-{Ids}-01-more", null)]
    [InlineData($"ff-{Ids}-01", null)]
    [InlineData($"00-{Ids}-0", null)]
    [InlineData($"00-{Ids}-0g", null)]
    [InlineData($"00-{Ids}_01", null)]
    [InlineData("00-0AF7651916CD43DD8448EB211C80319C-b7ad6b7169203331-01", null)]
    [InlineData("00-00000000000000000000000000000000-b7ad6b7169203331-01", null)]
    [InlineData("00-0af7651916cd43dd8448eb211c80319c-0000000000000000-01", null)]
    [InlineData("", null)]
    [InlineData(null, null)]
    public void A_malformed_traceparent_is_none_and_one_of_a_later_version_is_read_as_far_as_it_is_known(string? text, string? expected)
    {
        var context = TraceContext.Parse(text, null);
        Assert.Equal(expected, context?.Parent);
        Assert.Equal(expected is not null, context is not null && context.ToActivityContext() != default);
    }

    [Fact]
    public void A_tracestate_that_is_too_long_or_no_text_is_left_out_alone()
    {
        Assert.Equal(new string('a', 512), TraceContext.Parse(Trace.Parent, new string('a', 512))!.State);
        Assert.Equal("", TraceContext.Parse(Trace.Parent, new string('a', 513))!.State);
        Assert.Equal("", TraceContext.Parse(Trace.Parent, "a=1\r\nx: y")!.State);
        Assert.Equal("", TraceContext.Parse(Trace.Parent, "a=é")!.State);
        Assert.Equal(("a=1,b=2", true, ActivityTraceFlags.Recorded), Trace.ToActivityContext() is var read ? (read.TraceState, read.IsRemote, read.TraceFlags) : default);
    }

    [Fact]
    public void A_snapshot_keeps_the_traces_where_readers_that_know_none_pass_over_them()
    {
        var state = StateOf(Trace);
        var blocks = Blocks(state.BeginSnapshot()).ToList();
        var restored = Load(blocks);
        Assert.Equal([Trace, null], EventsOf(restored).Select(each => each.Trace));
        Assert.Equal(Trace, SagaOf(restored).Trace);

        // All blocks but the last one are those of the same state without traces, and the last one begins as that one does.
        var without = Blocks(StateOf(null).BeginSnapshot()).ToList();
        Assert.Equal(without[..^1].Select(block => Convert.ToHexString(block.Span)), blocks[..^1].Select(block => Convert.ToHexString(block.Span)));
        Assert.Equal(without[^1][5..].ToArray(), blocks[^1][5..(without[^1].Length)].ToArray());

        // An addition of a later release: a kind that is not known, with one byte.
        byte[] later = [.. without[^1].Span, 200, 1, 7];
        later[1] += 3;
        Assert.Equal(2, EventsOf(Load([.. without[..^1], later])).Count);
    }

    [Fact]
    public void The_same_saga_can_be_started_again_in_another_trace()
    {
        var state = StateOf(null);
        Assert.Null(Apply(state, Start(Trace)).Rejection);
        Assert.Null(SagaOf(state).Trace);
    }

    private static ReplicatedState StateOf(TraceContext? trace)
    {
        var state = new ReplicatedState();
        Apply(state, new Publish("t", [new NewEvent("", "", Bytes("1"))]) { Trace = trace });
        Apply(state, new Publish("t", [new NewEvent("", "", Bytes("2"))]));
        Apply(state, Start(trace));
        Apply(state, new AdvanceSaga("s", 0, 1, Compensating: false, new StepOutcome.Succeeded(default)));
        return state;
    }

    private static StartSaga Start(TraceContext? trace) => new("s", "d", default, Bytes("{}"), ["one", "two"]) { Trace = trace };

    private static ApplyResult Apply(ReplicatedState state, Operation operation) =>
        state.Apply(new(new(1), state.Applied.Index.Next), new Command(1, [operation]));

    private static IReadOnlyList<Event> EventsOf(ReplicatedState state) =>
        ((EventsResult)state.Ask(new EventsQuery("t", Offset.First, 10, 1000)).Result!).Events;

    private static SagaState SagaOf(ReplicatedState state) => ((SagaQueryResult)state.Ask(new SagaQuery("s")).Result!).Saga;
}
