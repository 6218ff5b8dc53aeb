using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>The callback sets "user", which passes on, and "page", which does not. Without a caller, the user is "system".</summary>
public sealed class EventHeadersTests(EventHeadersTests.Application app) : IClassFixture<EventHeadersTests.Application>
{
    private static readonly AsyncLocal<string?> s_user = new();
    private static readonly AsyncLocal<string?> s_page = new();

    private readonly string _key = $"{Guid.NewGuid():N}";

    private IActorCluster Cluster => app.Host.Cluster;

    [Fact]
    public async Task Every_call_that_writes_events_adds_the_headers()
    {
        s_user.Value = "ann";
        s_page.Value = "cart";
        var notes = Cluster.Streams.Of<Notes>();
        await notes.UpdateAsync(_key, "request", _ => [new Logged("command")]);
        await Cluster.CommitAsync(commit => commit.UpdateAsync<Notes>(_key, _ => [new Logged("loaded")]));
        await Cluster.AppendUncheckedAsync("notes", _key, null, [new Noted("append")]);
        await Cluster.Topics.PublishAsync(_key, new Noted("publish"));
        await Cluster.InSpace("default").Topics.PublishAsync(_key, new Noted("space"));
        await Cluster.Topics.PublishLaterAsync(_key, new Noted("later"), TimeSpan.FromSeconds(1));
        await Cluster.Topics.PublishAllAsync([Batch("all"), new(_key, [NewEvent.Of("Other", "", 1)])]);
        await Cluster.Topics.PutAndPublishAsync(_key, "", version: 0, [Batch("put")]);
        await Cluster.CommitAsync(new AtomicCommit().Publish(_key, new Noted("commit")));
        await app.Host.Clock.AdvanceAsync(TimeSpan.FromSeconds(2));

        string[] ways = ["all", "append", "command", "commit", "later", "loaded", "publish", "put", "space"];
        Assert.Equal(ways.Select(way => $"{way} ann cart"), await NotesAsync());

        EventBatch Batch(string text) => new("notes", [NewEvent.For(_key, new Noted(text))]);
    }

    [Fact]
    public async Task An_events_own_header_wins()
    {
        s_page.Value = "cart";
        var own = NewEvent.For(_key, new Noted("own")) with { Headers = new Dictionary<string, string> { ["user"] = "bob" } };
        await Cluster.Topics.PublishAsync("notes", own);
        await Cluster.CommitAsync(new AtomicCommit().Publish("notes", own));

        Assert.Equal(["own bob cart", "own bob cart"], await NotesAsync());
    }

    [Fact]
    public async Task Calls_that_share_a_request_keep_their_own_users()
    {
        var users = Enumerable.Range(10, 40).Select(number => $"user{number}").ToList();
        await Task.WhenAll(users.Select(user => Task.Run(() =>
        {
            s_user.Value = user;
            return Cluster.Streams.Of<Count>().UpdateAsync(_key, _ => [new Logged(user)]);
        })));
        await Task.WhenAll(users.Select(user => Task.Run(() =>
        {
            s_user.Value = user;
            return Cluster.Topics.PublishAsync(_key, new Noted(user));
        })));

        Assert.Equal(users.Concat(users).Order().Select(user => $"{user} {user} -"), await NotesAsync());
    }

    [Fact]
    public async Task A_repeat_by_another_user_is_still_a_repeat()
    {
        var commit = new AtomicCommit().IfMissing(_key).Put(_key, "1").StartWorkflow("note", _key, id: _key)
            .Publish("notes", NewEvent.For(_key, new Noted("commit")) with { MessageId = _key });
        s_user.Value = "ann";
        await Cluster.CommitAsync(commit);
        s_user.Value = "bob";

        Assert.True((await Cluster.CommitAsync(commit)).IsRepeat);
        Assert.Equal(["commit ann -", "workflow ann -"], await NotesAsync());
    }

    [Fact]
    public async Task A_callback_that_throws_fails_the_call_and_writes_nothing()
    {
        s_user.Value = "unknown";
        await Assert.ThrowsAsync<KeyNotFoundException>(() => Cluster.Topics.PublishAsync(_key, new Noted("publish")));
        await Assert.ThrowsAsync<KeyNotFoundException>(() => Cluster.Streams.Of<Count>().UpdateAsync(_key, _ => [new Logged("command")]));
        await Cluster.CommitAsync(new AtomicCommit().Put(_key, "no event needs a header"));

        Assert.Empty(await NotesAsync());
    }

    [Fact]
    public async Task Each_call_of_the_callback_gets_its_own_scoped_services()
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services.AddScoped(_ => new CurrentUser(s_user.Value))
            .AddEventHeaders((scope, headers) => headers["user"] = scope.GetRequiredService<CurrentUser>().Name));
        string[] users = ["ann", "bob"];
        foreach (var user in users)
        {
            s_user.Value = user;
            await host.Cluster.Topics.PublishAsync(_key, new Noted(user));
        }

        var stored = await host.Cluster.Topics.ReadAsync("notes").ToListAsync();
        Assert.Equal(users, stored.Select(each => each.Headers["user"]));
    }

    [Fact]
    public async Task A_worker_logs_why_the_callback_holds_up_a_workflows_commit()
    {
        var log = new RecordedLog();
        await using var host = await ActorClusterTestHost.StartAsync(services => services.AddLogging(logging => logging.AddProvider(log))
            .AddEventHeaders((_, headers) => headers["user"] = s_user.Value ?? throw new KeyNotFoundException("no request"))
            .AddWorkflows(tasks => tasks.AddOrchestratorFunc<string>(
                "note", (context, key) => context.CommitAsync(new AtomicCommit().Publish(key, new Noted("workflow"))))));
        s_user.Value = "ann";
        await host.Cluster.CommitAsync(new AtomicCommit().StartWorkflow("note", _key, id: _key));

        await log.WaitForAsync($"'{_key}' cannot commit and will retry, because the callback of AddEventHeaders threw: no request");
    }

    [Fact]
    public async Task A_named_header_passes_through_a_handler_and_its_workflow()
    {
        s_user.Value = "ann";
        s_page.Value = "cart";
        await Cluster.Topics.PublishAsync(_key, new Asked());

        string[] expected =
        [
            "activity ann -", "activity without input ann -", "commit ann -", "continued ann -", "handler's call ann -",
            "handler's commit ann desk", "workflow ann -",
        ];
        Assert.Equal(expected, await NotesAsync());
    }

    [Fact]
    public async Task A_receive_loops_commit_passes_a_named_header_on()
    {
        s_user.Value = "ann";
        await Cluster.Topics.PublishAsync(_key, NewEvent.Of("Asked", "", 1));
        s_user.Value = "bob";
        await foreach (var received in Cluster.Topics.ReceiveAsync(_key, "loop"))
        {
            await received.CommitAsync(new AtomicCommit().Publish(_key, new Noted("loop")));
            break;
        }

        Assert.Equal(["loop ann -"], await NotesAsync());
    }

    [Fact]
    public async Task A_workflow_gets_the_named_headers_of_the_client_that_starts_it()
    {
        var workflows = app.Host.Services.GetRequiredService<DurableTaskClient>();
        await Cluster.CommitAsync(new AtomicCommit().StartWorkflow("note", _key));
        s_user.Value = "ann";
        await workflows.ScheduleNewOrchestrationInstanceAsync("note", _key);
        s_user.Value = "bob";
        await workflows.StartOrSignalAsync("note", _key, "signal", input: _key);

        Assert.Equal(["workflow ann -", "workflow bob -", "workflow system -"], await NotesAsync());
    }

    [Fact]
    public async Task A_history_that_is_too_long_for_one_message_keeps_its_headers()
    {
        s_user.Value = "ann";
        await Cluster.CommitAsync(new AtomicCommit().StartWorkflow("long", _key));

        Assert.Equal(["long ann -"], await NotesAsync());
    }

    [Fact]
    public async Task An_outbox_keeps_the_headers_of_the_call_and_its_relay_adds_none()
    {
        var outbox = app.Host.Services.GetRequiredService<Outbox<ShopDb>>();
        await using var scope = app.Host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
        s_user.Value = "ann";
        s_page.Value = "cart";
        outbox.Publish(db, _key, new Noted("outbox"));
        outbox.StartWorkflow(db, "note", _key);
        s_user.Value = "nobody";
        outbox.Publish(db, _key, new Noted("anonymous"));
        await db.SaveChangesAsync();
        await outbox.FlushAsync();

        Assert.Equal(["anonymous - cart", "outbox ann cart", "workflow ann -"], await NotesAsync());
    }

    [Fact]
    public async Task A_client_without_a_host_takes_a_callback_too()
    {
        using var client = app.Host.Services.GetRequiredService<ClusterNode>().CreateClient();
        await client.Topics.PublishAsync(_key, new Noted("before"));
        client.AddEventHeaders(headers => headers["user"] = "script");
        await client.Topics.PublishAsync(_key, new Noted("after"));

        Assert.Equal(["after script -", "before - -"], await NotesAsync());
    }

    private async Task<List<string>> NotesAsync()
    {
        await app.Host.Clock.SettleAsync();
        var stored = await Cluster.Topics.ReadAsync("notes", key: _key).Concat(Cluster.Topics.ReadAsync("logs", key: _key)).ToListAsync();
        var lines = from each in stored
                    let user = each.Headers.GetValueOrDefault("user", "-")
                    select $"{each.DataAs<JsonElement>().GetProperty("text")} {user} {each.Headers.GetValueOrDefault("page", "-")}";
        return [.. lines.Order(StringComparer.Ordinal)];
    }

    public sealed class Application : IAsyncLifetime
    {
        private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-headers-");

        public ActorClusterTestHost Host { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Host = await ActorClusterTestHost.StartAsync(services =>
            {
                services.AddEventHeaders((_, headers) => headers["user"] = UserOf(s_user.Value), passOn: "user");
                services.AddEventHeaders((_, headers) => headers["page"] = s_page.Value);
                services.AddConsumer<Clerk>("clerks").AddWorkflows(Register);
                var connection = $"Data Source={Path.Combine(_folder.FullName, "shop.db")};Pooling=false";
                ShopDb.AddTo(services, connection).AddOutbox<ShopDb>();
                using var db = new ShopDb(new DbContextOptionsBuilder<ShopDb>().UseSqlite(connection).Options);
                db.Database.EnsureCreated();
            });

            // Otherwise the first test would decide whether the topic has streams.
            await Host.Cluster.Topics.UpdateAsync("notes", new() { IndexByKey = true });
            await Host.Cluster.Topics.UpdateAsync("logs", new() { IndexByKey = true });
        }

        public async Task DisposeAsync()
        {
            await Host.DisposeAsync();
            _folder.Delete(recursive: true);
        }

        private static string? UserOf(string? name) => name switch
        {
            "unknown" => throw new KeyNotFoundException(),
            "nobody" => null,
            _ => name ?? "system",
        };

        private void Register(DurableTaskRegistry tasks) => tasks
            .AddOrchestratorFunc<string>("note", (context, key) => context.CommitAsync(Note(key, "workflow")))
            .AddOrchestratorFunc<string?>("serve", ServeAsync)
            .AddOrchestratorFunc<string>("long", async (context, key) =>
            {
                await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => context.CallActivityAsync("ignore", new string('x', 200_000))));
                await context.CommitAsync(Note(key, "long"));
            })
            .AddActivityFunc<string>("ignore", (_, _) => Task.CompletedTask)
            .AddActivityFunc<string?>("publish", (context, text) =>
                Host.Cluster.Topics.PublishAsync(context.InstanceId, new Noted(text ?? "activity without input")));

        private static AtomicCommit Note(string key, string text) => new AtomicCommit().Publish(key, new Noted(text));

        private static async Task ServeAsync(TaskOrchestrationContext context, string? stage)
        {
            var key = context.InstanceId;
            if (stage is not null)
            {
                // The aggregate's trial needs the header too.
                await context.UpdateAsync<Notes>($"{key}-new", _ => [new Logged("")]);
                await context.CommitAsync("named", Note(key, stage));
                return;
            }

            await context.CallActivityAsync("publish", "activity");
            await context.CallActivityAsync("publish");
            await context.CommitAsync(Note(key, "commit"));
            await context.CallSubOrchestratorAsync("note", key);
            context.ContinueAsNew("continued");
        }
    }

    private sealed record CurrentUser(string? Name);

    [Topic("notes")]
    private sealed record Noted(string Text);

    [Topic("logs")]
    private sealed record Logged(string Text);

    [Topic("requests")]
    private sealed record Asked;

    /// <summary>Throws for an event without a user, also in the trial before an append.</summary>
    private sealed record Notes
    {
        public string Author { get; init; } = "";

        public Notes Apply(Logged logged, StreamEvent stored) => this with { Author = stored.Headers["user"] };
    }

    private sealed record Count
    {
        public int Events { get; init; }

        public Count Apply(Logged logged) => new() { Events = Events + 1 };
    }

    private sealed class Clerk(ITopicsClient topics) : ITopicHandler<Asked>
    {
        public async Task HandleAsync(TopicEvent<Asked> asked, CancellationToken stop)
        {
            await topics.PublishAsync(asked.Key, new Noted("handler's call"), stop);
            s_page.Value = "desk";
            asked.Commit.Publish(asked.Key, new Noted("handler's commit")).StartWorkflow("serve", id: asked.Key);
        }
    }
}
