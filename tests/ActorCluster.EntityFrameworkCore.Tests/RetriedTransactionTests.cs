using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Transactions that run again on the same context. An event's total is the number of its attempt, like a timestamp.</summary>
public sealed class RetriedTransactionTests(SharedNode node) : DatabaseTest(node)
{
    private readonly Order _order = new("1", "ann", 1);
    private readonly FailingSaves _saves = new();
    private Instance _app = null!;

    [Fact]
    public async Task A_strategy_that_repeats_a_transaction_sends_the_events_of_its_last_attempt()
    {
        await using var db = await OpenAsync(failures: 2);
        await RetryAsync(db, attempt =>
        {
            db.Add(_order);
            _app.Outbox.Publish(db, Topic, Placed(attempt) with { MessageId = $"{Guid.NewGuid()}" });
            _app.Outbox.Publish(db, Topic, Placed(10 * attempt));
            return db.SaveChangesAsync();
        });
        Assert.Equal([3, 30], await SentAsync());
        Assert.DoesNotContain(Log.Lines, line => line.Contains("has replaced"));
    }

    [Fact]
    public async Task A_strategy_that_repeats_a_save_without_a_transaction_sends_its_event_once()
    {
        await using var db = await OpenAsync(failures: 1);
        var attempt = 0;
        await db.Database.CreateExecutionStrategy().ExecuteAsync(() =>
        {
            _app.Outbox.Publish(db, Topic, Placed(++attempt));
            return db.SaveChangesAsync();
        });
        Assert.Equal([2], await SentAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Synchronous_retries_are_recognized_in_one_unit_of_work_after_another(bool sharesStrategy)
    {
        await using var db = await OpenAsync(failures: 0);
        var shared = db.Database.CreateExecutionStrategy();
        var attempt = 0;
        foreach (var failures in new[] { 2, 1, 1, 0 })
        {
            _saves.Failures = failures;
            (sharesStrategy ? shared : db.Database.CreateExecutionStrategy()).Execute(() =>
            {
                _app.Outbox.Publish(db, Topic, Placed(++attempt));
                db.SaveChanges();
            });
        }

        Assert.Equal([3, 5, 7, 8], await SentAsync());
    }

    [Fact]
    public async Task Events_from_before_the_transaction_and_events_that_are_not_added_again_are_kept()
    {
        await using var db = await OpenAsync(failures: 1);
        _app.Outbox.Publish(db, Topic, Placed(100));
        var domainEvents = new Queue<NewEvent>([Placed(200, "bob")]);
        await RetryAsync(db, attempt =>
        {
            while (domainEvents.TryDequeue(out var raised))
            {
                _app.Outbox.Publish(db, Topic, raised);
            }

            _app.Outbox.Publish(db, Topic, Placed(attempt));
            return db.SaveChangesAsync();
        });
        Assert.Equal([100, 200, 2], await SentAsync());
    }

    [Fact]
    public async Task A_transaction_that_saves_first_for_a_generated_key_sends_no_event_for_the_row_that_was_rolled_back()
    {
        await using var db = await OpenAsync(failures: 0);
        await RetryAsync(db, async attempt =>
        {
            db.Add(_order with { Id = $"{attempt}" });
            await db.SaveChangesAsync();
            _app.Outbox.Publish(db, Topic, Placed(attempt, customer: $"key-{attempt}"));
            _saves.Failures = attempt < 3 ? 1 : 0;
            await db.SaveChangesAsync();
        });
        Assert.Equal([3], await SentAsync());
        Assert.Equal(["3"], await db.Orders.Select(order => order.Id).ToListAsync());
    }

    [Fact]
    public async Task A_loop_of_the_application_sends_its_event_once_and_gets_a_warning()
    {
        await using var db = await OpenAsync(failures: 1);
        await Assert.ThrowsAsync<DbUpdateException>(() => TransactAsync(db, 1, _order));
        await TransactAsync(db, 2, _order);
        Assert.Equal([2], await SentAsync());
        Assert.Single(Log.Lines, line => line.Contains("has replaced 1 messages"));
    }

    [Fact]
    public async Task Further_work_after_a_failed_transaction_keeps_the_events_of_both_as_it_keeps_their_entities()
    {
        await using var db = await OpenAsync(failures: 1);
        await Assert.ThrowsAsync<DbUpdateException>(() => TransactAsync(db, 1, _order));
        await TransactAsync(db, 2, _order with { Id = "2" });
        Assert.Equal([1, 2], await SentAsync());
        Assert.Equal(2, await db.Orders.CountAsync());
    }

    [Fact]
    public async Task A_transaction_is_a_retry_if_it_changes_the_same_entity_as_the_failed_one() =>
        Assert.Equal([2], await SentAfterFailedChangeAsync(isOther: false));

    [Fact]
    public async Task A_transaction_is_further_work_if_it_changes_another_entity_than_the_failed_one() =>
        Assert.Equal([1, 2], await SentAfterFailedChangeAsync(isOther: true));

    [Fact]
    public async Task A_decision_that_is_made_again_after_a_concurrency_conflict_sends_its_event_once()
    {
        await using var db = await OpenAsync(failures: 0);
        var missing = db.Update(_order);
        _app.Outbox.Publish(db, Topic, Placed(1));
        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => db.SaveChangesAsync());
        await missing.ReloadAsync();
        _app.Outbox.Publish(db, Topic, Placed(2));
        await db.SaveChangesAsync();
        Assert.Equal([2], await SentAsync());
    }

    private async Task<List<int>> SentAfterFailedChangeAsync(bool isOther)
    {
        await using var db = await OpenAsync(failures: 0);
        var other = _order with { Id = "2" };
        db.AddRange(_order, other);
        await db.SaveChangesAsync();

        _saves.Failures = 1;
        await Assert.ThrowsAsync<DbUpdateException>(() => TransactAsync(db, 1, _order, EntityState.Modified));
        await TransactAsync(db, 2, isOther ? other : _order, EntityState.Modified);
        return [.. await SentAsync()];
    }

    private static Task RetryAsync(ShopDb db, Func<int, Task> work)
    {
        var attempt = 0;
        return db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await work(++attempt);
            await transaction.CommitAsync();
        });
    }

    private async Task<ShopDb> OpenAsync(int failures)
    {
        _app = await StartAsync(services =>
            services.ConfigureDbContext<ShopDb>(options => options.AddInterceptors(_saves)).AddOutbox<ShopDb>());
        var db = _app.NewContext();
        _saves.Context = db;
        _saves.Failures = failures;
        return db;
    }

    /// <summary>The shop's context demands a strategy around each transaction, so this one has a strategy that never retries.</summary>
    private Task TransactAsync(ShopDb db, int attempt, Order order, EntityState state = EntityState.Added) =>
        new NoRetries(db).ExecuteAsync(async () =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            _app.Outbox.Publish(db, Topic, Placed(attempt));
            db.Entry(order).State = state;
            await db.SaveChangesAsync();
            await transaction.CommitAsync();
        });

    private async Task<List<int>> SentAsync()
    {
        await _app.Outbox.FlushAsync();
        return await PublishedAsync();
    }

    private sealed class NoRetries(DbContext db) : Microsoft.EntityFrameworkCore.Storage.ExecutionStrategy(db, 0, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => false;
    }

    /// <summary>Fails the first command of a save, with an exception that both providers' strategies retry.</summary>
    private sealed class FailingSaves : DbCommandInterceptor
    {
        public DbContext? Context { get; set; }

        public int Failures { get; set; }

        public override InterceptionResult<System.Data.Common.DbCommand> CommandCreating(
            CommandCorrelatedEventData eventData, InterceptionResult<System.Data.Common.DbCommand> result) =>
            eventData.Context == Context && eventData.CommandSource == CommandSource.SaveChanges && Failures-- > 0
                ? throw new TimeoutException()
                : result;
    }
}
