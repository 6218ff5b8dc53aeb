using System.Data.Common;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>An aggregate's table repairs its rows after a deployment, a restore or their deletion.</summary>
public sealed class RowCheckTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task Another_build_rewrites_only_the_rows_that_differ_and_adds_missing_ones()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();
        await members.JoinAsync(3);
        await app.WaitAsync();
        await members.AppendAsync("1", new Paid(5));
        await app.WaitAsync();
        await app.Instance.Host.StopAsync();
        await app.ExecuteAsync("""UPDATE "Members" SET "SourceOffset" = 1; DELETE FROM "Members" WHERE "Id" = '2'""");

        app = await members.StartAsync<New>();
        Assert.Equal(["0 0 0", "1 1 10", "2 2 0"], await app.RowsAsync());
        await using var db = app.NewContext();
        Assert.Equal("0", (await db.Set<New>().SingleAsync(row => EF.Property<long>(row, "SourceOffset") == 1)).Id);
    }

    [Fact]
    public async Task A_check_serves_old_rows_shows_in_health_and_resumes_where_it_stopped()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        await members.JoinAsync(60, new Paid(1));
        await (await members.StartAsync<Old>()).WaitAsync();
        await StopAllAsync();

        var gate = new SecondStepWaits();
        var app = await members.StartAsync<New>(options => options.AddInterceptors(gate));
        await gate.Reached.Task.WaitAsync(LocalCluster.Patience);
        await app.WaitAsync(AcceptedRows.Outdated);
        using var impatience = new CancellationTokenSource();
        var strict = app.Instance.Get<DbProjections<Db<New>>>().WaitAsync<New>(impatience.Token);
        var rows = await app.ReadAsync();
        Assert.Equal(60, rows.Count);
        Assert.InRange(rows.Count(row => row.Balance == 2), 1, 59);
        await Eventually.HoldsAsync("health shows it", async () => (await app.ProblemsAsync()).Contains("rows may be outdated"));
        await impatience.CancelAsync();
        Assert.NotNull(await Record.ExceptionAsync(() => strict));

        // The same build does not look at the checked rows again, so this mark stays.
        await app.Instance.Host.StopAsync();
        await app.ExecuteAsync("""UPDATE "Members" SET "Balance" = 7 WHERE "Balance" = 2""");
        app = await members.StartAsync<New>();
        await app.WaitAsync();
        var expected = rows.Select(row => (row.Id, row.Balance == 2 ? 7 : 2));
        Assert.Equal(expected.Order(), (await app.ReadAsync()).Select(row => (row.Id, row.Balance)).Order());
    }

    [Theory, Long]
    [InlineData("nothing", false)]
    [InlineData("nothing", true)]
    [InlineData("values", false)]
    [InlineData("values", true)]
    [InlineData("missing rows", false)]
    public async Task A_plain_wait_ends_during_a_check_only_if_a_sample_of_the_streams_was_right(string change, bool usesSaveChanges)
    {
        const int Streams = 2600;
        var isChanged = change != "nothing";
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        await members.JoinAsync(Streams, new Paid(change == "values" ? 1 : 0));
        await (await (change == "missing rows" ? members.StartAsync<Old, SparseDb>() : members.StartAsync<Old>())).WaitAsync();
        await StopAllAsync();

        var gate = new LastStepWaits();
        IInterceptor[] interceptors = usesSaveChanges ? [gate, new IdleHook()] : [gate];
        var app = await members.StartAsync<New>(options => options.AddInterceptors(interceptors));
        var tables = app.Instance.Get<DbProjections<Db<New>>>();
        var strict = tables.WaitAsync<New>(AcceptedRows.None);
        var plain = tables.WaitAsync<New>();
        await gate.Reached.Task.WaitAsync(LocalCluster.Patience);
        await (isChanged ? tables.WaitAsync<New>(AcceptedRows.Outdated) : plain.WaitAsync(LocalCluster.Patience));
        Assert.Equal(!isChanged, plain.IsCompleted);
        Assert.False(strict.IsCompleted);

        gate.Released.SetResult();
        await Task.WhenAll(plain, strict);
        Assert.Equal(Streams, (await app.ReadAsync()).Count(row => row.Balance == (change == "values" ? 2 : 0)));
    }

    [Fact]
    [Long]
    public async Task An_idle_instance_of_the_old_build_is_recognized_by_its_lease()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();
        await members.JoinAsync(1, new Paid(5));
        await app.WaitAsync();

        // Otherwise the wait would end only when a dead owner's lock must have expired, after 12 seconds.
        var newer = await members.StartAsync<New>();
        await newer.WaitAsync().WaitAsync(TimeSpan.FromSeconds(11));
        Assert.Equal(5, Assert.Single(await newer.ReadAsync()).Balance);
    }

    [Fact]
    public async Task A_declared_version_skips_the_check_until_it_changes()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        await members.JoinAsync(1, new Paid(5));
        await (await members.StartAsync<Old, FirstVersionDb<Old>>()).WaitAsync();
        await StopAllAsync();

        await members.AppendAsync("b", new Joined("bob"));
        Assert.Equal(["0 0 5", "b bob 0"], await (await members.StartAsync<New, FirstVersionDb<New>>()).RowsAsync());
        await StopAllAsync();
        Assert.Equal(["0 0 10", "b bob 0"], await (await members.StartAsync<New, SecondVersionDb>()).RowsAsync());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public async Task An_emptied_table_fills_itself_although_new_events_write_rows(int changed)
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();
        await members.JoinAsync(6);
        await app.WaitAsync();

        await app.ExecuteAsync("""DELETE FROM "Members" """);
        await Task.WhenAll(Enumerable.Range(0, changed).Select(key => members.AppendAsync($"{key}", new Paid(1))));
        Assert.Equal(Enumerable.Range(0, 6).Select(key => $"{key} {key} {(key < changed ? 1 : 0)}"), await app.RowsAsync());
    }

    [Theory]
    [Long]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(5)]
    public async Task A_table_that_is_ahead_of_a_restored_space_goes_back(int newEvents)
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();
        await members.JoinAsync(2);
        using var backup = new MemoryStream();
        await Cluster.Backups.SaveAsync(backup);
        await members.AppendAsync("0", new Paid(9));
        await members.AppendAsync("lost", new Joined("lost"));
        await app.WaitAsync();
        await StopAllAsync();

        await Cluster.Spaces.RestoreAsync(members.Space, new MemoryStream(backup.ToArray()), new() { Replace = true, Paused = false });
        for (var count = 0; count < newEvents; count++)
        {
            await members.AppendAsync("1", new Paid(1));
        }

        Assert.Equal(["0 0 0", $"1 1 {newEvents}"], await (await members.StartAsync<Old>()).RowsAsync());
    }

    /// <summary>The table's position is still right, because the restore loses no event.</summary>
    [Theory]
    [Long]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task A_stream_gets_its_row_back_if_a_restore_undoes_its_erasure(bool keepsRunning, bool erasesAnother)
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();
        await members.JoinAsync(3);
        using var backup = new MemoryStream();
        await Cluster.Backups.SaveAsync(backup);
        await members.EraseAsync("0");
        Assert.Equal(["1 1 0", "2 2 0"], await app.RowsAsync());
        if (!keepsRunning)
        {
            await StopAllAsync();
        }

        await Cluster.Spaces.RestoreAsync(members.Space, new MemoryStream(backup.ToArray()), new() { Replace = true, Paused = false });
        if (erasesAnother)
        {
            await members.EraseAsync("1");
        }

        app = keepsRunning ? app : await members.StartAsync<Old>();
        string[] expected = erasesAnother ? ["0 0 0", "2 2 0"] : ["0 0 0", "1 1 0", "2 2 0"];
        Assert.Equal(expected, await app.RowsAsync());
    }

    [Fact]
    public async Task The_rows_of_a_deleted_topic_go()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();
        await members.JoinAsync(2);
        await app.WaitAsync();

        await Cluster.Topics.DeleteAsync(Members.Topic);
        await members.AppendAsync("1", new Joined("new"), new Paid(1), new Paid(1));
        await members.AppendAsync("1", new Paid(1));
        Assert.Equal(["1 new 3"], await app.RowsAsync());

        // Now the table misses events that are deleted with their topic.
        await StopAllAsync();
        await members.AppendAsync("2", new Joined("missed"));
        await Cluster.Topics.DeleteAsync(Members.Topic);
        app = await members.StartAsync<Old>();
        Assert.Empty(await app.RowsAsync());
        await members.AppendAsync("3", new Joined("last"));
        Assert.Equal(["3 last 0"], await app.RowsAsync());
    }

    [Fact]
    public async Task The_applications_own_save_still_sees_the_rows_and_cannot_change_cached_states()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>(options => options.AddInterceptors(new AddsOne()));
        foreach (var next in new object[] { new Joined("ann"), new Paid(10), new Paid(10) })
        {
            await Cluster.Streams.Of<Old>().UpdateAsync("a", _ => [next]);
            await app.WaitAsync();
        }

        await members.AppendAsync("twin", new Joined("ann"));
        Assert.Equal(["a ann 21"], await app.RowsAsync(AcceptedRows.Parked));
        Assert.Equal(20, (await app.FoldAsync("a"))!.Balance);
    }

    [Fact]
    public async Task A_stream_keeps_one_row_when_an_event_changes_the_applications_own_key()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old, OwnKeyDb>();
        await members.AppendAsync("a", new Joined("ann"));
        await app.WaitAsync();
        await members.AppendAsync("a", new Moved("away"));
        Assert.Equal(["a away 0"], await app.RowsAsync());
    }

    [Fact]
    public async Task A_columns_default_does_not_replace_a_zero()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        await members.AppendAsync("a", new Joined("ann"));
        Assert.Equal(["a ann 0"], await (await members.StartAsync<Old, DefaultDb>()).RowsAsync());
    }

    [Fact]
    public async Task A_wait_for_a_write_does_not_take_the_row_of_a_deleted_topic()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();
        var tables = app.Instance.Get<DbProjections<Db<Old>>>();
        await app.WaitAsync();
        await tables.WaitAsync(await Cluster.Streams.Of<Old>().UpdateAsync("a", _ => [new Joined("old"), new Paid(1)]));

        await Cluster.Topics.DeleteAsync(Members.Topic);
        await tables.WaitAsync(await Cluster.Streams.Of<Old>().UpdateAsync("a", _ => [new Joined("new")]));
        Assert.Equal("new", Assert.Single(await app.ReadAsync()).Email);
    }

    [Fact]
    public async Task An_event_that_waits_in_the_table_while_its_topic_is_deleted_leaves_no_row()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Old>();
        var store = Cluster.Streams.Of<Old>();
        for (var round = 0; round < 4; round++)
        {
            await store.UpdateAsync("a", _ => [new Joined("old")]);
            await app.Instance.Get<DbProjections<Db<Old>>>().WaitAsync(await store.UpdateAsync("a", _ => [new Paid(1)]));
            await Cluster.Topics.DeleteAsync(Members.Topic);
            await store.UpdateAsync("a", _ => [new Joined("new")]);
            await Cluster.Topics.DeleteAsync(Members.Topic);
            Assert.Empty(await app.RowsAsync());
        }
    }

    private sealed class OwnKeyDb(DbContextOptions<OwnKeyDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<Old>().HasKey(row => new { row.Email, row.Id });
    }

    private sealed class DefaultDb(DbContextOptions<DefaultDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<Old>().Property(row => row.Balance).HasDefaultValue(5);
    }

    /// <summary>It has no row for every tenth stream.</summary>
    private sealed class SparseDb(DbContextOptions<SparseDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<Old>().ToTable("Members").DeleteRowWhen(row => row.Id.EndsWith('7'));
    }

    private sealed class IdleHook : SaveChangesInterceptor;

    private sealed class AddsOne : SaveChangesInterceptor
    {
        public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            foreach (var entry in eventData.Context!.ChangeTracker.Entries<Old>())
            {
                entry.Property(row => row.Balance).CurrentValue++;
            }

            return new(result);
        }
    }

    /// <summary>Holds the check after its first page of rows, until the host stops.</summary>
    private sealed class SecondStepWaits : DbCommandInterceptor
    {
        private int _steps;

        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
            DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            // Each step of the check ends by storing its cursor, and so does the takeover.
            if (command.Parameters.Cast<DbParameter>().Any(each => each.Value is string name && name.EndsWith("#check")) && ++_steps == 3)
            {
                Reached.SetResult();
                await Task.Delay(Timeout.Infinite, cancellationToken);
            }

            return result;
        }
    }

    /// <summary>Holds the check before it stores its last phase.</summary>
    private sealed class LastStepWaits : DbCommandInterceptor
    {
        private const long LastPhase = 24;

        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
            DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            var values = command.Parameters.Cast<DbParameter>().Select(each => each.Value).ToList();
            if (values is [0L, long and >= LastPhase, _, string name] && name.EndsWith("#check"))
            {
                Reached.TrySetResult();
                await Released.Task.WaitAsync(cancellationToken);
            }

            return result;
        }
    }

    private sealed class FirstVersionDb<T>(DbContextOptions<FirstVersionDb<T>> options) : DbContext(options)
        where T : class
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<T>().ToTable("Members").HasCodeVersion(1);
    }

    private sealed class SecondVersionDb(DbContextOptions<SecondVersionDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<New>().ToTable("Members").HasCodeVersion(2);
    }
}
