using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Hosting;

/// <summary>Tenants are deleted, created again and restored while an application serves them.</summary>
[Long]
public sealed class TenantLifeTests(TenantLifeTests.Application application) : IClassFixture<TenantLifeTests.Application>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private IActorCluster Cluster => application.Host.Cluster;

    [Theory]
    [InlineData("handler", false)]
    [InlineData("handler", true)]
    [InlineData("activity", false)]
    [InlineData("step", false)]
    [InlineData("step", true)]
    public async Task Slow_work_cannot_write_to_the_next_space_of_that_name(string kind, bool isRestored)
    {
        var name = $"t-{kind}-{(isRestored ? "restored" : "reused")}";
        var space = await CreateAsync(name);
        var backup = await SaveAsync(space);
        var work = application.WorkIn(name);
        work.SharedClient = space;
        await space.CommitAsync(kind switch
        {
            "handler" => new AtomicCommit().Publish("jobs", NewEvent.For("k", new Job(1))),
            "step" => new AtomicCommit().StartSaga("slow"),
            _ => new AtomicCommit().StartWorkflow("Slow"),
        });
        var kept = await work.Began.Task.WaitAsync(Timeout);

        await (isRestored ? ReplaceAsync(name, backup) : ReuseAsync(name));
        work.Released.SetResult();

        Assert.All(await work.Ended.Task.WaitAsync(Timeout), failure => Assert.Contains($"space '{name}' was deleted", failure?.Message));
        Assert.Null(await space.Keys.GetAsync("late"));
        Assert.Equal(isRestored, await Record.ExceptionAsync(() => kept.Keys.PutAsync("outside the work", "")) is null);
        using var scope = SpaceScope.Enter(name);
        Assert.Equal(1, await Cluster.Topics.PublishAsync("late", NewEvent.Of("type", "k", 1)));
    }

    [Fact]
    public async Task A_handler_of_a_client_that_names_its_space_is_bound_too()
    {
        var space = await CreateAsync("own");
        var work = application.WorkIn("own");
        work.SharedClient = space;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("jobs");
        builder.Services.AddSingleton(application).AddSingleton(space).AddSingleton(space.Topics).AddConsumer<Handler>("jobs", "g");
        using var host = builder.Build();
        await host.StartAsync();
        await space.Topics.PublishAsync("jobs", NewEvent.For("k", new Job(1)));
        await work.Began.Task.WaitAsync(Timeout);

        await ReuseAsync("own");
        work.Released.SetResult();

        Assert.All(await work.Ended.Task.WaitAsync(Timeout), failure => Assert.Contains("space 'own' was deleted", failure?.Message));
        await host.StopAsync();
    }

    [Theory]
    [InlineData("loaded-reused")]
    [InlineData("loaded-restored")]
    public async Task Something_loaded_cannot_be_committed_to_the_next_space_although_its_version_matches(string name)
    {
        var space = await CreateAsync(name);
        var backup = await SaveAsync(space);
        await space.Keys.PutAsync("k", "old");
        await using var held = await space.Locks.AcquireAsync("lock");
        await using var lease = await space.Leases.GrantAsync(TimeSpan.FromMinutes(1));
        AtomicCommit[] commits =
        [
            new AtomicCommit().IfUnchanged((await space.Keys.GetAsync("k"))!).Put("x", ""),
            new AtomicCommit().IfUnchanged(await space.Keys.ListAsync("k").FirstAsync()).Put("x", ""),
            new AtomicCommit().IfHeld(held).Put("x", ""),
            new AtomicCommit().Put("x", "", lease),
        ];

        await (name == "loaded-restored" ? ReplaceAsync(name, backup) : ReuseAsync(name));
        await space.Keys.PutAsync("k", "new");

        await Assert.AllAsync(commits, async commit =>
            Assert.EndsWith(Incarnation.Replaced, (await Record.ExceptionAsync(() => space.CommitAsync(commit)))?.Message));
        await space.CommitAsync(new AtomicCommit().IfUnchanged((await space.Keys.GetAsync("k"))!).IfMissing("x").Put("x", ""));
    }

    [Fact]
    public async Task An_update_does_not_append_to_a_space_that_was_replaced_during_its_decision()
    {
        var space = await CreateAsync("decided");

        var failure = await Record.ExceptionAsync(() => space.Streams.Of<TenantHostTests.Account>("accounts").UpdateAsync("k", Decide));

        Assert.EndsWith(Incarnation.Replaced, failure?.Message);
        Assert.Null(await space.Topics.GetAsync("accounts"));

        object[] Decide(TenantHostTests.Account? account)
        {
            Task.Run(() => ReuseAsync("decided")).Wait();
            return [new TenantHostTests.Paid(1)];
        }
    }

    [Fact]
    public async Task Another_tenants_backup_replaces_a_space_only_if_its_source_is_named()
    {
        var source = await CreateAsync("source");
        var target = await CreateAsync("target");
        await source.Keys.PutAsync("secret", "");
        var backup = await SaveAsync(source);

        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => ReplaceAsync("target", backup));

        Assert.Contains("--from-space", refusal.Message);
        Assert.Null(await target.Keys.GetAsync("secret"));
        await Cluster.Spaces.RestoreAsync(
            "target", new MemoryStream(backup), new() { Replace = true, Paused = false, FromSpace = "source" });
        Assert.NotNull(await target.Keys.GetAsync("secret"));
    }

    [Fact]
    public async Task A_watch_fails_each_time_that_its_space_is_restored_from_the_same_backup()
    {
        var space = await CreateAsync("restored");
        var backup = await SaveAsync(space);

        await AssertWatchFailsAsync(space, () => ReplaceAsync("restored", backup));
        await AssertWatchFailsAsync(space, () => ReplaceAsync("restored", backup));
    }

    [Fact]
    public async Task A_watch_does_not_go_on_in_the_next_space_of_that_name()
    {
        await AssertWatchFailsAsync(await CreateAsync("reused"), () => ReuseAsync("reused"));
    }

    [Fact]
    public async Task A_restored_tenant_keeps_its_message_IDs_and_erasures_and_obeys_a_smaller_quota()
    {
        var space = await CreateAsync("full");
        await space.Topics.UpdateAsync("t", new() { IndexByKey = true });
        var once = NewEvent.Of("type", "kept", 1) with { MessageId = "once" };
        await space.Topics.PublishAsync("t", [once, NewEvent.Of("type", "erased", 2)]);
        await space.Streams.EraseAsync("t", "erased");
        await space.Keys.PutAsync("large", new byte[100_000]);
        var backup = await SaveAsync(space);
        await Cluster.Spaces.DeleteAsync("full");

        await Cluster.Spaces.RestoreAsync("full", new MemoryStream(backup), new() { QuotaBytes = 1000 });

        Assert.Contains("quota", (await Assert.ThrowsAsync<ActorClusterException>(() => space.Keys.PutAsync("k", "v"))).Message);
        await Cluster.Spaces.RestoreAsync("full", new MemoryStream(backup), new() { Replace = true, Paused = false, QuotaBytes = 0 });
        await space.Topics.PublishAsync("t", once);
        Assert.Equal("kept", (await space.Topics.ReadAsync("t").SingleAsync()).Key);
    }

    private static async Task AssertWatchFailsAsync(IActorCluster space, Func<Task> replace)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        var revision = await space.Keys.PutAsync("k", "earlier");
        await using var watch = space.Keys.WatchAsync("k", new() { From = revision }, timeout.Token).GetAsyncEnumerator();
        await watch.MoveNextAsync();

        await replace();
        await space.Keys.PutAsync("k", "at the same revision");
        await space.Keys.PutAsync("k", "at the next revision");

        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => watch.MoveNextAsync().AsTask());
        Assert.Equal(ErrorCodes.Compacted, failure.Code);
    }

    private static async Task<byte[]> SaveAsync(IActorCluster space)
    {
        using var file = new MemoryStream();
        await space.Backups.SaveAsync(file);
        return file.ToArray();
    }

    private async Task ReplaceAsync(string name, byte[] backup) =>
        await Cluster.Spaces.RestoreAsync(name, new MemoryStream(backup), new() { Replace = true, Paused = false });

    private async Task ReuseAsync(string name)
    {
        await Cluster.Spaces.DeleteAsync(name);
        await CreateAsync(name);
    }

    private async Task<IActorCluster> CreateAsync(string name)
    {
        await Cluster.Spaces.CreateAsync(name);
        return Cluster.InSpace(name);
    }

    public sealed record Job(int Number);

    public sealed class Application : IAsyncLifetime
    {
        private readonly ConcurrentDictionary<string, SlowWork> _work = [];

        public ActorClusterTestHost Host { get; private set; } = null!;

        public async Task InitializeAsync() => Host = await ActorClusterTestHost.StartAsync(services => services
            .AddSingleton(this)
            .AddActorCluster(node => node.AddSaga(SagaDefinition.Named("slow").Step("work", StepAsync)))
            .AddConsumer<Handler>("jobs", "g", consumer => consumer.Spaces = "t-*")
            .AddWorkflows(tasks => tasks
                .AddActivityFunc("Work", _ => WorkAsync(SpaceScope.Current!))
                .AddOrchestratorFunc("Slow", context => context.CallActivityAsync("Work")))
            .InSpaces("t-*"));

        public Task DisposeAsync() => Host.DisposeAsync().AsTask();

        internal SlowWork WorkIn(string space) => _work.GetOrAdd(space, _ => new());

        /// <summary>Ignores cancellation, as much code does.</summary>
        internal async Task WorkAsync(string space)
        {
            var work = WorkIn(space);
            var own = Host.Cluster.InSpace(space);
            work.Began.TrySetResult(own);
            await work.Released.Task;
            using var again = SpaceScope.Enter(space);
            List<Exception?> failures = [];
            foreach (var client in new[] { Host.Cluster, own, work.SharedClient })
            {
                failures.Add(await Record.ExceptionAsync(() => client.Keys.PutAsync("late", "")));
                failures.Add(await Record.ExceptionAsync(() => client.Topics.PublishAsync("late", NewEvent.Of("type", "k", 1))));
            }

            work.Ended.TrySetResult(failures);
        }

        private async Task<string> StepAsync(SagaStepContext step, CancellationToken stop)
        {
            await WorkAsync(step.Space!);
            return "{}";
        }
    }

    internal sealed class SlowWork
    {
        /// <summary>A client of the space that was made outside the work.</summary>
        public IActorCluster SharedClient { get; set; } = null!;

        public TaskCompletionSource<IActorCluster> Began { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<List<Exception?>> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Handler(Application application) : ITopicHandler<Job>
    {
        public Task HandleAsync(TopicEvent<Job> received, CancellationToken cancellationToken) => application.WorkAsync(received.Space!);
    }
}
