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

    private static readonly Operation Actors = new() { Actors = new() };
    private static readonly Operation LongTxn = LogFormat.OperationOf(LogFormat.LongTxnKind, []);
    private static readonly Operation Append = new() { Publish = new() { ExpectedLastOffset = 0 } };

    private readonly FormatGate _gate;
    private readonly List<string> _log = [];
    private int? _formatOfPeer = LogFormat.Known;
    private int _agreed;
    private bool _isCutOff;

    public FormatGateTests() => _gate = GateOf(() => _agreed, cluster: null);

    [Fact]
    public async Task The_agreement_precedes_the_first_command_that_needs_it()
    {
        await SendAsync(new() { Publish = new() });
        await SendAsync(Append);
        await SendAsync(Append);
        Assert.Equal(["command", "agreement", "command", "command"], _log);
    }

    [Theory]
    [InlineData(LogFormat.RevisedReceives)]
    [InlineData(null)]
    public async Task Only_earlier_commands_pass_until_an_older_or_unknown_member_is_upgraded(int? format)
    {
        _formatOfPeer = format;
        Assert.Null((await SendAsync(Append)).Failure);
        Assert.Contains("n2: upgrade", (await SendAsync(EventKinds.Projections("n1", []))).Failure.Message);
        _formatOfPeer = LogFormat.Known;
        await _gate.SurveyAsync();
        await SendAsync(Append);
        Assert.Equal(["command", "agreement", "command"], _log);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(LogFormat.RevisedReceives, false)]
    public async Task The_last_answer_of_a_member_counts(int? laterAnswer, bool isAgreed)
    {
        await _gate.SurveyAsync();
        _formatOfPeer = laterAnswer;
        Assert.Equal(isAgreed, await _gate.CanUseAsync(LogFormat.Known, default));
    }

    [Fact]
    public async Task A_node_that_is_cut_off_does_not_fall_back_to_the_earlier_rules()
    {
        _isCutOff = true;
        Assert.Equal(Failure.Types.Code.Unavailable, (await SendAsync(Append)).Failure.Code);
        Assert.Empty(_log);
    }

    [Fact]
    public async Task A_member_of_the_previous_release_blocks_only_the_latest_format()
    {
        _formatOfPeer = LogFormat.CheckedOutcomes;
        Assert.False(await _gate.CanUseAsync(LogFormat.Known, default));
        Assert.Null((await SendAsync(EventKinds.Projections("n1", []))).Failure);
        Assert.Equal(LogFormat.CheckedOutcomes, _agreed);

        _formatOfPeer = LogFormat.Known;
        await _gate.SurveyAsync();
        Assert.True(await _gate.CanUseAsync(LogFormat.Known, default));
        Assert.Equal(["agreement", "command", "agreement"], _log);
    }

    [Fact]
    public async Task A_space_follows_the_format_of_the_cluster_also_while_a_member_is_down()
    {
        var clusterFormat = LogFormat.CheckedOutcomes;
        var cluster = GateOf(() => clusterFormat, cluster: null);
        var space = GateOf(() => _agreed, cluster);
        Assert.True(await space.CanUseAsync(LogFormat.CheckedOutcomes, default));
        Assert.False(await space.CanUseAsync(LogFormat.Known, default));

        clusterFormat = LogFormat.Known;
        _formatOfPeer = null;
        Assert.True(await GateOf(() => _agreed, cluster).CanUseAsync(LogFormat.Known, default));
        Assert.Equal(LogFormat.Known, _agreed);
    }

    [Fact]
    public async Task A_space_names_the_member_that_holds_the_cluster_back()
    {
        _formatOfPeer = LogFormat.CheckedOutcomes;
        var cluster = GateOf(() => LogFormat.CheckedOutcomes, cluster: null);
        await cluster.SurveyAsync();
        var latest = Admitted.Of(CommandBytes.Of(LogFormat.OperationOf(LogFormat.SecondAgreementKind, [])));
        Assert.Contains("n2: upgrade", (await GateOf(() => _agreed, cluster).AdmitAsync(latest, default))!.Failure.Message);
    }

    [Fact]
    public async Task A_format_from_before_agreements_is_refused_while_an_older_member_runs_and_records_nothing()
    {
        _formatOfPeer = LogFormat.Actors;
        Assert.Contains("n2: upgrade", (await SendAsync(LongTxn)).Failure.Message);
        Assert.Null((await SendAsync(Actors)).Failure);
        _formatOfPeer = null;
        Assert.Contains("n2: upgrade", (await SendAsync(LongTxn)).Failure.Message);
        _formatOfPeer = LogFormat.Known;
        await SendAsync(LongTxn);
        Assert.Equal(["command", "command"], _log);
    }

    [Fact]
    public async Task A_member_that_has_never_answered_blocks_no_format_from_before_agreements()
    {
        _formatOfPeer = null;
        _isCutOff = true;
        Assert.Equal(Failure.Types.Code.Unavailable, (await SendAsync(LongTxn)).Failure.Code);
        _isCutOff = false;
        Assert.Null((await SendAsync(LongTxn)).Failure);

        _formatOfPeer = LogFormat.First;
        await _gate.SurveyAsync();
        Assert.Contains("n2: upgrade", (await SendAsync(LongTxn)).Failure.Message);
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
        new FakePeers((member, _) => (member == "n1" ? LogFormat.Known : _formatOfPeer) is { } own ? new Abilities(own, 0) : null, "n2"),
        agreed,
        () => _isCutOff ? throw new ReadUnavailableException("no leader") : Task.CompletedTask,
        agreement =>
        {
            _agreed = Admitted.Of(CommandBytes.Of(agreement)).Format;
            return Task.FromResult(Write("agreement"));
        })
    {
        Cluster = cluster,
    };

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
