using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Work that stands still without an error.</summary>
public sealed class StallTests(SharedNode node) : DatabaseTest(node)
{
    private readonly TaskCompletionSource _resume = new();
    private readonly JumpingTime _time = new();

    [Fact]
    public async Task A_relay_whose_commit_hangs_is_reported_until_it_goes_on()
    {
        var hanging = Replace(Cluster, nameof(Cluster.CommitAsync), arguments =>
            CommitLaterAsync((AtomicCommit)arguments[0]!, (CancellationToken)arguments[1]!));
        var app = await StartAsync(services => services.AddSingleton<TimeProvider>(_time).AddOutbox<ShopDb>(), hanging);
        await app.SaveAsync(Topic, Placed(1));
        await WaitForCauseAsync(app, "outbox of ShopDb: the cluster has not responded");

        _resume.SetResult();
        await app.WaitForHealthAsync(HealthStatus.Healthy);

        async Task<CommitResult> CommitLaterAsync(AtomicCommit commit, CancellationToken stop)
        {
            await _resume.Task.WaitAsync(stop);
            return await Cluster.CommitAsync(commit, stop);
        }
    }

    [Fact]
    [Long]
    public async Task A_projection_that_hangs_is_reported_by_every_instance_until_it_goes_on()
    {
        await Cluster.Topics.PublishAsync(Topic, Placed(1));
        var holder = await StartAsync(AddHangingSales);
        await WaitForCauseAsync(holder, $"is still applying offset 1 of topic '{Topic}'");
        var standby = await StartAsync(AddHangingSales);
        await WaitForCauseAsync(standby, "waits for the projection's lock");
        await Log.WaitForAsync("The projection 'sales' of ShopDb makes no progress");

        _resume.SetResult();
        await holder.WaitForHealthAsync(HealthStatus.Healthy);
        await standby.WaitForHealthAsync(HealthStatus.Healthy);

        void AddHangingSales(IServiceCollection services) => services.AddSingleton<TimeProvider>(_time)
            .AddSingleton<SalesProjection>(new Hanging(_resume.Task)).AddDbProjection<ShopDb, SalesProjection>("sales", Topic);
    }

    [Fact]
    public async Task A_row_that_the_database_does_not_delete_is_sent_once_and_reported()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        var keepRows = IsPostgres
            ? """CREATE RULE keep AS ON DELETE TO "ActorClusterOutbox" DO INSTEAD NOTHING"""
            : """CREATE TRIGGER keep BEFORE DELETE ON "ActorClusterOutbox" BEGIN SELECT RAISE(IGNORE); END""";
        await app.UseAsync(db => db.Database.ExecuteSqlRawAsync(keepRows));
        await app.SaveAsync(Topic, Placed(1));
        await WaitForCauseAsync(app, "still in the outbox's table");
        Assert.Equal([1], await PublishedAsync());
    }

    private Task WaitForCauseAsync(Instance app, string cause) => Eventually.HoldsAsync($"the health check says '{cause}'", async () =>
    {
        _time.Jump(TimeSpan.FromMinutes(1));
        return await app.HealthAsync() is { Status: HealthStatus.Degraded, Description: { } text } && text.Contains(cause);
    });

    private sealed class JumpingTime : TimeProvider
    {
        private long _timestamp;

        public void Jump(TimeSpan time) => Interlocked.Add(ref _timestamp, (long)time.TotalSeconds * TimestampFrequency);

        public override long GetTimestamp() => Interlocked.Read(ref _timestamp);
    }

    private sealed class Hanging(Task resume) : SalesProjection
    {
        public override Task ApplyAsync(ShopDb db, Event received, CancellationToken cancellationToken) =>
            resume.WaitAsync(cancellationToken);
    }
}
