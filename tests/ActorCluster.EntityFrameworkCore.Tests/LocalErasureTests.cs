using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Erasures meet a local projection's faults and restores.</summary>
public sealed class LocalErasureTests(SharedNode node) : LocalFileTest(node)
{
    [Fact]
    public async Task An_erasure_reaches_a_projection_that_is_stuck_at_a_later_event()
    {
        const string Person = "c-81f3-ann";
        using var scope = (await JoinAsync(2)).Enter();
        await Club.AppendAsync(Person, new Joined(Person));
        await FillAsync<Old>();
        await Club.AppendAsync("1", new Paid(1));
        await Club.StartLocalAsync<Old>(new Obstructed { At = 4, Throws = true }.AddTo);
        await Log.WaitForAsync("a bug");

        await Club.EraseAsync(Person);

        await Eventually.HoldsAsync("the bytes are gone", () => !HasBytesOf(Person));
    }

    [Fact]
    public async Task A_restore_that_undoes_only_an_erasure_brings_the_rows_of_a_projection_back()
    {
        using var scope = (await JoinAsync(2)).Enter();
        var backup = await BackUpAsync();
        await Club.EraseAsync("0");
        await FillAsync<Old>();
        await RestoreAsync(backup, isPaused: false);

        var app = await Club.StartLocalAsync<Old>();

        Assert.Equal(["0 1", "1 1"], await app.TalliesAsync());
    }

    [Fact]
    public async Task A_restore_that_holds_one_topic_of_a_projection_holds_the_other_too()
    {
        using var scope = (await JoinAsync(2)).Enter();
        var backup = await BackUpAsync();
        await Club.EraseAsync("0");
        await Cluster.Topics.PublishAsync("lost", new Visited());
        await (await StartBothAsync()).WaitUntilReadyAsync();
        await StopAllAsync();
        await RestoreAsync(backup, isPaused: true);

        var app = await StartBothAsync();

        await Log.WaitForAsync("'both:members' of LocalDb`1 waits");
        await using var db = app.NewContext<LocalDb<Old>>();
        Assert.Equal("lost", (await db.Set<Tally>().SingleAsync()).Id);
    }

    [Fact]
    public async Task An_erasure_does_not_empty_a_running_projection_while_its_other_topic_is_held()
    {
        using var scope = (await JoinAsync(2)).Enter();
        await Cluster.Topics.PublishAsync("lost", new Visited());
        var app = await StartBothAsync();
        await app.WaitUntilReadyAsync();
        await Cluster.Spaces.PauseAsync(Club.Space);

        // As after a restore that has lost a later visit, but has not ended the other topic's subscription.
        await using (var connection = new SqliteConnection($"Data Source={Assert.Single(Files)};Pooling=false"))
        {
            await connection.OpenAsync();
            await using var command = connection.CreateCommand();
            command.CommandText = "UPDATE ActorClusterProjections SET Position = 2 WHERE Name = 'both:visits'";
            await command.ExecuteNonQueryAsync();
        }

        await Log.WaitForAsync("'both:visits' of LocalDb`1 waits");
        await Club.EraseAsync("0");

        await Log.WaitForAsync("'both:members' of LocalDb`1 waits");
    }

    [Fact]
    public async Task An_erasure_after_a_restore_is_followed_although_its_index_is_lower_than_that_of_an_undone_one()
    {
        using var scope = (await JoinAsync(3)).Enter();
        var backup = await BackUpAsync();
        await EraseAfterAsync(entries: 20, "0");
        await (await StartErasingAsync()).WaitUntilReadyAsync();
        await StopAllAsync();
        await RestoreAsync(backup, isPaused: false);
        await EraseAfterAsync(entries: 0, "1");
        await EraseAfterAsync(entries: 60, "2");

        var app = await StartErasingAsync();

        await app.Get<DbProjections<LocalDb<Old>>>().WaitAsync(Tallying.Name);
        await using var db = app.NewContext<LocalDb<Old>>();
        Assert.Null(await db.FindAsync<Tally>("1"));
        Assert.Null(await db.FindAsync<Tally>("2"));

        Task<Instance> StartErasingAsync() => StartLocalAsync<LocalDb<Old>>(
            Club.Space, services => services.AddDbProjection<LocalDb<Old>, Erasing>(Tallying.Name, Members.Topic));

        async Task EraseAfterAsync(int entries, string key)
        {
            for (var number = 0; number < entries; number++)
            {
                await Cluster.Topics.PublishAsync("other", Placed(number));
            }

            await Club.EraseAsync(key);
        }
    }

    private Task<Instance> StartBothAsync() =>
        StartLocalAsync<LocalDb<Old>>(Club.Space, services => services.AddDbProjection<LocalDb<Old>, Both>("both"));

    [Topic("visits")]
    private sealed record Visited;

    private sealed class Both : IDbProjection<LocalDb<Old>, Joined>, IDbProjection<LocalDb<Old>, Visited>
    {
        public Task ApplyAsync(LocalDb<Old> db, TopicEvent<Joined> joined, CancellationToken stop) => Task.CompletedTask;

        public Task ApplyAsync(LocalDb<Old> db, TopicEvent<Visited> visited, CancellationToken stop) =>
            Task.FromResult(db.Add(new Tally { Id = visited.Key }));

        public Task ResetAsync(LocalDb<Old> db, CancellationToken stop) => db.Set<Tally>().ExecuteDeleteAsync(stop);
    }

    private sealed class Erasing : Tallying, IErasureProjection<DbContext>
    {
        public async Task EraseAsync(DbContext db, StreamErasure erasure, CancellationToken stop)
        {
            var tallies = await db.Set<Tally>().ToListAsync(stop);
            db.RemoveRange(tallies.Where(each => StreamErasure.HashOf(each.Id) == erasure.KeyHash));
        }
    }
}
