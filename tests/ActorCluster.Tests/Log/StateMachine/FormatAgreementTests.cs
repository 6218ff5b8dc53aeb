using ActorCluster.Core;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.StateMachine;
using Xunit;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Tests.StateMachine;

public sealed class FormatAgreementTests
{
    private static readonly NodeId[] Others = [new("n2")];
    private static readonly Operation Append = new() { Publish = new() { ExpectedLastOffset = 0 } };

    private readonly FormatAgreement _agreement;
    private readonly List<string> _log = [];
    private int? _formatOfPeer = LogFormat.Known;
    private int _agreed;
    private bool _isCutOff;

    public FormatAgreementTests() => _agreement = AgreementOf(clusterFormat: null);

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
        await _agreement.SurveyAsync(Others);
        await SendAsync(Append);
        Assert.Equal(["command", "agreement", "command"], _log);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(LogFormat.RevisedReceives, false)]
    public async Task The_last_answer_of_a_member_counts(int? laterAnswer, bool isAgreed)
    {
        await _agreement.SurveyAsync(Others);
        _formatOfPeer = laterAnswer;
        Assert.Equal(isAgreed, await _agreement.AgreeOnFormatAsync(LogFormat.Known, default));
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
        Assert.False(await _agreement.AgreeOnFormatAsync(LogFormat.Known, default));
        Assert.Null((await SendAsync(EventKinds.Projections("n1", []))).Failure);
        Assert.Equal(LogFormat.CheckedOutcomes, _agreed);

        _formatOfPeer = LogFormat.Known;
        await _agreement.SurveyAsync(Others);
        Assert.True(await _agreement.AgreeOnFormatAsync(LogFormat.Known, default));
        Assert.Equal(["agreement", "command", "agreement"], _log);
    }

    [Fact]
    public async Task A_space_follows_the_format_of_the_cluster_also_while_a_member_is_down()
    {
        var clusterFormat = LogFormat.CheckedOutcomes;
        var space = AgreementOf(() => clusterFormat);
        Assert.True(await space.AgreeOnFormatAsync(LogFormat.CheckedOutcomes, default));
        Assert.False(await space.AgreeOnFormatAsync(LogFormat.Known, default));

        clusterFormat = LogFormat.Known;
        _formatOfPeer = null;
        Assert.True(await AgreementOf(() => clusterFormat).AgreeOnFormatAsync(LogFormat.Known, default));
        Assert.Equal(LogFormat.Known, _agreed);
    }

    private FormatAgreement AgreementOf(Func<int>? clusterFormat) => new(
        () => _agreed,
        () => _isCutOff ? throw new ReadUnavailableException("no leader") : Task.FromResult<IEnumerable<NodeId>>(Others),
        _ => Task.FromResult(_formatOfPeer),
        format =>
        {
            _agreed = format;
            return WriteAsync("agreement");
        })
    {
        ClusterFormat = clusterFormat,
    };

    private Task<Answer> SendAsync(Operation operation) =>
        new FormatAdmission(_agreement, (_, _) => WriteAsync("command")).ExecuteAsync(Admitted.Of(CommandBytes.Of(operation)), default);

    private Task<Answer> WriteAsync(string entry)
    {
        _log.Add(entry);
        return Task.FromResult(new Answer());
    }
}
