using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>The life of a local file: its fill, its replacement, and what reaches it.</summary>
public sealed class LocalTableTests(SharedNode node) : LocalFileTest(node)
{
    [Fact]
    public async Task Each_instance_fills_its_own_file_without_a_lock_and_reports_it()
    {
        using var scope = (await JoinAsync(3)).Enter();
        var first = await Club.StartLocalAsync<Old>();
        TablesFolder = "second";
        var second = await Club.StartLocalAsync<Old>();
        await Club.AppendAsync("1", new Paid(5));

        foreach (var app in new[] { first, second })
        {
            Assert.Equal(["0 0 0", "1 1 5", "2 2 0"], await app.RowsAsync());
            Assert.Equal(["0 1", "1 2", "2 1"], await app.TalliesAsync());
        }

        Assert.Empty((await Cluster.Keys.ReadAsync(KeyQuery.Prefix("actorcluster/projections/"))).Keys);
        await Eventually.HoldsAsync("both instances report the table", async () =>
        {
            var list = (await ((ActorClusterClient)Cluster).Calls.Bound().GetAsync(TableList.Path, default)).Read<TableList>();
            var instances = list.Tables.Where(table => table.Name == "Members").Select(table => table.Instance).OfType<string>();
            return instances.Distinct().Count() == 2;
        });
        Assert.Empty(Log.Lines);
    }

    [Fact]
    public async Task A_restart_keeps_the_file_and_a_changed_model_or_version_replaces_it()
    {
        using var scope = (await JoinAsync(2, new Paid(1))).Enter();
        var first = await FillAsync<New>();
        Assert.Equal(first, await FillAsync<New>());

        var wide = await FillAsync<Wide>();
        var raised = await FillAsync<Wide>(version: 1);
        var rolledBack = await FillAsync<New>();

        Assert.Equal(4, new[] { first, wide, raised, rolledBack }.Distinct().Count());
        Assert.Empty(Log.Lines);
    }

    [Fact]
    public async Task In_development_the_same_build_keeps_its_file_and_a_new_one_replaces_it()
    {
        using var scope = (await JoinAsync(2)).Enter();
        EnvironmentName = Environments.Development;
        var first = await FillAsync<Old>();
        Assert.Equal(first, await FillAsync<Old>());

        // Another build's file differs from this one's as that of production does.
        EnvironmentName = Environments.Production;
        Assert.NotEqual(first, await FillAsync<Old>());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task A_damaged_file_is_replaced(int page)
    {
        using var scope = (await JoinAsync(2)).Enter();
        var damaged = await FillAsync<Old>();
        await using (var file = File.OpenWrite(damaged))
        {
            file.Position = 4096 * page;
            await file.WriteAsync(new byte[4096]);
        }

        Assert.NotEqual(damaged, await FillAsync<Old>());
        Assert.Contains("is damaged", Assert.Single(Log.Lines));
    }

    [Fact]
    public async Task An_instance_is_unready_and_keeps_the_old_file_until_its_interrupted_fill_has_ended()
    {
        using var scope = (await JoinAsync(9)).Enter();
        var old = await FillAsync<Old>();
        var slow = new Obstructed { At = 8 };
        var app = await Club.StartLocalAsync<Wide>(slow.AddTo);
        await app.Instance.WaitUntilUnreadyAsync("'tallies' is at offset 7 of 9");
        Assert.Contains(old, Files);
        await StopAllAsync();

        var resumed = new Obstructed();
        app = await Club.StartLocalAsync<Wide>(resumed.AddTo);
        await app.Instance.WaitUntilReadyAsync();

        Assert.Equal([8, 9], resumed.Applied);
        Assert.Equal(9, (await app.ReadAsync()).Count);
        await Eventually.HoldsAsync("the old file is deleted", () => !Files.Contains(old));
    }

    [Fact]
    public async Task A_failing_projection_keeps_a_new_file_unready_but_only_degrades_a_filled_one()
    {
        using var scope = (await JoinAsync(2)).Enter();
        var app = await Club.StartLocalAsync<Old>(new Obstructed { At = 2, Throws = true }.AddTo);
        await app.Instance.WaitUntilUnreadyAsync("a bug");
        await FillAsync<Old>();

        await Club.AppendAsync("1", new Paid(1));
        app = await Club.StartLocalAsync<Old>(new Obstructed { At = 3, Throws = true }.AddTo);

        await Eventually.HoldsAsync("it is degraded", async () => (await app.Instance.ReadinessAsync()).Status == HealthStatus.Degraded);
    }

    [Fact]
    public async Task Only_a_projection_can_write_although_its_context_returns_to_the_pool()
    {
        using var scope = (await JoinAsync(1)).Enter();
        var app = await Club.StartLocalAsync<Old>();
        await app.TalliesAsync();
        var pooled = Enumerable.Range(0, 20).Select(_ => app.NewContext()).ToList();

        foreach (var db in pooled)
        {
            db.Add(new Tally { Id = "own" });
            var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => db.SaveChangesAsync());
            Assert.Contains("Only a projection", refusal.Message);
            await using var connection = db.Database.GetDbConnection();
            await connection.OpenAsync();
            await using var command = connection.CreateCommand();
            command.CommandText = "DELETE FROM Tally";
            Assert.Contains("readonly", (await Assert.ThrowsAsync<SqliteException>(command.ExecuteNonQueryAsync)).Message);
        }

        await using var reader = app.NewContext();
        Assert.True(await reader.Database.CanConnectAsync());
        await using var snapshot = await reader.Database.BeginTransactionAsync();
        await Assert.ThrowsAsync<SqliteException>(() => reader.Set<Tally>().ExecuteDeleteAsync());
        Assert.Equal(["0 1"], await app.TalliesAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_erasure_leaves_no_bytes_in_the_folder_of_an_instance_that_stays_ready(bool wasDown)
    {
        const string Person = "c-81f3-ann";
        using var scope = (await JoinAsync(2)).Enter();
        await Club.AppendAsync(Person, new Joined($"{Person}@example.com"));
        await FillAsync<Old>();
        var app = wasDown ? null : await Club.StartLocalAsync<Old>();
        Assert.True(HasBytesOf(Person));

        await Club.EraseAsync(Person);
        app ??= await Club.StartLocalAsync<Old>();

        Assert.NotEqual(HealthStatus.Unhealthy, (await app.Instance.ReadinessAsync()).Status);
        Assert.Equal(["0 1", "1 1"], await app.TalliesAsync());
        Assert.Equal(["0 0 0", "1 1 0"], await app.RowsAsync());
        await Eventually.HoldsAsync("the bytes are gone", () => !HasBytesOf(Person));
        await Eventually.HoldsAsync("the instance is healthy", app.IsHealthyAsync);
    }

    [Fact]
    public async Task A_projection_whose_events_are_gone_fails_alone_and_keeps_the_old_file_until_the_loss_is_accepted()
    {
        using var scope = (await JoinAsync(2)).Enter();
        var old = await FillAsync<Old>();
        await Cluster.Topics.DeleteAsync(Members.Topic);

        var app = await Club.StartLocalAsync<Wide>();
        await app.Instance.WaitUntilReadyAsync();
        await Log.WaitForAsync($"{old} is kept");
        Assert.Equal(ErrorCodes.Compacted, (await Assert.ThrowsAsync<ActorClusterException>(app.TalliesAsync)).Code);
        await Club.AppendAsync("new", new Joined("new"));
        Assert.Equal(["new new 0"], await app.RowsAsync());
        Assert.Contains(old, Files);

        await app.Instance.Get<DbProjections<LocalDb<Wide>>>().RebuildAsync(Tallying.Name, from: 3);
        Assert.Equal(["new 1"], await app.TalliesAsync());
        await Eventually.HoldsAsync("the old file is deleted", () => !Files.Contains(old));

        // The rebuild after an erasure needs no second consent.
        await Club.EraseAsync("new");
        Assert.Empty(await app.TalliesAsync());
    }

    [Fact]
    public async Task A_new_file_fills_during_the_pause_of_a_restore_and_the_old_one_stays_until_its_end()
    {
        using var scope = (await JoinAsync(2)).Enter();
        var backup = await BackUpAsync();
        await Club.AppendAsync("lost", new Joined("lost"));
        var old = await FillAsync<Old>();
        await RestoreAsync(backup, isPaused: true);

        var app = await Club.StartLocalAsync<Wide>();
        await app.Instance.WaitUntilReadyAsync();
        await Log.WaitForAsync($"{old} is kept");
        Assert.Equal(["0 1", "1 1"], await app.TalliesAsync());
        Assert.Contains(old, Files);

        await Cluster.Spaces.ResumeAsync(Club.Space);
        await Eventually.HoldsAsync("the old file is deleted", () => !Files.Contains(old));
    }

    [Fact]
    public async Task A_restore_that_ends_a_stuck_fill_keeps_the_old_file()
    {
        using var scope = (await JoinAsync(2)).Enter();
        var backup = await BackUpAsync();
        await Club.AppendAsync("lost", new Joined("lost"));
        var old = await FillAsync<Old>();
        var app = await Club.StartLocalAsync<Wide>(new Obstructed { At = 3, Throws = true }.AddTo);
        await app.Instance.WaitUntilUnreadyAsync("a bug");

        await RestoreAsync(backup, isPaused: true);

        await Log.WaitForAsync($"{old} is kept");
    }

    [Theory]
    [InlineData("LocalDb`1")]
    [InlineData("Renamed")]
    public async Task A_new_file_refuses_a_cluster_that_the_old_one_would_refuse(string oldContext)
    {
        using var scope = (await JoinAsync(1)).Enter();
        var old = Path.Combine(TablesFolder, $"{oldContext}.0123456789ABCDEF.1.db");
        File.Move(await FillAsync<Old>(), old);
        await using (var connection = new SqliteConnection($"Data Source={old};Pooling=false"))
        {
            await connection.OpenAsync();
            await using var command = connection.CreateCommand();
            command.CommandText = "INSERT INTO ActorClusterProjections (Name, Identity, Owner, Position) VALUES (@name, @id, @id, 7)";
            command.Parameters.AddWithValue("name", DatabaseAncestry.RowNameOf(oldContext));
            command.Parameters.AddWithValue("id", Guid.Empty);
            await command.ExecuteNonQueryAsync();
        }

        var app = await Club.StartLocalAsync<Wide>();

        await app.Instance.WaitUntilUnreadyAsync("unrelated cluster");
        Assert.Contains(old, Files);
    }

    [Fact]
    public async Task The_file_of_a_removed_context_is_deleted_and_other_files_stay()
    {
        using var scope = (await JoinAsync(1)).Enter();
        Directory.CreateDirectory(TablesFolder);
        await File.WriteAllTextAsync(Path.Combine(TablesFolder, "Renamed.0123456789ABCDEF.1.db"), "rows");
        await File.WriteAllTextAsync(Path.Combine(TablesFolder, "notes.db"), "notes");

        await Club.StartLocalAsync<Old>();

        await Eventually.HoldsAsync("the removed context's file is deleted", () => !Files.Any(file => file.Contains("Renamed")));
        Assert.Contains(Files, file => file.EndsWith("notes.db", StringComparison.Ordinal));
    }
}
