using System.Runtime.CompilerServices;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication;
using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Requests;
using ActorCluster.Replication.Roles;
using ActorCluster.Settings;
using Akka.TestKit;
using Xunit;
using static ActorCluster.Tests.Replication.Given;

namespace ActorCluster.Tests.Replication;

public sealed class InFlightRequestsSpec : PatientTestKit
{
    private static readonly NodeSettings Limited =
        Given.Settings(N1) with { Requests = new RequestSettings(TimeSpan.FromSeconds(5), MaxBytes: 70, MaxWaiting: 3, MaxWaitingBytes: 100, MaxOperations: 10) };

    private readonly NodeView _view = new(N1);
    private readonly InFlightRequests _requests;
    private readonly TestProbe _role;
    private readonly TestProbe _stateMachine;

    public InFlightRequestsSpec()
        : base(HandScheduler.Hocon)
    {
        _requests = new InFlightRequests(Limited, _view, Sys.Scheduler);
        (_role, _stateMachine) = (CreateTestProbe(), CreateTestProbe());
    }

    [Fact]
    public async Task One_command_may_be_larger_than_all_that_may_wait()
    {
        var requests = new InFlightRequests(Limited with { Requests = Limited.Requests with { MaxBytes = 200 } }, _view, Sys.Scheduler);
        Assert.False(requests.ExecuteAsync(new byte[150], default).IsCompleted);
        Assert.Equal(Failure.Types.Code.TooManyRequests, (await requests.ExecuteAsync(new byte[1], default)).Failure.Code);
    }

    [Fact]
    public async Task They_are_bounded_in_size_in_number_and_in_bytes()
    {
        Assert.Equal(Failure.Types.Code.TooLarge, (await Execute(71)).Failure.Code);
        var first = Execute(60);
        Assert.Equal(Failure.Types.Code.TooManyRequests, (await Execute(41)).Failure.Code);
        _ = Execute(40);
        _ = Execute(0);
        Assert.Equal(Failure.Types.Code.TooManyRequests, (await Execute(0)).Failure.Code);

        _requests.Commands.TryTake(out var pending);
        _requests.Complete(pending!, new Answer { Revision = 7 });
        Assert.Equal(7, (await first).Revision);
        Assert.False(Execute(60).IsCompleted);
    }

    [Fact]
    public async Task A_command_that_waited_too_long_for_a_leader_was_surely_not_applied_and_one_that_was_handed_over_may_be()
    {
        var (handed, waiting) = (Execute(1), Execute(1));
        Take(new Term(3));
        Assert.True(_requests.Commands.TryTake(out var late));
        Pass(4);
        Assert.False(handed.IsCompleted || waiting.IsCompleted);
        Pass(2);

        Assert.Equal(Failure.Types.Code.OutcomeUnknown, (await handed).Failure.Code);
        Assert.Equal(Failure.Types.Code.Unavailable, (await waiting).Failure.Code);

        // Told that nothing was applied: no leader gets it any more.
        Assert.False(late.TryHandTo(new Term(4)));
    }

    [Fact]
    public void A_command_that_a_lost_leader_did_not_commit_waits_again_and_one_that_the_present_one_has_does_not()
    {
        _ = Execute(1);
        _ = Execute(2);
        var (lost, present) = (Take(new Term(3)), Take(new Term(4)));

        _requests.TakeBackBefore(new Term(4));
        Assert.Equal(1, _requests.ResentCommands);

        Assert.Same(lost, Take(new Term(5)));
        Assert.False(_requests.Commands.HasAny());
        _requests.Refused(new RefusedCommands(new Term(3), [present.Number], IsOverLimit: false));
        Assert.False(_requests.Commands.HasAny());
        _requests.Refused(new RefusedCommands(new Term(4), [present.Number], IsOverLimit: false));
        Assert.Same(present, Take(new Term(6)));
    }

    [Fact]
    public void The_state_machine_finds_a_command_by_its_name_in_the_log_once()
    {
        _ = Execute(1);
        var pending = Take(new Term(3));
        var name = CommandBytes.NameOf(pending.Bytes.Span);

        Assert.Null(_requests.Applied(name with { Origin = 5 }));
        Assert.Same(pending, _requests.Applied(name));
        Assert.Null(_requests.Applied(name));
    }

    [Fact]
    public void However_many_come_the_role_is_woken_once_until_it_has_taken_them()
    {
        _requests.Connect(_role, _stateMachine);
        _role.ExpectMsg<RoleMessage.RequestsWait>();
        _ = Execute(1);
        _ = Execute(1);
        _role.ExpectMsg<RoleMessage.RequestsWait>();
        _role.ExpectNothingSoFar();

        Take(new Term(1));
        Take(new Term(1));
        Assert.False(_requests.Commands.HasAny());
        _ = Execute(1);
        _role.ExpectMsg<RoleMessage.RequestsWait>();
    }

    [Fact]
    public async Task A_node_that_has_stopped_answers_at_once()
    {
        var (before, read) = (Execute(1), Read(Consistency.Linearizable));
        _requests.Close(Failures.Stopped());

        Assert.Equal(Failure.Types.Code.OutcomeUnknown, (await before).Failure.Code);
        var late = await Execute(1);
        Assert.Equal(Failure.Types.Code.Unavailable, Assert.Throws<CommandFailedException>(late.EnsureSuccess).Code);
        await Assert.ThrowsAsync<ReadUnavailableException>(() => read);
        await Assert.ThrowsAsync<ReadUnavailableException>(() => Read(Consistency.Local));
    }

    [Fact]
    public async Task A_client_that_gives_up_makes_room()
    {
        using var patience = new CancellationTokenSource();
        var answers = Enumerable.Range(0, 3).Select(_ => _requests.ExecuteAsync(new byte[1], patience.Token)).ToList();
        await patience.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => answers[0]);
        Assert.False(Execute(60).IsCompleted);
    }

    [Fact]
    public async Task A_read_that_no_leader_confirms_ends_with_its_time_and_a_bounded_one_with_the_age_that_it_allows()
    {
        var (linearizable, bounded) = (Read(Consistency.Linearizable), Read(new ReadDemand(Consistency.Bounded, TimeSpan.FromSeconds(1))));
        Pass(2);
        await Assert.ThrowsAsync<ReadUnavailableException>(() => bounded);
        Assert.False(linearizable.IsCompleted);
        Pass(4);
        await Assert.ThrowsAsync<ReadUnavailableException>(() => linearizable);
    }

    [Fact]
    public void No_error_is_built_for_commands_that_were_answered()
    {
        const int Commands = 10_000;
        for (var i = 0; i < Commands; i++)
        {
            _ = Execute(1);
            _requests.Complete(Take(new Term(1)), new Answer());
        }

        var before = GC.GetAllocatedBytesForCurrentThread();
        Pass(1);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 10 * Commands);
    }

    [Fact]
    public async Task Requests_that_no_role_takes_are_let_go_when_their_time_is_over()
    {
        var (command, read) = (Execute(1), Read(Consistency.Linearizable));
        Pass(6);
        await command;
        await Assert.ThrowsAsync<ReadUnavailableException>(() => read);
        Assert.False(_requests.Commands.HasAny() || _requests.Reads.HasAny());
    }

    [Fact]
    public void A_late_refusal_of_an_earlier_leader_does_not_end_a_command_that_the_next_one_has()
    {
        var answer = Execute(1);
        var number = Take(new Term(2)).Number;
        _requests.TakeBackBefore(new Term(3));
        Take(new Term(3));
        _requests.Refused(new RefusedCommands(new Term(2), [number], IsOverLimit: true));
        Assert.False(answer.IsCompleted);
    }

    [Fact]
    public async Task A_node_that_is_removed_says_so_to_the_client_that_asked_for_it()
    {
        ChangeRequest own = new(new ConfigurationChange.Remove(N1)), other = new(new ConfigurationChange.Remove(N2));
        _requests.Watch(own);
        _requests.Watch(other);

        _requests.Removed(N1, new Configuration([N1, N2, N3]));

        Assert.Equal((ChangeOutcome.Done, ChangeOutcome.Unknown), ((await own.Task).Outcome, (await other.Task).Outcome));
        Assert.Equal([N2, N3], (await own.Task).Configuration.Voters);
    }

    [Fact]
    public void An_answered_read_is_not_kept_behind_one_that_waits()
    {
        var waiting = Read(Consistency.Linearizable);
        _requests.Connect(Akka.Actor.Nobody.Instance, Akka.Actor.Nobody.Instance);
        var answered = Answered();

        Pass(1);
        GC.Collect();

        Assert.Equal((false, false), (waiting.IsCompleted, answered.IsAlive));

        [MethodImpl(MethodImplOptions.NoInlining)]
        WeakReference Answered()
        {
            var read = new ReadRequest(null, Consistency.Local);
            _requests.ReadAsync(read, default);
            read.Complete(new ReadAnswer(null, null, Consistency.Local, default, default, 0, null, null));
            return new WeakReference(read);
        }
    }

    private Task<Answer> Execute(int size) => _requests.ExecuteAsync(new byte[size], CancellationToken.None);

    private Task<ReadAnswer> Read(ReadDemand level) => _requests.ReadAsync(new ReadRequest(null, level), CancellationToken.None);

    private PendingCommand Take(Term term)
    {
        Assert.True(_requests.Commands.TryTake(out var pending));
        Assert.True(pending.TryHandTo(term));
        return pending;
    }

    private void Pass(int seconds) => ((HandScheduler)Sys.Scheduler).Advance(TimeSpan.FromSeconds(seconds));
}
