using ActorCluster.Core;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.StateMachine;
using Xunit;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Tests.StateMachine;

public sealed class UpgradeGateTests
{
    /// <summary>One empty operation of kind 1999.</summary>
    internal static readonly byte[] OfLaterRelease = Convert.FromHexString("1203FA7C00");

    /// <summary>One empty operation of <see cref="LogFormat.LongTxnKind"/>.</summary>
    private static readonly ParsedCommand LongTxn = Admitted.Of(Convert.FromHexString("1203E25D00"));

    private static readonly ParsedCommand New =
        Admitted.Of(CommandBytes.Of(new Operation { Put = new() }, new Operation { Actors = new() }));

    private readonly UpgradeGate _gate;
    private int? _formatOfPeer = LogFormat.First;
    private bool _isCutOff;
    private int _executed;

    public UpgradeGateTests() => _gate = new UpgradeGate(
        () => _isCutOff ? throw new ReadUnavailableException("no leader") : Task.FromResult<IEnumerable<NodeId>>([new("n2")]),
        _ => Task.FromResult(_formatOfPeer),
        (_, _) => Task.FromResult(new Answer { Index = ++_executed }));

    [Fact]
    public async Task A_new_kind_of_command_is_refused_while_an_older_member_runs()
    {
        Assert.Contains("n2: upgrade", (await _gate.ExecuteAsync(New, default)).Failure.Message);
        Assert.Equal(1, (await _gate.ExecuteAsync(Admitted.Of(CommandBytes.Put([])), default)).Index);
        _formatOfPeer = null;
        Assert.NotNull((await _gate.ExecuteAsync(New, default)).Failure);
        _formatOfPeer = LogFormat.Known;
        Assert.Equal(2, (await _gate.ExecuteAsync(New, default)).Index);
    }

    [Fact]
    public async Task What_an_older_member_can_apply_passes_and_does_not_open_the_gate_for_more()
    {
        _formatOfPeer = LogFormat.Actors;
        Assert.Contains("n2: upgrade", (await _gate.ExecuteAsync(LongTxn, default)).Failure.Message);
        Assert.Equal(1, (await _gate.ExecuteAsync(New, default)).Index);
        Assert.Contains("n2: upgrade", (await _gate.ExecuteAsync(LongTxn, default)).Failure.Message);
        _formatOfPeer = LogFormat.Known;
        Assert.Equal(2, (await _gate.ExecuteAsync(LongTxn, default)).Index);
    }

    [Fact]
    public async Task A_node_that_is_cut_off_does_not_take_silence_for_consent()
    {
        (_isCutOff, _formatOfPeer) = (true, null);
        Assert.Equal(Failure.Types.Code.Unavailable, (await _gate.ExecuteAsync(New, default)).Failure.Code);
        Assert.Equal(0, _executed);
    }

    [Fact]
    public void A_command_that_would_stop_every_node_never_enters_the_log()
    {
        Assert.False(ParsedCommand.TryParse(Admitted.Operations, OfLaterRelease, out _, out var refusal));
        Assert.Equal(Failure.Types.Code.Invalid, refusal.Failure.Code);

        // The name that the log appends would complete this last field.
        byte[] cutOff = [.. OfLaterRelease, 0x2A, 0x09];
        Assert.False(ParsedCommand.TryParse(Admitted.Operations, cutOff, out _, out _));
    }
}
