using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Carts;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A local file writes all rows of a batch with one prepared statement.</summary>
public sealed class LocalColumnTests(SharedNode node) : LocalFileTest(node)
{
    [Fact]
    public async Task Rows_with_every_kind_of_column_equal_their_folds_after_an_insert_and_after_an_update()
    {
        using var scope = (await JoinAsync(0)).Enter();
        var streams = Cluster.Streams.Of<Sample>();
        await AppendToAllAsync(shift: 0);
        var app = await StartLocalAsync<ModelDb>(Club.Space, services => services.ConfigureDbContext<ModelDb>(options => ModelDb.Use(
            options, model => model.AggregateTable<Sample>().ToTable("{0}s").Property(row => row.Text).HasColumnName("{text} @p0"))));
        await CompareAsync();

        await AppendToAllAsync(shift: 1);

        await CompareAsync();

        Task AppendToAllAsync(int shift) =>
            Task.WhenAll(Enumerable.Range(0, 12).Select(key => streams.UpdateAsync($"{key}", _ => [new Filled(key + shift)])));

        async Task CompareAsync()
        {
            await app.Get<DbProjections<ModelDb>>().WaitAsync<Sample>(AcceptedRows.None);
            await using var db = app.NewContext<ModelDb>();
            var rows = await db.Set<Sample>().AsNoTracking().ToListAsync();
            Assert.Equal(12, rows.Count);
            foreach (var row in rows)
            {
                Assert.Equal(JsonSerializer.Serialize((await streams.LoadAsync(row.Id)).State), JsonSerializer.Serialize(row));
            }
        }
    }

    [Fact]
    public async Task A_duplicate_in_a_unique_index_parks_only_its_own_stream_of_a_batch()
    {
        using var scope = (await JoinAsync(20)).Enter();
        await Club.AppendAsync("twin", new Joined("7"));
        await Club.AppendAsync("later", new Joined("later"));

        var app = await Club.StartLocalAsync<Old>();

        Assert.Equal(21, (await app.RowsAsync(AcceptedRows.Parked)).Count);
        Assert.Equal(ErrorCodes.Conflict, (await Assert.ThrowsAsync<ActorClusterException>(() => app.WaitAsync())).Code);
        await Club.AppendAsync("twin", new Moved("own"));
        Assert.Equal(22, (await app.RowsAsync()).Count);
    }

    [Fact]
    public async Task A_long_string_with_a_null_character_parks_its_stream_instead_of_losing_its_end()
    {
        using var scope = (await JoinAsync(0)).Enter();
        var longest = "a\0".PadRight(512, 'x');
        await Club.AppendAsync("whole", new Joined(longest));
        await Club.AppendAsync("cut", new Joined("b\0ö".PadRight(512, 'x')));

        var app = await Club.StartLocalAsync<Old>();

        Assert.Contains("U+0000", (await Assert.ThrowsAsync<ActorClusterException>(() => app.WaitAsync())).Message);
        await app.WaitAsync(AcceptedRows.Parked);
        Assert.Equal(longest, Assert.Single(await app.ReadAsync()).Email);
    }

    [Fact]
    public async Task A_projection_stops_at_a_long_string_with_a_null_character()
    {
        using var scope = (await JoinAsync(0)).Enter();
        await Club.AppendAsync("a\0".PadRight(513, 'x'), new Joined("a"));

        var app = await Club.StartLocalAsync<Old>();

        await app.Instance.WaitUntilUnreadyAsync("U+0000");
        var parked = await Assert.ThrowsAsync<ActorClusterException>(() => app.WaitAsync());
        Assert.Equal(ErrorCodes.Conflict, parked.Code);
        Assert.Empty(await app.ReadAsync());
    }

    [Fact]
    public async Task A_projections_bulk_update_refuses_such_a_string_too()
    {
        using var scope = (await JoinAsync(1)).Enter();

        var app = await Club.StartLocalAsync<Old>(services => services.AddSingleton<Tallying>(new Renaming()));

        await app.Instance.WaitUntilUnreadyAsync("U+0000");
    }

    [Fact]
    public async Task The_applications_own_write_of_such_a_string_to_its_own_database_is_not_refused()
    {
        await JoinAsync(0);
        var app = await Club.StartAsync<Old>();
        await using var db = app.NewContext();
        await db.Database.ExecuteSqlAsync($"CREATE TABLE Notes (Text)");
        var text = "a\0".PadRight(513, 'x');

        Assert.Equal(1, await db.Database.ExecuteSqlAsync($"INSERT INTO Notes VALUES ({text})"));
    }

    internal sealed record Sample(
        string Id, string? Text, byte[]? Data, decimal? Amount, Guid? Token, DayOfWeek? Day, DateTimeOffset? At, Address? Address,
        List<Line>? Lines, Dictionary<string, int>? Counts)
    {
        public static Sample Create(Filled filled) => (filled.Number % 3) switch
        {
            0 => new(
                "", $"{{0}} 'ö{new string('x', 5000 * filled.Number)}", [0, (byte)filled.Number], decimal.MaxValue / 1000,
                GuidOf(filled.Number), DayOfWeek.Friday, Noon.ToOffset(TimeSpan.FromHours(filled.Number)), new("Köln", "a", new(0.1, 2)),
                Cart.Create(new(3)).Lines, new() { ["{a}"] = filled.Number }),
            1 => new("", null, null, null, null, null, null, null, null, null),
            _ => new("", "", [], 0.5m, Guid.Empty, DayOfWeek.Sunday, DateTimeOffset.MinValue, new("", null, default), [], []),
        };

        public Sample Apply(Filled filled) => Create(filled) with { Id = Id };
    }

    private sealed class Renaming : Tallying
    {
        public override Task ApplyAsync(DbContext db, Event received, CancellationToken cancellationToken)
        {
            var name = "a\0".PadRight(513, 'x');
            return db.Set<Tally>().ExecuteUpdateAsync(set => set.SetProperty(tally => tally.Id, name), cancellationToken);
        }
    }
}
