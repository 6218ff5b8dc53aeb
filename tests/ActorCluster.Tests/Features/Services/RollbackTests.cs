using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Formats;
using ActorCluster.Hosting;
using ActorCluster.Tests.Events;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Services;

/// <summary>The previous release can open the data until a service names the latest defaults.</summary>
public sealed class RollbackTests : IAsyncLifetime
{
    private const string Held = "the setting hold-log-format of n1 holds the data at format 10";
    private const ReleaseDefaults Previous = (ReleaseDefaults)LogFormat.Minimum;
    private const ReleaseDefaults Latest = (ReleaseDefaults)LogFormat.Known;

    private readonly List<EventNode> _nodes = [];
    private readonly List<IHost> _hosts = [];

    [Topic("tickets")]
    private interface ITicketEvent;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _hosts.ForEach(host => host.Dispose());
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync()));
    }

    /// <summary>Extend the program when a change touches what a program of the previous release does.</summary>
    [Theory]
    [InlineData(Previous)]
    [InlineData(null)]
    public async Task A_program_of_the_previous_release_leaves_the_way_back_open(ReleaseDefaults? defaults)
    {
        var node = await StartNodeAsync("snapshot.entries = 20");
        await node.Client.Spaces.CreateAsync("tenant");

        await Task.WhenAll(RunProgramAsync(node, defaults, "default"), RunProgramAsync(node, defaults, "tenant"));
        await node.Client.Spaces.RestoreAsync("copy", await BackUpAsync(node), new() { FromSpace = "tenant" });

        var status = await StatusOfAsync(node);
        Assert.Equal("The data has log format 10, and can return to release 0.10.", status.Describe());
        Assert.True(node.Node.Replica.Formats.HasAgreedOn(LogFormat.Minimum));
        Assert.DoesNotContain(await node.Node.Replica.AuditAsync(), record => record.Change.Action == "cluster.format");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_start_of_a_service_with_the_latest_defaults_ends_it_on_record(bool hasWorker)
    {
        var node = await StartNodeAsync();

        await Build(node, Latest, hasWorker).StartAsync();

        Assert.Equal("The data has log format 11, and cannot return to a release before 0.11.", (await StatusOfAsync(node)).Describe());
        var record = Assert.Single(await node.Node.Replica.StoredAuditAsync(), each => each.Change.Action == "cluster.format");
        Assert.Equal(("service desk", "format=11", "127.0.0.1"), (record.Change.Target, record.Change.Details, record.Caller.Address));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_held_format_refuses_such_a_service_with_the_cause(bool hasWorker)
    {
        var node = await StartNodeAsync("hold-log-format = on");

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => Build(node, Latest, hasWorker).StartAsync());

        Assert.Equal($"the defaults of 0.11 need log format 11, but {Held}", refusal.Message);
        Assert.Empty(node.Node.Replica.WorkflowService.Sessions);
        Assert.EndsWith("can return to release 0.10. It is held there by n1.", (await StatusOfAsync(node)).Describe());
    }

    [Fact]
    public async Task A_start_that_is_refused_a_name_leaves_the_way_back_open()
    {
        var node = await StartNodeAsync();
        await Build(node, Previous, hasWorker: true).StartAsync();
        var second = Build(node, Latest, hasWorker: true, name: "second");

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => second.StartAsync());

        Assert.Contains("belongs to service 'desk'", refusal.Message);
        var overview = await node.CallAsync(200, "GET /ui/api/overview");
        Assert.Equal("The data has log format 10, and can return to release 0.10.", overview.GetProperty("rollback").GetString());
    }

    [Fact]
    public async Task A_user_of_one_space_can_end_it_and_is_named()
    {
        var node = await StartNodeAsync();
        using var own = node.Node.CreateClient();
        await own.Spaces.CreateAsync("acme");
        await own.Auth.AddUserAsync("root", "secret");
        await own.Auth.AddUserAsync("shop", "secret");
        await own.Auth.AddRoleAsync("shop");
        await own.Auth.GrantRoleAsync("shop", "shop");
        await own.Auth.GrantPermissionAsync("shop", RolePermission.ForPrefix(PermittedAccess.ReadWrite, "+spaces/acme/"));
        await own.Auth.EnableAsync();

        await Build($"{node.Node.Settings.Self.Client};Space=acme;User=shop;Password=secret", Latest, hasWorker: false).StartAsync();

        var record = await Eventually.GetAsync("the members have agreed", async () =>
            (await node.Node.Replica.StoredAuditAsync()).SingleOrDefault(each => each.Change.Action == "cluster.format"));
        Assert.Equal("shop", record.Caller.User);
    }

    [Fact]
    public async Task A_service_names_a_member_that_has_never_answered_and_gets_its_format_once_that_is_back()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        await cluster.KillAsync(cluster.Nodes[2]);
        await cluster.KillAsync(cluster.Nodes[0]);
        await cluster.StartNodesAsync([new("n1")]);
        var node = cluster.Nodes[0];
        var listener = await ClientListener.StartAsync(node);
        try
        {
            using var host = Build($"{node.Settings.Self.Client}", Latest, hasWorker: false);
            var health = host.Services.GetRequiredService<HealthCheckService>();

            await host.StartAsync();

            await Eventually.HoldsAsync("the instance names the member", WaitsForMemberAsync);
            Assert.False(node.Replica.Formats.HasAgreedOn(LogFormat.Known));
            await cluster.StartNodesAsync([new("n3")]);
            await Eventually.HoldsAsync("the instance waits no longer", async () => !await WaitsForMemberAsync());
            await Eventually.HoldsAsync("the members have agreed", () => node.Replica.Formats.HasAgreedOn(LogFormat.Known));

            async Task<bool> WaitsForMemberAsync() =>
                (await health.CheckHealthAsync()).Entries[ActorClusterServiceDeclaration.HealthCheck] is
                { Status: HealthStatus.Degraded, Description: { } problem } && problem.Contains("upgrade or start n3");
        }
        finally
        {
            await listener.StopAsync();
        }
    }

    [Fact]
    public async Task A_space_takes_the_format_from_its_worker_and_passes_it_to_the_cluster_that_restores_it()
    {
        var (source, open, held) = (await StartNodeAsync(), await StartNodeAsync(), await StartNodeAsync("hold-log-format = on"));
        await source.Client.Spaces.CreateAsync("used");
        await Build(source, Latest, hasWorker: true, "used").StartAsync();
        await source.Client.Spaces.CreateAsync("idle");
        var backup = (await BackUpAsync(source)).ToArray();

        await RestoreAsync(held, "idle");
        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => RestoreAsync(held, "used"));
        await RestoreAsync(open, "used");

        Assert.EndsWith($"space 'used' is not restored: this needs log format 11, but {Held}", refusal.Message);
        Assert.Equal((10, 11), ((await StatusOfAsync(held)).Format, (await StatusOfAsync(open)).Format));
        var trail = await open.Node.Replica.StoredAuditAsync();
        Assert.Contains(trail, each => each.Change.Text() == "cluster.format the restore of space used");

        Task RestoreAsync(EventNode node, string space) =>
            node.Client.Spaces.RestoreAsync(space, new MemoryStream(backup), new SpaceRestoreOptions { FromSpace = space });
    }

    [Theory]
    [InlineData("", 0, "note    this build moves the data to log format 11 at its start: no node can return to 0.10")]
    [InlineData("hold-log-format = on", 1, $"break   the service would not start: the defaults of 0.11 need log format 11, but {Held}")]
    public async Task A_check_says_so_beforehand_and_changes_nothing(string settings, int exitCode, string line)
    {
        var node = await StartNodeAsync(settings);

        var (code, output) = await CheckAsync(Build(node, Latest, hasWorker: true));

        Assert.Contains(line, output);
        Assert.Equal((exitCode, 10), (code, (await StatusOfAsync(node)).Format));
        Assert.DoesNotContain("log format", (await CheckAsync(Build(node, Previous, hasWorker: true))).Output);
    }

    [Fact]
    public async Task A_check_has_no_note_once_the_step_is_taken()
    {
        var node = await StartNodeAsync();
        await Build(node, Latest, hasWorker: false).StartAsync();

        Assert.DoesNotContain("log format", (await CheckAsync(Build(node, Latest, hasWorker: true))).Output);
    }

    private static async Task<(int Code, string Output)> CheckAsync(IHost host)
    {
        using var output = new StringWriter();
        var code = await new CheckCommand(host.Services, output, TextWriter.Null).RunAsync([], default);
        return (code, $"{output}");
    }

    private static async Task<FormatStatus> StatusOfAsync(EventNode node) =>
        (await node.Client.Calls.GetAsync(FormatStatus.Path, default)).Read<FormatStatus>();

    private static async Task<MemoryStream> BackUpAsync(EventNode node)
    {
        var backup = new MemoryStream();
        await node.Client.Backups.SaveAsync(backup);
        backup.Position = 0;
        return backup;
    }

    /// <summary>Its child fails unread, and it ends as its signal says. A cancel runs the compensation.</summary>
    private static Task<string> HandleAsync(TaskOrchestrationContext context, string id) => context.WithCompensationAsync(async undo =>
    {
        undo.Add("close", () => context.UpdateAsync<Ticket>(id, _ => [new Closed()]));
        _ = context.CallSubOrchestratorAsync("failing");
        await context.CallActivityAsync("notify");
        context.SetCustomStatus("waits");
        var outcome = await context.WaitForExternalEvent<string>("outcome");
        await context.UpdateAsync<Ticket>(id, _ => outcome == "refuse" ? throw new InvalidOperationException("refused") : [new Closed()]);
        return outcome;
    });

    private async Task RunProgramAsync(EventNode node, ReleaseDefaults? defaults, string space)
    {
        var host = Build(node, defaults, hasWorker: true, space);
        await host.StartAsync();
        var cluster = host.Services.GetRequiredService<IActorCluster>();
        var workflows = host.Services.GetRequiredService<DurableTaskClient>();
        await Task.WhenAll(new[] { "solve", "refuse", "cancel" }.Select(async id =>
        {
            await cluster.CommitAsync(commit => commit.UpdateAsync<Ticket>(id, _ => [new Opened()]));
            await Eventually.HoldsAsync("the workflow waits", async () =>
                (await workflows.GetInstanceAsync(id, getInputsAndOutputs: true))?.SerializedCustomStatus is not null);
            if (id == "cancel")
            {
                await cluster.CommitAsync(new AtomicCommit().CancelWorkflow(id, "why"));
            }
            else
            {
                await workflows.RaiseEventAsync(id, "outcome", id);
            }

            await workflows.WaitForInstanceCompletionAsync(id);
        }));
        await workflows.PurgeInstanceAsync("solve");
        await cluster.Streams.EraseAsync("tickets", "solve");
        await cluster.Keys.PutAsync("key", "value");
        await host.StopAsync();
    }

    private async Task<EventNode> StartNodeAsync(string settings = "")
    {
        var node = new EventNode { MoreSettings = settings };
        await node.InitializeAsync();
        _nodes.Add(node);
        return node;
    }

    private IHost Build(EventNode node, ReleaseDefaults? defaults, bool hasWorker, string space = "default", string name = "desk") =>
        Build($"{node.Node.Settings.Self.Client};Space={space}", defaults, hasWorker, name);

    private IHost Build(string connection, ReleaseDefaults? defaults, bool hasWorker, string name = "desk")
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient($"Endpoints={connection}");
        if (defaults is { } release)
        {
            builder.Services.AddActorClusterService(name, release, service => service.KeepCompletedWorkflows = TimeSpan.FromDays(1));
        }

        builder.Services.AddAggregate<Ticket>().AddConsumer<StartHandling>("handling");
        if (hasWorker)
        {
            builder.Services.AddWorkflows(tasks => tasks
                    .AddOrchestratorFunc<string, string>("handle", HandleAsync)
                    .AddOrchestratorFunc("failing", _ => Task.FromException(new TimeoutException()))
                    .AddActivityFunc("notify", _ => Task.CompletedTask))
                .GuardActivity("notify", new() { Timeout = TimeSpan.FromMinutes(1) });
        }

        var host = builder.Build();
        _hosts.Add(host);
        return host;
    }

    private sealed record Opened : ITicketEvent;

    private sealed record Closed : ITicketEvent;

    private sealed record Ticket(bool IsOpen)
    {
        public static Ticket Create(Opened opened) => new(IsOpen: true);

        public Ticket Apply(Closed closed) => this with { IsOpen = false };
    }

    private sealed class StartHandling : ITopicHandler<Opened>
    {
        public Task HandleAsync(TopicEvent<Opened> opened, CancellationToken cancellationToken)
        {
            opened.Commit.StartWorkflow("handle", opened.Key, id: opened.Key);
            return Task.CompletedTask;
        }
    }
}
