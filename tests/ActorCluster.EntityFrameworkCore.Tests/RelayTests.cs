using System.Diagnostics.Metrics;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>The relay under faults. No event has a message ID unless a test says so, so the duplicate window cannot help.</summary>
public sealed class RelayTests(SharedNode node) : DatabaseTest(node)
{
    private static readonly NewEvent NotJson = new("placed", "ann", "{");

    [Fact]
    public async Task A_batch_whose_response_is_lost_is_not_sent_again()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>(), Committing(async (commit, _) =>
        {
            await Cluster.CommitAsync(commit);
            throw new OutcomeUnknownException("the response is lost");
        }));
        await app.SaveAsync(Topic, Enumerable.Range(1, 70).Select(number => Placed(number)));
        await app.Outbox.FlushAsync();
        Assert.Equal(Enumerable.Range(1, 70), await PublishedAsync());
    }

    [Fact]
    public async Task A_paused_relay_cannot_send_the_rows_that_another_has_sent()
    {
        var (paused, resume) = (new TaskCompletionSource(), new TaskCompletionSource());
        var zombie = await StartAsync(services => services.AddOutbox<ShopDb>(), Committing(async (commit, stop) =>
        {
            paused.TrySetResult();
            await resume.Task.WaitAsync(stop);
            return await Cluster.CommitAsync(commit, stop);
        }));
        await zombie.SaveAsync(Topic, Placed(1));
        await paused.Task;

        var other = await StartAsync(services => services.AddOutbox<ShopDb>());
        await other.SaveAsync(Topic, Placed(2));
        await other.Outbox.FlushAsync();
        await other.Host.StopAsync();
        await zombie.SaveAsync(Topic, Placed(3));
        resume.SetResult();
        await zombie.Outbox.FlushAsync();

        Assert.Equal([1, 2, 3], await PublishedAsync());
        Assert.Empty(await zombie.Outbox.ListParkedAsync());
    }

    [Fact]
    public async Task A_row_that_reuses_the_ID_of_a_sent_row_is_sent()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        await app.SaveAsync(Topic, Placed(1));
        await app.Outbox.FlushAsync();

        // As after a restore of the database from before the first event.
        await app.UseAsync(db => db.Database.ExecuteSqlRawAsync(
            db.Database.IsSqlite() ? "DELETE FROM sqlite_sequence" : """TRUNCATE "ActorClusterOutbox" RESTART IDENTITY"""));
        await app.SaveAsync(Topic, Placed(2));
        await app.Outbox.FlushAsync();
        Assert.Equal([1, 2], await PublishedAsync());
    }

    [Fact]
    public async Task An_outage_degrades_the_health_check_and_parks_nothing()
    {
        var isDown = true;
        var app = await StartAsync(services => services.AddOutbox<ShopDb>(), Committing((commit, stop) =>
            Volatile.Read(ref isDown) ? throw new ActorClusterException(ErrorCodes.NoSpace, "full") : Cluster.CommitAsync(commit, stop)));
        await app.SaveAsync(Topic, Placed(1));
        await app.WaitForHealthAsync(HealthStatus.Degraded);
        await Log.WaitForAsync("Error: The outbox of ShopDb has failed and will retry: full");

        Volatile.Write(ref isDown, false);
        await app.WaitForHealthAsync(HealthStatus.Healthy);
        Assert.Equal([1], await PublishedAsync());
    }

    [Fact]
    public async Task A_refusal_of_every_commit_parks_nothing()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>(), Committing((_, _) =>
            throw new ActorClusterException(ErrorCodes.PermissionDenied, "no write permission for the marker")));
        await app.SaveAsync(Topic, Placed(1));
        await Log.WaitForAsync("will retry: no write permission for the marker");
        Assert.Empty(await app.Outbox.ListParkedAsync());
    }

    [Fact]
    public async Task A_refused_event_is_reported_and_holds_back_only_its_key_until_it_is_discarded()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        await app.SaveAsync(Topic, Placed(1), Placed(2, "bob"), NotJson, Placed(3), Placed(4, "bob"), Placed(5));
        await app.Outbox.FlushAsync();

        Assert.Equal([1, 2, 4], await PublishedAsync());
        var parked = Assert.Single(await app.Outbox.ListParkedAsync());
        Assert.Equal((Topic, "ann", "{"), (parked.Target, parked.Key, $"{parked.Data}"));
        Assert.Contains("not JSON", parked.Error);
        await Log.WaitForAsync($"has parked message {parked.Id} for '{Topic}'");
        await app.WaitForHealthAsync(HealthStatus.Degraded);
        Assert.Equal(1, ParkedGaugeOf(app));

        Assert.True(await app.Outbox.DiscardAsync(parked.Id));
        Assert.False(await app.Outbox.RetryAsync(parked.Id));
        await app.Outbox.FlushAsync();
        Assert.Equal([1, 2, 4, 3, 5], await PublishedAsync());
        await app.WaitForHealthAsync(HealthStatus.Healthy);
        Assert.Equal(0, await app.UseAsync(db => db.CountAsync("ActorClusterOutbox")));
    }

    [Fact]
    [Long]
    public async Task A_refused_start_is_sent_by_a_retry_after_its_cause_is_fixed()
    {
        var taken = await Cluster.Sagas.StartAsync("fulfill", new { total = 1 });
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        await using var db = app.NewContext();
        app.Outbox.StartSaga(db, "fulfill", new { total = 2 }, taken);
        app.Outbox.StartSaga(db, "unknown");
        app.Outbox.Publish(db, Topic, new("scan", "", new byte[2 << 20]) { IsBinary = true });
        app.Outbox.Publish(db, Topic, Placed(1, customer: ""));
        await db.SaveChangesAsync();
        await app.Outbox.FlushAsync();
        var parked = await app.Outbox.ListParkedAsync();
        Assert.Equal(["fulfill", "unknown", Topic], parked.Select(each => each.Target));
        Assert.Equal([1], await PublishedAsync());

        await Cluster.Sagas.CancelAsync(taken);
        await Cluster.Sagas.WaitForEndAsync(taken);
        await Cluster.Sagas.DeleteAsync(taken);
        Assert.True(await app.Outbox.RetryAsync(parked[0].Id));
        await app.Outbox.FlushAsync();
        Assert.Equal("""{"total":2}""", $"{(await Cluster.Sagas.GetAsync(taken))!.Input}");
    }

    [Fact]
    public async Task An_event_with_a_known_message_ID_is_stored_once_and_does_not_stop_its_batch()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        await Cluster.Topics.PublishAsync(Topic, Placed(1) with { MessageId = "one" });
        await app.SaveAsync(Topic, Placed(1) with { MessageId = "one" }, Placed(2));
        await app.Outbox.FlushAsync();
        Assert.Equal([1, 2], await PublishedAsync());
    }

    private static int ParkedGaugeOf(Instance app)
    {
        var (meters, parked) = (app.Get<IMeterFactory>(), -1);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == meters && instrument.Name == "actorcluster.outbox.parked")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<int>((_, value, _, _) => parked = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return parked;
    }

    private IActorCluster Committing(Func<AtomicCommit, CancellationToken, Task<CommitResult>> commit) =>
        Replace(Cluster, nameof(Cluster.CommitAsync), arguments => commit((AtomicCommit)arguments[0]!, (CancellationToken)arguments[1]!));
}
