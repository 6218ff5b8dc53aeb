using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication;
using ActorCluster.Replication.Membership;
using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Requests;
using ActorCluster.Replication.Roles;
using ActorCluster.Settings;
using ActorCluster.Tests.Snapshots;
using Akka.Actor;
using Akka.TestKit;
using static ActorCluster.Tests.Replication.Given;

namespace ActorCluster.Tests.Replication;

/// <summary>The actors of member n1, with probes in the places of its journal, its state machine and the other members.</summary>
internal sealed class MemberFixture
{
    private readonly TestKitBase _kit;

    public MemberFixture(TestKitBase kit)
    {
        _kit = kit;
        (Journal, StateMachine, N2, N3) = (kit.CreateTestProbe(), kit.CreateTestProbe(), kit.CreateTestProbe(), kit.CreateTestProbe());
        Fault = new NodeFault(LogScope.Of(kit.Sys));
        Settings = Given.Settings(N1);
        Requests = new InFlightRequests(Settings, View, kit.Sys.Scheduler);
    }

    public TestProbe Journal { get; }

    public TestProbe StateMachine { get; }

    public TestProbe N2 { get; }

    public TestProbe N3 { get; }

    public NodeView View { get; } = new(N1);

    public NodeFault Fault { get; }

    /// <summary>Where an only voter looks for an accepted loss.</summary>
    public string LossFolder { get; set; } = "";

    public SeededFolder Snapshots { get; } = new("n1");

    public NodeSettings Settings { get; private set; }

    public InFlightRequests Requests { get; private set; }

    /// <summary>The member's actor.</summary>
    public IActorRef Member { get; private set; } = ActorRefs.Nobody;

    /// <summary>The actor of its role.</summary>
    public IActorRef Role { get; private set; } = ActorRefs.Nobody;

    public void Start(params NodeId[] members) => Start(Bootstrapped(members), members);

    /// <summary>Whether the member has just created its cluster.</summary>
    public bool IsNew { get; init; }

    /// <summary>Starts the member on what its journal holds.</summary>
    public void Start(PersistedState recovered, params NodeId[] members)
    {
        Settings = Given.Settings(members);
        Settings = Settings with { Raft = Change(Settings.Raft with { Compaction = new CompactionOptions(0, 0, 0, 1000) }) };
        Requests = new InFlightRequests(Settings, View, _kit.Sys.Scheduler);
        var parts = new MemberParts(
            Settings,
            View,
            Fault,
            Requests,
            new Random(1),
            _ => Forwarding(Journal.Ref),
            _ => Forwarding(StateMachine.Ref),
            Snapshots,
            (address, _) => address.Port == 3001 ? N2.Ref : N3.Ref,
            null)
        {
            Mark = new("", new InstantDisk().OpenNote, View, Akka.Event.NoLogger.Instance),
            Losses = new(LossFolder, Fault, Akka.Event.NoLogger.Instance),
            Limits = new(MaxBacklogBytes, _ => true),
            PutSnapshotsAside = _ => { },
        };
        Member = _kit.Sys.ActorOf(Props.Create(() => new MemberActor(parts)), "raft");
        Member.Tell(new MemberMessage.Recovered(recovered, IsNew));

        // A member that must not start ends the system, and the probe may end before it hears anything.
        _kit.AwaitCondition(
            () => StateMachine.HasMessages || Fault.Failure is not null, TimeSpan.FromSeconds(10), TimeSpan.FromMilliseconds(5));
        if (Fault.Failure is not null)
        {
            return;
        }

        StateMachine.ExpectMsg<MachineMessage.Begin>();
        Role = ((ExtendedActorSystem)_kit.Sys).Provider.ResolveActorRef(Member.Path / "role");

        // Until it takes part it does not hear the other members.
        _kit.AwaitAssert(() => Xunit.Assert.True(View.Member.Role != "recovering" || Fault.Failure is not null));
    }

    public long MaxBacklogBytes { get; set; } = long.MaxValue;

    /// <summary>Other settings of consensus than a test's usual ones.</summary>
    public Func<RaftSettings, RaftSettings> Change { get; set; } = settings => settings;

    /// <summary>A single member that leads term 2; everything so far is written and applied.</summary>
    public void Lead()
    {
        Start(N1);
        PassElectionTimeout();
        PersistUntilApplied();
    }

    /// <summary>Leads term 2 of three members, with the vote of n2; the entry that opens the term is on its own disk alone.</summary>
    public void LeadThree()
    {
        Start(N1, N2Id, N3Id);
        PassElectionTimeout();
        N2.FishForMessage<PeerEnvelope>(envelope => envelope.Messages.OfType<PreVoteRequest>().Any());
        Hear(N2Id, new PreVoteReply(new Term(2), true));
        var vote = Journal.FishForMessage<JournalAppend>(append => append.Events.OfType<JournalEvent.HardStateChanged>().Any());
        Role.Tell(new RoleMessage.Persisted(vote.AppendId));
        Hear(N2Id, new VoteReply(new Term(2), true));
        var opened = Journal.FishForMessage<JournalAppend>(append => append.Events.OfType<JournalEvent.EntriesAppended>().Any());
        Role.Tell(new RoleMessage.Persisted(opened.AppendId));
    }

    /// <summary>Moves the clock of a test that moves it by hand.</summary>
    private void PassElectionTimeout()
    {
        AwaitFollower();
        if (_kit.Sys.Scheduler is HandScheduler scheduler)
        {
            _kit.AwaitAssert(
                () =>
                {
                    scheduler.Advance(Settings.Raft.Tick);
                    Xunit.Assert.NotEqual("follower", View.Member.Role);
                },
                interval: TimeSpan.FromMilliseconds(5));
        }
    }

    /// <summary>Waits until the member takes part.</summary>
    public void AwaitFollower() => _kit.AwaitAssert(() => Xunit.Assert.Equal("follower", View.Member.Role));

    /// <summary>Everything that is put out for the journal is written, until something is applied.</summary>
    public MachineMessage.Apply PersistUntilApplied()
    {
        for (var opened = false; !opened;)
        {
            var append = Journal.ExpectMsg<JournalAppend>();
            opened = append.Events.OfType<JournalEvent.EntriesAppended>().Any();
            Role.Tell(new RoleMessage.Persisted(append.AppendId));
        }

        return StateMachine.ExpectMsg<MachineMessage.Apply>();
    }

    public void Hear(NodeId from, params RaftMessage[] messages) => Role.Tell(new PeerEnvelope(from, N1, default, messages));

    public void HearLeader(NodeId leader, long term = 2) => Hear(leader, new AppendRequest(new Term(term), Id(1, 1), [], LogIndex.Zero, 0));

    /// <summary>A client's command.</summary>
    public Task<Answer> Execute(string key = "k", string value = "v") => Requests.ExecuteAsync(Command(key, value), CancellationToken.None);

    /// <summary>The next commands that are put out for the journal.</summary>
    public (JournalAppend Append, IReadOnlyList<Entry> Entries) ExpectEntries()
    {
        var append = Journal.FishForMessage<JournalAppend>(one => one.Events.OfType<JournalEvent.EntriesAppended>().Any());
        return (append, append.Events.OfType<JournalEvent.EntriesAppended>().Single().Entries);
    }

    public void ExpectNothingWritten() => ExpectNothing(Journal, "journal");

    public void ExpectNothingApplied() => ExpectNothing(StateMachine, "machine");

    /// <summary>The role takes up to three turns for a message: the message itself, waiting requests, and the flush.</summary>
    private void ExpectNothing(TestProbe probe, string child)
    {
        var asker = _kit.CreateTestProbe();
        for (var turn = 0; turn < 3; turn++)
        {
            Role.Tell(new Identify(turn), asker);
            asker.ExpectMsg<ActorIdentity>();
        }

        probe.ExpectNothingSoFar(_kit.Sys.ActorSelection(Member.Path / child));
    }

    private static NodeId N2Id => Given.N2;

    private static NodeId N3Id => Given.N3;
}
