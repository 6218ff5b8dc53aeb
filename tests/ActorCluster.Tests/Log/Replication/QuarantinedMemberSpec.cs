using ActorCluster.Core.Raft;
using ActorCluster.Replication;
using ActorCluster.Replication.Membership;
using ActorCluster.Replication.Requests;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using Akka.Actor;
using Akka.TestKit;
using Xunit;
using static ActorCluster.Tests.Replication.Given;

namespace ActorCluster.Tests.Replication;

/// <summary>A member whose peers' systems do not talk to its process any more asks the cluster whether it was removed, and ends with what it learns.</summary>
public sealed class QuarantinedMemberSpec : PatientTestKit
{
    private static readonly Address By = new("akka.tcp", "actorcluster", "127.0.0.1", 3001);
    private static readonly ulong FounderId = MemberInfo.FounderId(N1);

    private readonly TaskCompletionSource<KnownCluster> _answer = new();
    private readonly NodeFault _fault;
    private NodeSettings? _asked;

    public QuarantinedMemberSpec()
        : base("akka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\", akka.test.single-expect-default = 30s") =>
        _fault = new NodeFault(LogScope.Of(Sys));

    [Fact]
    public async Task One_that_the_cluster_does_not_know_was_removed_and_says_so()
    {
        Quarantined();
        await AwaitAssertAsync(() => Assert.Equal(["127.0.0.1:1001", "127.0.0.1:1002"], _asked?.Join.Select(one => one.ToString())));
        Assert.Null(_fault.Failure);

        _answer.SetResult(new KnownCluster(new Configuration([N2, N3]), 0));

        await EndsAsync(NodeFailureKind.Removed);
        Assert.Contains("n1 was removed from the cluster, says the cluster of n2,n3", _fault.Failure!.What);
    }

    [Fact]
    public async Task One_whose_name_another_member_bears_by_now_was_removed()
    {
        Quarantined();

        _answer.SetResult(new KnownCluster(new Configuration([MemberInfo.Founder(N2), MemberInfo.Founder(N3)], null, [new MemberInfo(N1, FounderId + 1)]), 0));

        await EndsAsync(NodeFailureKind.Removed);
    }

    [Fact]
    public async Task One_that_is_a_member_still_ends_too_to_be_started_again()
    {
        Quarantined();

        _answer.SetResult(new KnownCluster(new Configuration([N1, N2, N3]), 0));

        await EndsAsync(NodeFailureKind.Quarantined);
    }

    /// <summary>At the others' addresses there may be somebody else by now.</summary>
    [Fact]
    public async Task What_another_cluster_says_counts_for_nothing()
    {
        Quarantined();

        _answer.SetResult(new KnownCluster(new Configuration([N2, N3]), ClusterId: 5));

        await EndsAsync(NodeFailureKind.Quarantined);
    }

    [Fact]
    public async Task Where_nobody_can_say_it_the_next_start_is_left_to_be_told()
    {
        Quarantined();
        await AwaitAssertAsync(() => Assert.NotNull(_asked));

        ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromSeconds(5));

        await EndsAsync(NodeFailureKind.Quarantined);
        Assert.Contains("started again it will be told", _fault.Failure!.What);
    }

    [Fact]
    public async Task Where_the_question_fails_too()
    {
        Quarantined();

        _answer.SetException(new InvalidOperationException("the members' addresses are none"));

        await EndsAsync(NodeFailureKind.Quarantined);
        Assert.IsType<InvalidOperationException>(_fault.Failure!.Cause?.GetBaseException());
    }

    [Fact]
    public async Task A_program_that_cannot_ask_ends_at_once()
    {
        Quarantined(canAsk: false);

        await EndsAsync(NodeFailureKind.Quarantined);
    }

    [Fact]
    public async Task One_whose_log_lacks_its_admission_asks_too_and_learns_of_its_removal()
    {
        var added = new Configuration([MemberInfo.Founder(N2), MemberInfo.Founder(N3)], null, [new MemberInfo(N1, 7)]);
        Start(PersistedState.Of([new JournalEvent.Joined(7, added)]), canAsk: true);
        _answer.SetResult(new KnownCluster(new Configuration([N2, N3]), 0));

        await AwaitAssertAsync(() =>
        {
            ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromSeconds(5));
            Assert.Equal(NodeFailureKind.Removed, _fault.Failure?.Kind);
        });
    }

    private void Quarantined(bool canAsk = true)
    {
        var member = Start(Bootstrapped(N1, N2, N3), canAsk);
        member.Tell(new MemberMessage.Quarantined(By));
        member.Tell(new MemberMessage.Quarantined(By));
    }

    private IActorRef Start(PersistedState state, bool canAsk)
    {
        var settings = Given.Settings(N1, N2, N3);
        var silent = Forwarding(CreateTestProbe().Ref);
        var view = new NodeView(N1);
        var parts = new MemberParts(
            settings, view, _fault, new InFlightRequests(settings, view, Sys.Scheduler), Random.Shared, _ => silent, _ => silent, new NoSnapshots(), (_, _) => ActorRefs.Nobody, null)
        {
            Lookup = canAsk ? Ask : null,
            Mark = new("", new InstantDisk().OpenNote, view, Akka.Event.NoLogger.Instance),
            Losses = new("", _fault, Akka.Event.NoLogger.Instance),
            Limits = new(long.MaxValue, _ => true),
            PutSnapshotsAside = _ => { },
        };
        var member = Sys.ActorOf(Props.Create(() => new MemberActor(parts)), "raft");
        member.Tell(new MemberMessage.Recovered(state));
        return member;
    }

    private Task<KnownCluster> Ask(NodeSettings settings)
    {
        _asked = settings;
        return _answer.Task;
    }

    private Task EndsAsync(NodeFailureKind kind) => AwaitAssertAsync(() => Assert.Equal(kind, _fault.Failure?.Kind));

    private sealed class NoSnapshots : ISnapshotFolder
    {
        public IEntryFiles? Entries { get; set; }

        public string Path => "nowhere";

        public IReadOnlyList<string> Names() => [];

        public Stream Open(string name) => throw new FileNotFoundException(name);

        public Stream Create(string name) => throw new IOException(name);

        public void Flush(Stream file) => throw new IOException(Path);

        public void Rename(string from, string to) => throw new FileNotFoundException(from);

        public void Link(SealedSegment segment, string name) => throw new NotSupportedException();

        public void Delete(string name)
        {
        }
    }
}
