using System.Net.Http.Json;
using ActorCluster.Client;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Fsm;
using Xunit;

namespace ActorCluster.MultiNode.Tests.AkkaPlugins;

public sealed class JournalTests(PluginNode node) : IClassFixture<PluginNode>, IDisposable
{
    private readonly App _app = node.NewApp();

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task A_replay_keeps_to_its_bounds_and_always_tells_the_highest_number()
    {
        const string Id = "/user/ä b\n\"🙂\"";
        await _app.WriteAsync(App.Atomic(Id, 1, "a"), App.Atomic("other", 1, "x"), App.Atomic(Id, 2, "b", "c", "d"));
        Assert.Equal("1:a 2:b 3:c 4:d /4", await _app.ShowAsync(Id));
        Assert.Equal("2:b 3:c /4", await _app.ShowAsync(Id, 2, 3));
        Assert.Equal("3:c /4", await _app.ShowAsync(Id, 3, max: 1));
        Assert.Equal("/4", await _app.ShowAsync(Id, max: 0));
        Assert.Equal("/4", await _app.ShowAsync(Id, 4, 2));
        Assert.Equal("/4", await _app.ShowAsync(Id, 9));
        Assert.Equal("/0", await _app.ShowAsync("unknown"));
    }

    [Fact]
    public async Task Deletion_keeps_the_highest_number_and_spares_later_events()
    {
        _app.Sys.EventStream.Subscribe<DeleteMessagesTo>(_app.TestActor);
        await _app.DeleteAsync("a", 0);
        await _app.ExpectMsgAsync<DeleteMessagesTo>();
        await _app.DeleteAsync("a", 7);
        await _app.StoreAsync("a", 1, "a", "b", "c");
        await _app.DeleteAsync("a", 2);
        Assert.Equal("3:c /3", await _app.ShowAsync("a"));
        Assert.Equal(long.MaxValue, (await _app.DeleteAsync("a", long.MaxValue)).ToSequenceNr);
        Assert.Equal("/3", await _app.ShowAsync("a"));
        await Diary.WriteAsync(_app.Diary("a"), "d");
        Assert.Equal("4:d /4", await _app.ShowAsync("a"));
    }

    [Fact]
    public async Task A_recovery_fails_if_a_newer_snapshot_has_replaced_the_events_after_its_own()
    {
        await _app.StoreAsync("a", 1, "a", "b", "c");
        await _app.SaveAsync("a", 1, "a");
        await _app.DeleteAsync("a", 2);
        Assert.Equal("3:c /3", await _app.ShowAsync("a", from: 2));
        await _app.SaveAsync("a", 2, "a b");
        Assert.Equal(ErrorCodes.Conflict, (await Assert.ThrowsAsync<ActorClusterException>(() => _app.ShowAsync("a", from: 2))).Code);
        Assert.Equal("3:c /3", await _app.ShowAsync("a", from: 3));
        Assert.Equal("3:c /3", await _app.ShowAsync("a", from: 1));
        Assert.Equal("/3", await _app.ShowAsync("a", from: 2, to: 1));
        Assert.Equal("/3", await _app.ShowAsync("a", from: 2, max: 0));
    }

    [Fact]
    public async Task Serializers_and_adapters_get_their_manifests_back()
    {
        await _app.StoreAsync("a", 1, new Letter(_app.TestActor), new Words("x y"), 7, 8L);
        var (events, _) = await _app.ReplayAsync("a");
        Assert.Equal([new Letter(_app.TestActor), "x.v1", "y.v1", 7, 8L], events.Select(each => each.Payload));
        Assert.All(events, each => Assert.True(each is { PersistenceId: "a", WriterGuid: "w", Sender: null, Timestamp: > 0 }));
    }

    [Fact]
    public async Task The_events_and_snapshots_of_Akkas_own_actors_come_back()
    {
        var written = new Persistent(new PersistentFSM.StateChangeEvent("open", TimeSpan.FromMinutes(1)), 1, "a", manifest: null);
        await _app.WriteAsync(new AtomicWrite(written));
        var read = Assert.Single((await _app.ReplayAsync("a")).Events);
        Assert.Equal((written.Manifest, "open"), (read.Manifest, ((PersistentFSM.StateChangeEvent)read.Payload).StateIdentifier));
        object[] states =
        [
            new AtLeastOnceDeliverySnapshot(0, []),
            new AtLeastOnceDeliverySnapshot(2, [new(1, _app.TestActor.Path, "bill"), new(2, _app.TestActor.Path, 9)]),
            new PersistentFSM.PersistentFSMSnapshot<string>("open", "cart", TimeSpan.FromMinutes(1)),
        ];
        foreach (var state in states)
        {
            await _app.SaveAsync("a", 1, state);
            Assert.Equal(state, (await _app.LoadAsync("a"))?.Snapshot);
        }
    }

    [Fact]
    public async Task A_write_that_cannot_be_serialized_or_is_too_large_is_rejected_whole_and_alone()
    {
        var replies = await _app.WriteAsync(App.Atomic("a", 1, "a"), App.Atomic("a", 2, "b", new Letter(null)), App.Atomic("a", 4, "d"));
        Assert.Equal([false, true, true, false], replies.Select(reply => reply is WriteMessageRejected));
        var large = await _app.WriteAsync(App.Atomic("a", 5, new byte[1501 << 10]));
        Assert.Contains("max-write-bytes", Assert.IsType<WriteMessageRejected>(large[0]).Cause.Message);
        await _app.StoreAsync("a", 6, new byte[1499 << 10]);
        Assert.Equal("1:a 4:d 6:System.Byte[] /6", await _app.ShowAsync("a"));
    }

    [Fact]
    public async Task Stale_incarnations_are_stopped_and_the_others_go_on()
    {
        using var other = node.NewApp(store: _app.Store);
        var stale = Enumerable.Range(0, 15).Select(_ => _app.Diary("a")).ToList();
        await Task.WhenAll(stale.Select(diary => Diary.WriteAsync(diary)));
        await Diary.WriteAsync(other.Diary("a"), "new");
        foreach (var diary in stale)
        {
            // The rejected event must not carry the next one past the other writer's.
            var failure = await Diary.WriteAsync(diary, new Letter(null), "old");
            Assert.Equal(ErrorCodes.Conflict, Assert.IsType<ActorClusterException>(failure).Code);
            await diary.WatchAsync().WaitAsync(App.Patience);
        }

        Assert.Equal("new next", await Diary.WriteAsync(_app.Diary("a"), "next"));
    }

    [Fact]
    public async Task A_write_whose_answer_is_lost_succeeds_once_and_a_recovery_waits_for_it()
    {
        using var relay = new Relay(node.Served.Client);
        using var behind = node.NewApp(relay.Hocon, _app.Store);
        await behind.StoreAsync("a", 1, "a");
        relay.LoseAnswers();
        var write = behind.StoreAsync("a", 2, "b");
        await Eventually.HoldsAsync("the write is applied", async () => await _app.ShowAsync("a") == "1:a 2:b /2");
        var (queued, recovery) = (behind.StoreAsync("a", 3, "c"), behind.ShowAsync("a"));
        relay.Mend();
        await Task.WhenAll(write, queued);
        Assert.Equal("1:a 2:b 3:c /3", await recovery);
    }

    [Fact]
    public async Task A_silent_node_fails_a_write_and_the_health_check_unless_another_answers()
    {
        using var relay = new Relay(node.Served.Client);
        relay.LoseAll();
        using var alone = node.NewApp(relay.Hocon + "akka.actorcluster.timeout = 200ms");
        var failure = Assert.IsType<WriteMessageFailure>((await alone.WriteAsync(App.Atomic("a", 1, "a")))[0]);
        Assert.Contains(relay.Address, Assert.IsType<OutcomeUnknownException>(failure.Cause).Message);
        Assert.Equal(PersistenceHealthStatus.Unhealthy, (await Persistence.Instance.Apply(alone.Sys).CheckJournalHealthAsync("")).Status);

        using var both = node.NewApp($"akka.actorcluster {{ endpoints = \"{relay.Address}, {node.Served.Client}\", timeout = 5s }}");
        await both.StoreAsync("a", 1, "a");
        Assert.Equal(PersistenceHealthStatus.Healthy, (await Persistence.Instance.Apply(both.Sys).CheckJournalHealthAsync("")).Status);
    }

    [Fact]
    public async Task In_an_outage_writes_that_have_waited_for_the_timeout_fail_without_being_sent()
    {
        using var relay = new Relay(node.Served.Client);
        relay.LoseAll();
        using var app = node.NewApp(relay.Hocon + "akka.actorcluster.timeout = 1s");
        var replies = await Task.WhenAll(Enumerable.Range(0, 12).Select(i => app.WriteAsync(App.Atomic($"a{i}", 1, new byte[200_000]))));
        var causes = replies.Select(reply => Assert.IsType<WriteMessageFailure>(reply[0]).Cause);
        Assert.InRange(causes.Count(cause => cause is OutcomeUnknownException), 0, 10);
    }

    [Fact]
    public async Task A_large_batch_lets_a_later_write_of_another_actor_pass()
    {
        using var app = node.NewApp("akka.actorcluster.max-write-bytes = 8KiB");
        var busy = app.StoreAsync("busy", 1, [.. Enumerable.Repeat(new byte[1000], 2500)]);
        await app.StoreAsync("quiet", 1, "a");
        await busy;
        Assert.Equal("busy", (await app.AllAsync(app.Queries.CurrentAllEvents()))[^1].PersistenceId);
        Assert.Equal(Enumerable.Range(1, 2400), (await app.ReplayAsync("busy", max: 2400)).Events.Select(each => (int)each.SequenceNr));
    }

    [Fact]
    public async Task An_actor_at_the_nodes_limit_writes_again_after_a_deletion()
    {
        await _app.StoreAsync("a", 1, [.. Enumerable.Repeat(new byte[1 << 20], 7)]);
        var failure = Assert.IsType<WriteMessageFailure>((await _app.WriteAsync(App.Atomic("a", 8, new byte[1 << 20])))[0]);
        Assert.Equal(ErrorCodes.NoSpace, Assert.IsType<ActorClusterException>(failure.Cause).Code);
        using var http = new HttpClient();
        var append = new { first = 8, last = 8, events = new[] { new { sequenceNr = 8, body = new byte[1 << 20] } } };
        var operations = new[] { new { actors = new { store = _app.Store, items = new[] { new { id = "a", write = 1, append } } } } };
        using var posted = await http.PostAsJsonAsync($"http://{node.Served.Http}/v1/commands", new { operations });
        Assert.Contains(ErrorCodes.NoSpace, await posted.Content.ReadAsStringAsync());
        await _app.DeleteAsync("a", 1);
        await _app.StoreAsync("a", 8, new byte[1 << 20]);
    }
}
