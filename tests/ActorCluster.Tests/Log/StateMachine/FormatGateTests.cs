using ActorCluster.Admission;
using ActorCluster.Core.Formats;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.StateMachine;
using Xunit;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Tests.StateMachine;

public sealed class FormatGateTests
{
    /// <summary>One empty operation of kind 1999.</summary>
    internal static readonly byte[] OfLaterRelease = Convert.FromHexString("1203FA7C00");

    private static readonly Operation KafkaChange = ActorCluster.Events.KafkaKinds.ToWire(new Core.Kafka.NewProducer());
    private static readonly Operation Latest = WireOperations.Of(LogFormat.AgreementOn(LogFormat.Known), []);
    private static readonly Operation Append = new() { Publish = new() { ExpectedLastOffset = 0 } };

    private readonly List<string> _log = [];
    private readonly FormatGate _gate;
    private int? _formatOfPeer = LogFormat.Known;
    private int _agreed;
    private bool _isCutOff;
    private bool _peerHolds;
    private bool _isNew;

    public FormatGateTests() => _gate = GateOf(() => _agreed, cluster: null);

    [Fact]
    public async Task The_agreement_precedes_the_first_command()
    {
        await SendAsync(new() { Publish = new() });
        await SendAsync(Append);
        Assert.Equal(["agreement", "command", "command"], _log);
    }

    [Theory]
    [InlineData(LogFormat.Known, false, LogFormat.Known)]
    [InlineData(null, false, LogFormat.Known)]
    [InlineData(LogFormat.Known, true, LogFormat.Minimum)]
    [InlineData(LogFormat.Minimum, false, LogFormat.Minimum)]
    public async Task A_new_cluster_begins_at_the_latest_format_unless_a_member_says_otherwise(int? format, bool holds, int expected)
    {
        _isNew = true;
        _formatOfPeer = format;
        _peerHolds = holds;
        Assert.Equal(expected, (await _gate.ReadStatusAsync()).Format);

        await SendAsync(Append);

        Assert.Equal(["agreement", "command"], _log);
        Assert.Equal(expected, _agreed);
    }

    [Theory]
    [InlineData(LogFormat.Minimum - 1, true)]
    [InlineData(LogFormat.Minimum, false)]
    public async Task The_hold_of_a_member_of_the_previous_release_matters_only_while_the_cluster_has_its_format(int agreed, bool isRefused)
    {
        _formatOfPeer = LogFormat.Minimum;
        _peerHolds = true;
        _agreed = agreed;
        var space = GateOf(() => LogFormat.Minimum - 1, _gate);
        await _gate.SurveyAsync();
        await space.SurveyAsync();

        Assert.Equal(isRefused, _gate.Unsupported.Count > 0);
        Assert.Equal(isRefused, space.Unsupported.Count > 0);
        Assert.Equal(!isRefused, await space.CanUseAsync(LogFormat.Minimum, default));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(LogFormat.StandIns, 0)]
    [InlineData(LogFormat.CheckedOutcomes, 0)]
    [InlineData(LogFormat.CheckedOutcomes, LogFormat.CheckedOutcomes)]
    public async Task No_command_falls_back_to_the_rules_of_an_unsupported_member(int format, int agreed)
    {
        _formatOfPeer = format;
        _agreed = agreed;
        await _gate.SurveyAsync();
        Assert.Equal("n2", Assert.Single(_gate.Unsupported).Name);
        Assert.Contains("n2: upgrade", (await SendAsync(Append)).Failure.Message);
        Assert.Contains("n2: upgrade", (await SendAsync(KafkaChange)).Failure.Message);
        Assert.False(await GateOf(() => _agreed, _gate).CanUseAsync(LogFormat.Minimum, default));
        Assert.Empty(_log);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(LogFormat.CheckedOutcomes)]
    public async Task A_member_that_has_never_answered_does_not_block_the_minimum(int agreed)
    {
        _formatOfPeer = null;
        _agreed = agreed;
        Assert.Null((await SendAsync(KafkaChange)).Failure);
        Assert.Equal(["agreement", "command"], _log);
        Assert.Equal(LogFormat.Minimum, _agreed);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(LogFormat.Minimum, false)]
    public async Task The_last_answer_of_a_member_counts(int? laterAnswer, bool isAgreed)
    {
        await _gate.SurveyAsync();
        _formatOfPeer = laterAnswer;
        Assert.Equal(isAgreed, await _gate.CanUseAsync(LogFormat.Known, default));
    }

    [Fact]
    public async Task An_agreement_that_arrives_while_the_members_are_asked_is_not_recorded_again()
    {
        var peers = new FakePeers((_, _) => AnswerAfterAgreement(), "n2");
        var gate = new FormatGate(peers, () => _agreed, () => Task.CompletedTask, _ => Task.FromResult(Write("agreement")));

        Assert.True(await gate.CanUseAsync(LogFormat.Known, default));

        Assert.Empty(_log);

        Abilities AnswerAfterAgreement()
        {
            _agreed = LogFormat.Known;
            return new(LogFormat.Known, 0);
        }
    }

    [Fact]
    public async Task A_node_that_is_cut_off_does_not_fall_back_to_the_earlier_rules()
    {
        _isCutOff = true;
        Assert.Equal(Failure.Types.Code.Unavailable, (await SendAsync(Append)).Failure.Code);
        Assert.Empty(_log);
    }

    [Theory]
    [InlineData(LogFormat.Minimum)]
    [InlineData(null)]
    public async Task A_member_of_the_previous_or_an_unknown_release_blocks_only_the_latest_format(int? format)
    {
        _formatOfPeer = format;
        Assert.False(await _gate.CanUseAsync(LogFormat.Known, default));
        Assert.Null((await SendAsync(KafkaChange)).Failure);
        Assert.Equal(LogFormat.Minimum, _agreed);

        _formatOfPeer = LogFormat.Known;
        await _gate.SurveyAsync();
        Assert.True(await _gate.CanUseAsync(LogFormat.Known, default));
        await SendAsync(KafkaChange);
        Assert.Equal(["agreement", "command", "agreement", "command"], _log);
    }

    [Fact]
    public async Task The_members_agree_on_no_later_format_than_a_command_needs()
    {
        await _gate.SurveyAsync();
        await SendAsync(KafkaChange);
        Assert.Equal(LogFormat.Minimum, _agreed);

        await SendAsync(Latest);
        Assert.Equal(LogFormat.Known, _agreed);
        Assert.Equal(["agreement", "command", "agreement", "command"], _log);
    }

    [Fact]
    public async Task A_member_that_begins_to_hold_the_format_refuses_only_the_latest_one_until_it_lets_go()
    {
        await _gate.SurveyAsync();
        _peerHolds = true;
        Assert.Contains("hold-log-format of n2", (await SendAsync(Latest)).Failure.Message);
        Assert.Null((await SendAsync(KafkaChange)).Failure);
        Assert.Equal(LogFormat.Minimum, _agreed);

        _formatOfPeer = null;
        await _gate.SurveyAsync();
        Assert.Contains("hold-log-format of n2", (await SendAsync(Latest)).Failure.Message);

        _formatOfPeer = LogFormat.Known;
        _peerHolds = false;
        await _gate.SurveyAsync();
        Assert.Null((await SendAsync(Latest)).Failure);
    }

    [Theory]
    [InlineData(LogFormat.Known, true, "hold-log-format of n2")]
    [InlineData(LogFormat.Minimum, false, "n2: upgrade")]
    public async Task A_member_that_restarts_with_a_hold_or_the_previous_release_still_blocks_while_it_is_down(
        int format, bool holds, string cause)
    {
        await _gate.SurveyAsync();
        _formatOfPeer = format;
        _peerHolds = holds;
        await _gate.SurveyAsync();
        _formatOfPeer = null;

        Assert.Contains(cause, (await SendAsync(Latest)).Failure?.Message);
        Assert.Empty(_log);
    }

    [Fact]
    public async Task A_space_takes_the_format_of_the_cluster_with_its_next_command_also_while_a_member_is_down()
    {
        _formatOfPeer = null;
        _agreed = LogFormat.Minimum;
        var space = GateOf(() => _agreed, GateOf(() => LogFormat.Known, cluster: null));
        var command = Admitted.Of(CommandBytes.Of(Append));

        Assert.True(await space.CanUseAsync(LogFormat.Minimum, default));
        Assert.Equal(LogFormat.Minimum, _agreed);
        Assert.Null(await space.AdmitAsync(command, default));
        Assert.Equal(LogFormat.Known, _agreed);
    }

    [Fact]
    public async Task The_cluster_agrees_before_a_space_does()
    {
        var space = GateOf(() => LogFormat.Minimum, GateOf(() => LogFormat.Minimum, cluster: null));

        Assert.True(await space.CanUseAsync(LogFormat.Known, default));

        Assert.Equal(["agreement", "agreement"], _log);
    }

    [Fact]
    public async Task A_space_names_the_member_that_holds_the_cluster_back()
    {
        _formatOfPeer = LogFormat.Minimum;
        var cluster = GateOf(() => LogFormat.Minimum, cluster: null);
        await cluster.SurveyAsync();
        var latest = Admitted.Of(CommandBytes.Of(Latest));
        Assert.Contains("n2: upgrade", (await GateOf(() => _agreed, cluster).AdmitAsync(latest, default))!.Failure.Message);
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

    private FormatGate GateOf(Func<int> agreed, FormatGate? cluster) => new(
        new FakePeers((member, _) => member == "n1" ? new Abilities(LogFormat.Known, 0) : AbilitiesOfPeer(), "n2"),
        agreed,
        () => _isCutOff ? throw new ReadUnavailableException("no leader") : Task.CompletedTask,
        agreement =>
        {
            _agreed = Admitted.Of(CommandBytes.Of(agreement)).Format;
            return Task.FromResult(Write("agreement"));
        })
    {
        Cluster = cluster,
        IsNewCluster = () => _isNew,
    };

    private Abilities? AbilitiesOfPeer() => _formatOfPeer is { } format ? new(format, 0) { HoldsFormat = _peerHolds } : null;

    private async Task<Answer> SendAsync(Operation operation)
    {
        var command = Admitted.Of(CommandBytes.Of(operation));
        return (_gate.IsOpenFor(command) ? null : await _gate.AdmitAsync(command, default)) ?? Write("command");
    }

    private Answer Write(string entry)
    {
        _log.Add(entry);
        return new Answer();
    }
}
