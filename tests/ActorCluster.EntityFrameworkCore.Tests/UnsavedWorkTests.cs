using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Tests.Harness;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>No work counts as done while its context has changes that only later code could save.</summary>
public sealed class UnsavedWorkTests : IAsyncLifetime
{
    private const string Lost = "has ended with 1 outbox messages";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-unsaved-");
    private readonly RecordedLog _log = new();
    private ActorClusterTestHost _host = null!;
    private Func<NoteDb, Task>? _work;
    private Func<NoteDb, Func<Task>, Task>? _around;

    private Outbox<NoteDb> Outbox => _host.Services.GetRequiredService<Outbox<NoteDb>>();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _host.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("scoped")]
    [InlineData("pool")]
    [InlineData("factory")]
    public async Task A_handler_fails_with_an_unsaved_entity_or_message_or_an_open_transaction(string registration)
    {
        await StartAsync(registration);

        _work = db => Task.FromResult(db.Add(new Note()));
        _around = async (db, runNext) =>
        {
            await runNext();
            await db.SaveChangesAsync();
        };
        await HandleAsync(deadLetters: 1);
        await _log.WaitForAsync("the handler has returned, but NoteDb has unsaved changes");

        _around = null;
        _work = db => Task.Run(() => Outbox.Publish(db, "k", new Noted()));
        await HandleAsync(deadLetters: 2);

        _work = db => db.Database.BeginTransactionAsync();
        await HandleAsync(deadLetters: 3);
        await _log.WaitForAsync("NoteDb has an open transaction");

        _work = db => db.Add(new Note()).Context.SaveChangesAsync();
        await HandleAsync(deadLetters: 3);
    }

    [Fact]
    public async Task A_handler_fails_with_a_changed_or_removed_entity_but_not_with_one_that_it_has_read()
    {
        await StartAsync("scoped");
        _work = db => db.Add(new Note()).Context.SaveChangesAsync();
        await HandleAsync(deadLetters: 0);

        _work = db => db.Set<Note>().SingleAsync();
        await HandleAsync(deadLetters: 0);

        _work = async db => (await db.Set<Note>().SingleAsync()).Text = "changed";
        await HandleAsync(deadLetters: 1);

        _work = async db => db.Remove(await db.Set<Note>().SingleAsync());
        await HandleAsync(deadLetters: 2);
    }

    [Fact]
    public async Task An_activity_fails_with_an_unsaved_entity()
    {
        await StartAsync("scoped");
        var workflows = _host.Services.GetRequiredService<DurableTaskClient>();

        var id = await workflows.ScheduleNewOrchestrationInstanceAsync("flow");

        var ended = await workflows.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true);
        Assert.Contains("the activity has returned, but NoteDb has unsaved changes", ended.FailureDetails?.ErrorMessage);
    }

    [Theory]
    [InlineData("scoped")]
    [InlineData("pool")]
    public async Task Elsewhere_a_lost_message_is_one_error_in_the_log(string registration)
    {
        await StartAsync(registration);

        foreach (var isSaved in new[] { true, false, true })
        {
            await using var scope = _host.Services.CreateAsyncScope();
            var db = scope.ServiceProvider.GetRequiredService<NoteDb>();
            Outbox.Publish(db, "k", new Noted());
            await (isSaved ? db.SaveChangesAsync() : Task.CompletedTask);
        }

        Assert.StartsWith("Error", Assert.Single(_log.Lines, line => line.Contains(Lost)));
    }

    private async Task HandleAsync(int deadLetters)
    {
        await _host.Cluster.Topics.PublishAsync($"{Guid.NewGuid()}", new Asked());
        var group = await Eventually.GetAsync("the event is settled", async () =>
            await _host.Cluster.Topics.GetGroupAsync("asked", "notes") is { Lag: 0, Position: > 0 } done ? done : null);
        Assert.Equal(deadLetters, group.DeadLetters);
    }

    private async Task StartAsync(string registration)
    {
        _host = await ActorClusterTestHost.StartAsync(services =>
        {
            _ = registration switch
            {
                "pool" => services.AddDbContextPool<NoteDb>(UseFile),
                "factory" => services.AddDbContextFactory<NoteDb>(UseFile),
                _ => services.AddDbContext<NoteDb>(UseFile),
            };
            services.AddActorClusterService("notes").AddSingleton(this).AddSingleton<ILoggerProvider>(_log).AddOutbox<NoteDb>()
                .AddHandlerMiddleware<Scripted>()
                .AddConsumer<Scripted>("notes", consumer => consumer.Group = new() { MaxAttempts = 1, BlockKey = false })
                .AddWorkflows(tasks => tasks
                    .AddOrchestratorFunc("flow", context => context.CallActivityAsync(nameof(AddNote)))
                    .AddActivity<AddNote>());
        });
        _host.Clock.AllowsFailures = true;
        await using var scope = _host.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<NoteDb>().Database.EnsureCreatedAsync();

        void UseFile(DbContextOptionsBuilder db) => db.UseSqlite($"Data Source={Path.Combine(_folder.FullName, "notes.db")};Pooling=false");
    }

    [Topic("asked")]
    private sealed record Asked;

    [Topic("noted")]
    private sealed record Noted;

    private sealed class Note
    {
        public int Id { get; set; }

        public string Text { get; set; } = "";
    }

    private sealed class Scripted(UnsavedWorkTests test, NoteDb db) : ITopicHandler<Asked>, IHandlerMiddleware
    {
        public Task HandleAsync(TopicEvent<Asked> asked, CancellationToken stop) => test._work!(db);

        public Task InvokeAsync(TopicEvent<object> received, Func<Task> runNext, CancellationToken stop) =>
            test._around?.Invoke(db, runNext) ?? runNext();
    }

    private sealed class AddNote(NoteDb db) : TaskActivity<string?, int>
    {
        public override Task<int> RunAsync(TaskActivityContext context, string? input) => Task.FromResult(db.Add(new Note()).Entity.Id);
    }

    private sealed class NoteDb(DbContextOptions<NoteDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().Entity<Note>();
    }
}
