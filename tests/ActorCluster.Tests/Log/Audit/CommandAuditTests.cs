using ActorCluster.Admission;
using ActorCluster.Audit;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.StateMachine;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using Akka.Event;
using Xunit;

namespace ActorCluster.Tests.Audit;

public sealed class CommandAuditTests
{
    private readonly List<ParsedCommand> _submitted = [];
    private readonly StoppedTime _time = new();
    private readonly AuditTrail _trail;

    public CommandAuditTests() => _trail = new(new("n1"), "default", AuditSettings.Default, _time, NoLogger.Instance);

    [Fact]
    public async Task A_change_that_is_proposed_twice_has_one_record_in_its_first_command()
    {
        await AddRoleAsync(LogFormat.Known, new Answer(), new Answer());

        Assert.Equal([true, false], _submitted.Select(command => command.Has(LogKind.AuditChanges)));
        Assert.Empty(_trail.Waiting());
    }

    [Fact]
    public async Task Beside_a_member_of_the_previous_release_the_command_carries_its_record()
    {
        await AddRoleAsync(LogFormat.Minimum, new Answer());

        Assert.True(Assert.Single(_submitted).Has(LogKind.AuditChanges));
        Assert.Empty(_trail.Waiting());
    }

    [Fact]
    public async Task A_timeout_is_recorded_as_unknown_with_the_ID_that_the_command_carries()
    {
        await AddRoleAsync(LogFormat.Known, Failures.TimedOut(TimeSpan.Zero));

        var carried = ((AuditChanges)_submitted[0].Operations[1].Value).Records[0].Record;
        Assert.Equal([carried with { Outcome = AuditOutcome.Unknown }], _trail.Waiting());
    }

    [Fact]
    public void A_flood_without_a_leader_is_summed_up_and_leaves_room_for_changes()
    {
        for (var minute = 0; minute < 11; minute++)
        {
            for (var i = 0; i < 150; i++)
            {
                _trail.AddThrottled(_trail.Create(AuditCaller.Host, new("role.add"), AuditOutcome.Denied));
            }

            _time.Minutes++;
        }

        _trail.Add(_trail.Create(AuditCaller.Host, new("role.add"), AuditOutcome.Succeeded));
        Assert.Equal(50, _trail.Waiting()[100].Count);
        Assert.Equal(AuditTrail.MaxWaitingPerSeries + 1, _trail.Waiting().Count);
        Assert.True(_trail.HasOverflowed);
    }

    [Fact]
    public void Texts_of_users_are_short_and_on_one_line()
    {
        var record = _trail.Create(new("a\nb", "", ""), new("role.add", new('\n', 9000)), AuditOutcome.Denied, "c\u2028d");

        Assert.Equal((@"a\nb", @"c\u2028d", 401), (record.Caller.User, record.Reason, record.Change.Target.Length));
    }

    [Fact]
    public void No_text_of_a_user_can_pass_for_another_field_of_the_stored_record()
    {
        var change = new AuditedChange("role.add", "a\tb") { Details = "c\td", OperatorReason = "e\tf" };
        var record = _trail.Create(AuditCaller.Host with { Name = "g\th" }, change, AuditOutcome.Succeeded);

        Assert.Equal(record, AuditRecord.Decode(record.Encode().ToArray()));
        Assert.Equal((@"e\tf", @"g\th"), (record.Change.OperatorReason, record.Caller.Name));
    }

    private async Task AddRoleAsync(int format, params Answer[] answers)
    {
        var peers = new FakePeers((_, _) => new Abilities(format, 0), "n2");
        var gate = new FormatGate(peers, () => format, () => Task.CompletedTask, _ => throw new InvalidOperationException("an agreement"));
        var audit = new CommandAudit(_trail, Admitted.Operations, gate, (command, _) =>
        {
            _submitted.Add(command);
            return Task.FromResult(answers[_submitted.Count - 1]);
        });
        var call = AuditedCall.Current = new AuditedCall(_trail, () => AuditCaller.Host, new("role.add"));
        var operation = Operation.Parser.ParseJson("""{"auth": {"kind": "ADD_ROLE", "role": "clerk"}}""");
        while (_submitted.Count < answers.Length)
        {
            await audit.SubmitAsync(Admitted.Of(CommandBytes.Of(operation)), default);
        }

        call.End(answers[^1].Failure is null ? AuditOutcome.Succeeded : AuditOutcome.Unknown, "");
    }

    private sealed class StoppedTime : TimeProvider
    {
        public long Minutes { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Minutes * 60;
    }
}
