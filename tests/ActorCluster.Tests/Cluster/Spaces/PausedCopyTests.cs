using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Spaces;

/// <summary>One node with a test clock, and an application that notes each piece of work with its space.</summary>
public sealed class PausedCopyTests : IAsyncLifetime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly string[] Outputs = ["delayed", "scheduled", "forwarded"];

    private readonly ConcurrentQueue<string> _done = [];
    private ActorClusterTestHost _host = null!;

    private IActorCluster Cluster => _host.Cluster;

    public async Task InitializeAsync() => _host = await ActorClusterTestHost.StartAsync(services => services
        .AddSingleton(this)
        .AddActorCluster(node => node
            .AddSaga(SagaDefinition.Named("slow").Step("wait", (_, cancellation) => HangOnceAsync(cancellation)))
            .AddSaga(SagaDefinition.Named("order").Step("charge", (_, _) => NoteAsync("step"))))
        .AddConsumer<Handler>("jobs", "g", consumer => consumer.Spaces = "t-*")
        .AddWorkflows(tasks => tasks
            .AddActivityFunc("Work", _ => NoteAsync("activity"))
            .AddOrchestratorFunc("Flow", context => context.CallActivityAsync("Work")))
        .InSpaces("t-*,t-copy"));

    public Task DisposeAsync() => _host.DisposeAsync().AsTask();

    [Fact]
    public async Task A_copy_beside_its_original_does_nothing_until_it_is_resumed()
    {
        var backup = await SaveOriginalAsync();
        await _host.Clock.AdvanceAsync(2 * Hour);
        Assert.Equal(0, await CountAsync("t-live", "old"));

        Assert.True((await Cluster.Spaces.RestoreAsync("t-copy", backup)).IsPaused);
        await Cluster.InSpace("t-copy").Topics.PublishAsync("old", NewEvent.Of("type", "key", 2));
        await GiveWorkAsync("t-copy");
        await GiveWorkAsync("t-live");
        await Cluster.InSpace("default").Topics.PublishAsync("source", NewEvent.Of("type", "key", 1));
        await WhenAllIsDoneAsync("t-live");
        await _host.Clock.AdvanceAsync(2 * Hour);

        Assert.Empty(DoneIn("t-copy"));
        Assert.Equal(2, await CountAsync("t-copy", "old"));
        Assert.All(await Task.WhenAll(Outputs.Select(topic => CountAsync("t-copy", topic))), count => Assert.Equal(0, count));
        await Cluster.Spaces.ResumeAsync("t-copy");
        await _host.Clock.AdvanceAsync(Hour);
        await WhenAllIsDoneAsync("t-copy");
        Assert.Equal(0, await CountAsync("t-copy", "old"));
    }

    [Fact]
    [Long]
    public async Task A_paused_cluster_stops_workers_and_webhooks_that_were_running()
    {
        var topics = Cluster.InSpace("t-copy").Topics;
        var closed = $"http://127.0.0.1:{LocalCluster.FreePorts(1).Single()}/";
        await Cluster.Spaces.CreateAsync("t-copy");
        await topics.ConfigureGroupAsync("jobs", "hook", new() { MaxAttempts = 1, Webhook = new(closed, "secret") });
        await _host.Clock.SettleAsync();

        await Cluster.Spaces.PauseClusterAsync();
        await _host.Clock.AdvanceAsync(Hour);
        await GiveWorkAsync("t-copy");
        await _host.Clock.AdvanceAsync(Hour);

        Assert.Empty(_done);
        Assert.Equal(0, (await topics.GetGroupAsync("jobs", "hook"))!.Position);
        await Cluster.Spaces.ResumeClusterAsync();
        await Eventually.HoldsAsync("the work is done", async () =>
            DoneIn("t-copy").Length == 3 && (await topics.GetGroupAsync("jobs", "hook"))!.Position == 1);
    }

    [Fact]
    [Long]
    public async Task A_step_that_a_pause_has_cancelled_runs_again_after_it()
    {
        await Cluster.InSpace("default").CommitAsync(new AtomicCommit().StartSaga("slow"));
        await Eventually.HoldsAsync("the step runs", () => _done.Contains("hangs"));

        await Cluster.Spaces.PauseAsync("default");
        await Eventually.HoldsAsync("the step is cancelled", () => _done.Contains("cancelled"));
        await Cluster.Spaces.ResumeAsync("default");

        await _host.Clock.AdvanceAsync(Hour);
        await Eventually.HoldsAsync("the step runs again", () => _done.Contains("repeated"));
    }

    private async Task<string> HangOnceAsync(CancellationToken cancellation)
    {
        if (_done.IsEmpty)
        {
            _done.Enqueue("hangs");
            await Task.Delay(Timeout.Infinite, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _done.Enqueue("cancelled");
            throw new OperationCanceledException(cancellation);
        }

        _done.Enqueue("repeated");
        return "1";
    }

    private async Task<Stream> SaveOriginalAsync()
    {
        await Cluster.Spaces.CreateAsync("t-live");
        var space = Cluster.InSpace("t-live");
        await space.Topics.ConfigureAsync("old", new() { MaxAgeMs = (long)Hour.TotalMilliseconds });
        await space.Topics.PublishAsync("old", NewEvent.Of("type", "key", 1));
        await space.Topics.PublishLaterAsync("delayed", NewEvent.Of("type", "key", 1), Hour);
        await space.Schedules.PutAsync("hourly", new(ScheduleTarget.Event("scheduled", "due")) { Every = Hour });
        await space.Spaces.AddForwardAsync(new("default", "source", "forwarded"));
        using var file = new MemoryStream();
        await space.Backups.SaveAsync(file);
        return new MemoryStream(file.ToArray());
    }

    private async Task GiveWorkAsync(string space) => await Cluster.InSpace(space)
        .CommitAsync(new AtomicCommit().Publish("jobs", NewEvent.For("k", new Job(1))).StartSaga("order").StartWorkflow("Flow"));

    private Task WhenAllIsDoneAsync(string space) => Eventually.HoldsAsync($"{space} has done its work", async () =>
        DoneIn(space).Length == 3 && !(await Task.WhenAll(Outputs.Select(topic => CountAsync(space, topic)))).Contains(0));

    private async Task<int> CountAsync(string space, string topic) => await Cluster.InSpace(space).Topics.ReadAsync(topic).CountAsync();

    private string[] DoneIn(string space) => [.. _done.Where(work => work.EndsWith(space, StringComparison.Ordinal)).Distinct()];

    private Task<string> NoteAsync(string work)
    {
        _done.Enqueue($"{work} in {SpaceScope.Current}");
        return Task.FromResult("1");
    }

    public sealed record Job(int Number);

    private sealed class Handler(PausedCopyTests test) : ITopicHandler<Job>
    {
        public Task HandleAsync(TopicEvent<Job> received, CancellationToken cancellationToken) => test.NoteAsync("handler");
    }
}
