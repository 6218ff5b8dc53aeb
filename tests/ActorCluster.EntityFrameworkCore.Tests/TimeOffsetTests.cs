using System.Globalization;
using System.Linq.Expressions;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Holds queries by times with offsets against LINQ over the folded states. Results are compared as JSON, with offsets.</summary>
public sealed class TimeOffsetTests(SharedNode node) : DatabaseTest(node)
{
    /// <summary>The first three are one instant. As text, these times have another order.</summary>
    private static readonly DateTimeOffset[] s_times =
    [
        Parse("2027-03-01T09:00:00+01:00"), Parse("2027-03-01T08:00:00Z"), Parse("2027-03-01T02:30:00-05:30"),
        Parse("2027-03-01T00:30:00+02:00"), Parse("2027-02-28T23:00:00-14:00"), Parse("2027-03-01T09:00:00.5+01:00"),
        Parse("2027-03-01T08:00:00.25Z"), Parse("2027-01-01T00:59:59.1234567+01:00"), DateTimeOffset.MinValue,
    ];

    private static readonly DateTimeOffset s_eight = Parse("2027-03-01T17:00:00+09:00");
    private static readonly DateTimeOffset s_exact = s_times[7].ToOffset(TimeSpan.FromHours(3));
    private static readonly DateTimeOffset[] s_array = [s_eight, s_exact];
    private static readonly List<DateTimeOffset> s_list = [s_eight, s_exact];
    private static readonly DateTime s_firstOfMarch = new(2027, 3, 1);

    private static readonly Expression<Func<Visit, bool>>[] s_filters =
    [
        visit => visit.At == s_eight,
        visit => visit.At != s_eight,
        visit => visit.At > s_eight,
        visit => s_eight >= visit.At,
        visit => visit.At == s_exact,
        visit => visit.At == DateTimeOffset.MinValue,
        visit => visit.At.Equals(s_eight),
        visit => visit.At.CompareTo(s_eight) < 0,
        visit => s_array.Contains(visit.At),
        visit => s_list.Contains(visit.At),
        visit => visit.Left == null,
        visit => visit.Left <= s_eight,
        visit => visit.Left.HasValue && visit.Left.Value == visit.At,
        visit => (visit.Left ?? s_exact) < visit.At,
        visit => (visit.Number > 3 ? visit.At : visit.Stay.From) > s_eight,
        visit => new[] { visit.At, visit.Stay.From }.Contains(s_eight),
        visit => visit.Stay.From == s_eight,
        visit => visit.Next.At == s_exact,
        visit => visit.Next.At == DateTimeOffset.MinValue,
        visit => visit.Next.At > visit.At,
        visit => visit.Calls.Any(call => call.At == s_eight),
        visit => visit.Calls.All(call => call.At >= s_eight),
        visit => visit.Calls.Max(call => call.At) == s_eight,
        visit => visit.Reminders.Contains(s_eight),
        visit => visit.Reminders.Any(reminder => reminder > s_eight),
        visit => visit.Reminders.Any(reminder => s_list.Contains(reminder)),
        visit => visit.At.ToUniversalTime() == s_eight,
        visit => visit.Number < 8 && visit.At.Hour == 9,
        visit => visit.Number < 8 && visit.At.Year == 2027,
        visit => visit.At.Date == s_firstOfMarch,
        visit => visit.Next.At.UtcDateTime == s_eight.UtcDateTime,
    ];

    private static readonly Expression<Func<IQueryable<Visit>, object?>>[] s_queries =
    [
        visits => visits.OrderBy(visit => visit.At).ThenByDescending(visit => visit.Number).ToList(),
        visits => visits.OrderByDescending(visit => visit.Next.At).ThenBy(visit => visit.Number).Select(visit => visit.At).ToList(),
        visits => visits.OrderBy(visit => visit.Number)
            .Select(visit => new { visit.Left, visit.Stay, visit.Next.At, visit.Calls, visit.Reminders }).ToList(),
        visits => visits.Select(visit => new { visit.Number, Time = visit.At }).OrderBy(row => row.Number).Take(7)
            .Where(row => row.Time >= s_eight).OrderBy(row => row.Time).ThenBy(row => row.Number).ToList(),
        visits => visits.OrderBy(visit => visit.Number).Select(visit => visit.Left ?? s_exact).ToList(),
        visits => visits.OrderBy(visit => visit.Number).Take(8).Select(visit => new
        {
            Later = visit.At.AddDays(1),
            Moved = visit.At + TimeSpan.FromHours(1),
            visit.At.Offset,
            visit.At.Day,
            visit.At.DayOfWeek,
            visit.Stay.From.Date,
            Text = visit.At.ToString("O"),
            Left = visit.Left.ToString(),
        }).ToList(),
        visits => visits.Where(visit => visit.Number != 7).Select(visit => visit.At).Order().Skip(5).ToList(),
        visits => visits.Select(visit => visit.At).Distinct().Count(),
        visits => visits.Select(visit => visit.At).Union(visits.Select(visit => visit.Next.At)).Count(),
        visits => visits.Where(visit => visit.Number == 0).Select(visit => visit.At).Contains(s_eight),
        visits => visits.GroupBy(visit => visit.At).OrderBy(same => same.Key).Select(same => same.Count()).ToList(),
        visits => visits.GroupBy(visit => new { visit.Stay.From, IsEven = visit.Number % 2 == 0 }).Count(),
        visits => visits.Join(visits, visit => visit.At, other => other.Next.At, (visit, _) => visit.Number).Order().ToList(),
        visits => visits.GroupBy(visit => new Slot { At = visit.At }).Count(),
        visits => visits.OrderBy(visit => visit.Stay.Nights).ThenBy(visit => visit.At).ThenBy(visit => visit.Number)
            .Select(visit => new { Day = Describe(visit.At), visit.At.DateTime }).Skip(2).ToList(),
        visits => visits.Where(visit => visit.Number < 3).Select(visit => visit.At.ToUniversalTime()).ToList(),
        visits => visits.Where(visit => visit.Number > 1 && visit.Number < 5).Min(visit => visit.At).UtcTicks,
        visits => visits.Where(visit => visit.Number == 0 || visit.Number == 4).Min(visit => visit.At).UtcTicks,
        visits => visits.Max(visit => visit.At).UtcTicks,
        visits => visits.Select(visit => visit.Left).Max()!.Value.UtcTicks,
    ];

    /// <summary>SQLite's provider has no arithmetic on times.</summary>
    private static readonly Expression<Func<Visit, bool>>[] s_filtersOfPostgres =
    [
        visit => visit.Number < 8 && visit.At.AddHours(-1) == s_eight.AddHours(-1),
        visit => visit.At + TimeSpan.FromHours(1) > s_eight,
        visit => visit.Number < 8 && visit.At - s_eight > TimeSpan.Zero,
    ];

    private string Space => Topic[..20];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_time_comes_back_with_its_offset_and_is_compared_by_its_instant(bool usesSaveChanges)
    {
        IInterceptor[] interceptors = usesSaveChanges ? [new SaveHook()] : [];
        await FillAsync();
        var app = await StartVisitsAsync(_ => { }, interceptors);
        await using var db = app.NewContext<ModelDb>();
        var states = s_times.Select((_, number) => Visit.Create(new(number))).AsQueryable();

        var filters = IsPostgres ? s_filters.Concat(s_filtersOfPostgres) : s_filters;
        Assert.All(filters, filter => Assert.Equal(NumbersOf(states.Where(filter)), NumbersOf(db.Set<Visit>().Where(filter))));
        Assert.All(s_queries, query => Assert.Equal(JsonOf(query, states), JsonOf(query, db.Set<Visit>())));
    }

    [Fact]
    public async Task The_column_of_instants_has_the_declared_name_type_and_index_and_serves_queries()
    {
        await FillAsync();
        var app = await StartVisitsAsync(table =>
        {
            table.Property(visit => visit.At).HasColumnName("arrival").HasColumnType("timestamp");
            table.HasIndex(visit => new { visit.At, visit.Number }, "ByArrival").IsUnique().IsDescending(true, false);
        });
        await using var db = app.NewContext<ModelDb>();

        var query = db.Set<Visit>().Where(visit => visit.At == s_eight && visit.Stay.From != s_exact).OrderBy(visit => visit.At);

        Assert.Equal([0, 1, 2], NumbersOf(query));
        Assert.DoesNotContain("_Local", query.Select(visit => visit.Number).ToQueryString());
        var script = db.Database.GenerateCreateScript().Replace("\"", "");
        Assert.Contains("arrival timestamp NOT NULL", script);
        Assert.Contains("UNIQUE INDEX ByArrival ON Visit (arrival DESC, Number)", script);
    }

    [Fact]
    public async Task Functions_of_the_database_and_sorts_by_name_compare_instants_or_throw()
    {
        await FillAsync();
        var app = await StartVisitsAsync(_ => { });
        await using var db = app.NewContext<ModelDb>();
        var visits = db.Set<Visit>();
        var stay = new Stay(s_eight, 1);

        var sorted = visits.OrderBy(visit => EF.Property<object>(visit, "At")).ThenBy(visit => visit.Number);
        Assert.Equal([8, 7, 3, 0, 1, 2, 6, 5, 4], sorted.Select(visit => visit.Number));
        Assert.Equal([3, 4, 5, 6], NumbersOf(visits.Where(visit => EF.Functions.Greatest(visit.At, visit.Next.At) > s_eight)));
        Assert.Throws<InvalidOperationException>(() => visits.Count(visit => visit.Reminders.IndexOf(s_eight) >= 0));
        Assert.Throws<InvalidOperationException>(() => visits.Count(visit => visit.Reminders.Intersect(s_list).Any()));
        Assert.Contains("its members", Assert.Throws<InvalidOperationException>(() => visits.Count(visit => visit.Stay == stay)).Message);
    }

    [Fact]
    public async Task A_time_that_is_combined_with_those_of_a_table_in_UTC_is_compared_by_its_instant()
    {
        await FillAsync();
        var app = await StartAsync(model =>
        {
            model.AggregateTable<Visit>();
            model.AggregateTable<Slot>().StoreTimesInUtc();
        });
        await using var db = app.NewContext<ModelDb>();
        var slots = db.Set<Slot>().Select(slot => slot.At);

        Assert.Equal(6, slots.Concat(db.Set<Visit>().Select(visit => visit.At.ToUniversalTime())).Count(time => time == s_eight));
        if (!IsPostgres)
        {
            // PostgreSQL refuses to mix the two types.
            Assert.Equal(6, slots.Concat(db.Set<Visit>().Select(visit => visit.At)).Count(time => time == s_eight));
        }
    }

    [Fact]
    public async Task A_time_joins_with_that_of_an_ordinary_entity()
    {
        await FillAsync();
        var app = await StartAsync(model =>
        {
            model.AggregateTable<Visit>();
            model.Entity<Deadline>().Property<int>("Id");
        });
        await using var db = app.NewContext<ModelDb>();
        db.Add(new Deadline(s_eight.ToUniversalTime()));
        await db.SaveChangesAsync();

        var due = db.Set<Visit>().Join(db.Set<Deadline>(), visit => visit.At, deadline => deadline.At, (visit, _) => visit);

        Assert.Equal([0, 1, 2], NumbersOf(due));
    }

    [Fact]
    public async Task An_optional_object_with_columns_may_be_null_and_may_hold_the_latest_time()
    {
        await FillAsync();
        var app = await StartAsync(model => model.AggregateTable<Offer>().ComplexProperty(offer => offer.End).IsRequired(false));
        await using var db = app.NewContext<ModelDb>();

        Assert.Equal(s_times.Length, await db.Set<Offer>().CountAsync());
        Assert.Equal(DateTimeOffset.MaxValue, (await db.Set<Offer>().SingleAsync(offer => offer.End!.At > s_eight)).End!.At);
    }

    [Theory]
    [InlineData("")]
    [InlineData("named")]
    public async Task A_query_filter_compares_instants(string name)
    {
        await FillAsync();
        Expression<Func<Visit, bool>> filter = visit => visit.At == s_eight && visit.Next.At == s_eight;
        var app = await StartVisitsAsync(table => _ = name == "" ? table.HasQueryFilter(filter) : table.HasQueryFilter(name, filter));
        await using var db = app.NewContext<ModelDb>();

        Assert.Equal([0, 1], NumbersOf(db.Set<Visit>()));
    }

    [Fact]
    public async Task A_table_in_UTC_gets_its_offsets_after_a_migration_has_added_the_columns()
    {
        await FillAsync();
        var app = await StartVisitsAsync(table => table.StoreTimesInUtc().Ignore(visit => visit.Reminders));
        await using (var before = app.NewContext<ModelDb>())
        {
            Assert.All(await before.Set<Visit>().Select(visit => visit.At).ToListAsync(), at => Assert.Equal(TimeSpan.Zero, at.Offset));
            await before.Database.ExecuteSqlRawAsync("""
                ALTER TABLE "Visit" ADD COLUMN "At_Local" TEXT NOT NULL DEFAULT '';
                ALTER TABLE "Visit" ADD COLUMN "Left_Local" TEXT;
                ALTER TABLE "Visit" ADD COLUMN "Stay_From_Local" TEXT NOT NULL DEFAULT '';
                """);
        }

        await StopAllAsync();
        app = await StartVisitsAsync(table => table.Ignore(visit => visit.Reminders));

        await using var db = app.NewContext<ModelDb>();
        var states = s_times.Select((_, number) => Visit.Create(new(number))).AsQueryable();
        Expression<Func<IQueryable<Visit>, object?>> query = visits => visits.OrderBy(visit => visit.At).ThenBy(visit => visit.Number)
            .Select(visit => new { visit.At, visit.Left, visit.Stay, visit.Calls }).ToList();
        Assert.Equal(JsonOf(query, states), JsonOf(query, db.Set<Visit>()));
    }

    [Fact]
    public async Task A_time_in_a_key_fails_the_start()
    {
        await FillAsync();

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => StartVisitsAsync(table => table.HasAlternateKey(visit => visit.At)));

        Assert.Contains("Visit.At is part of a key", refusal.Message);
    }

    private static DateTimeOffset Parse(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);

    private static string Describe(DateTimeOffset time) => time.ToString("dd HH:mm zzz", CultureInfo.InvariantCulture);

    private static List<int> NumbersOf(IQueryable<Visit> visits) => [.. visits.Select(visit => visit.Number).Order()];

    private static string JsonOf(Expression<Func<IQueryable<Visit>, object?>> query, IQueryable<Visit> visits) =>
        JsonSerializer.Serialize(query.Compile()(visits.AsNoTracking()));

    private async Task FillAsync()
    {
        await Cluster.Spaces.CreateAsync(Space);
        using var scope = SpaceScope.Enter(Space);
        foreach (var number in Enumerable.Range(0, s_times.Length))
        {
            await Cluster.AppendUncheckedAsync("appointments", $"{number}", null, [new Booked(number)]);
        }
    }

    private Task<Instance> StartVisitsAsync(Action<EntityTypeBuilder<Visit>> configure, params IInterceptor[] interceptors) =>
        StartAsync(model => configure(model.AggregateTable<Visit>()), interceptors);

    private async Task<Instance> StartAsync(Action<ModelBuilder> model, params IInterceptor[] interceptors)
    {
        var app = await StartAsync<ModelDb>(services => services.AddAggregateTables<ModelDb>(Space).ConfigureDbContext<ModelDb>(
            db => ModelDb.Use(db, model).AddInterceptors(interceptors), ServiceLifetime.Singleton));
        using var scope = SpaceScope.Enter(Space);
        await app.Get<DbProjections<ModelDb>>().WaitAllAsync();
        return app;
    }

    private readonly record struct Stay(DateTimeOffset From, int Nights);

    [Topic("appointments")]
    private sealed record Booked(int Number);

    private sealed record Call(DateTimeOffset At, string Note);

    private sealed record Visit(int Number, DateTimeOffset At, DateTimeOffset? Left, Stay Stay, Call Next, List<Call> Calls)
    {
        public List<DateTimeOffset> Reminders { get; init; } = [];

        private Visit()
            : this(0, default, null, default, null!, [])
        {
        }

        public static Visit Create(Booked booked)
        {
            var left = booked.Number % 3 == 2 ? default(DateTimeOffset?) : Later(1);
            List<Call> calls = [new(Later(1), "first"), new(Later(2), "second")];
            return new(booked.Number, Later(0), left, new(Later(3), 1), calls[0], calls) { Reminders = [Later(4), Later(5)] };

            DateTimeOffset Later(int places) => s_times[(booked.Number + places) % s_times.Length];
        }
    }

    private sealed record Slot
    {
        public DateTimeOffset At { get; init; }

        public static Slot Create(Booked booked) => new() { At = s_times[booked.Number] };
    }

    private sealed record Deadline(DateTimeOffset At);

    private sealed record Offer
    {
        public Deadline? End { get; init; }

        public static Offer Create(Booked booked) => new() { End = booked.Number == 0 ? new(DateTimeOffset.MaxValue) : null };
    }

    private sealed class SaveHook : SaveChangesInterceptor;
}
