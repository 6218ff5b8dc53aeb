using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Core;
using ActorCluster.Core.Formats;
using ActorCluster.Hosting;
using ActorCluster.Tests.Client;
using ActorCluster.Tests.Events;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;
using WireJson = ActorCluster.Client.Values.Json;

namespace ActorCluster.Tests.Services;

/// <summary>The previous release can open the data until a service of this release runs, unless the cluster is new.</summary>
public sealed class RollbackTests : IAsyncLifetime
{
    private const string Held = "the setting hold-log-format of n1 holds the data at format 12";
    private const string Open = "The data has log format 12, and can return to release 0.12.";
    private const string Refusal = "this service needs nodes of release 0.13 or later: update the nodes first";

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

    [Fact]
    public async Task A_new_cluster_has_the_latest_format_before_any_command_and_no_record_of_it()
    {
        var node = new EventNode();
        await node.InitializeAsync();
        _nodes.Add(node);

        await Eventually.HoldsAsync("the members have agreed", () => node.Node.Replica.Formats.HasAgreedOn(LogFormat.Known));

        Assert.DoesNotContain(await node.Node.Replica.AuditAsync(), record => record.Change.Action == "cluster.format");
    }

    [Fact]
    public async Task A_new_cluster_has_the_latest_format_although_a_founder_fails_at_once()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        await cluster.KillAsync(cluster.Nodes[2]);

        await Eventually.HoldsAsync("the members have agreed", () => cluster.Nodes[0].Replica.Formats.HasAgreedOn(LogFormat.Known));
    }

    /// <summary>The previous release's log can be empty although its cluster has registers or shared data.</summary>
    [Fact]
    public async Task A_cluster_is_new_only_to_the_node_that_has_just_founded_it()
    {
        NodeId[] members = [new("n1")];
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, members, "");
        var first = cluster.Nodes[0];
        await Eventually.HoldsAsync("the members have agreed", () => first.Replica.Formats.HasAgreement);
        await cluster.KillAsync(first);
        await cluster.StartNodesAsync(members);

        Assert.True(first.Replica.Formats.IsNewCluster());
        Assert.False(cluster.Nodes[0].Replica.Formats.IsNewCluster());
    }

    /// <summary>Extend the program when a change touches what a program of the previous release does.</summary>
    [Fact]
    public async Task Under_a_hold_a_service_is_healthy_and_does_all_that_the_previous_release_could()
    {
        var node = await StartNodeAsync("snapshot.entries = 20, hold-log-format = on");
        await node.Client.Spaces.CreateAsync("tenant");

        await Task.WhenAll(RunProgramAsync(node, "default"), RunProgramAsync(node, "tenant"));
        await node.Client.Spaces.RestoreAsync("copy", await BackUpAsync(node), new() { FromSpace = "tenant" });

        Assert.Equal($"{Open} It is held there by n1.", (await StatusOfAsync(node)).Describe());
        Assert.True(node.Node.Replica.Formats.HasAgreedOn(LogFormat.Minimum));
        Assert.DoesNotContain(await node.Node.Replica.AuditAsync(), record => record.Change.Action == "cluster.format");
    }

    [Fact]
    public async Task Under_a_hold_a_step_can_start_a_workflow()
    {
        var node = await StartNodeAsync("hold-log-format = on");
        var host = Build(node, hasWorker: true);
        await host.StartAsync();
        var workflows = host.Services.GetRequiredService<DurableTaskClient>();

        await workflows.ScheduleNewOrchestrationInstanceAsync("starting");

        await Eventually.HoldsAsync("the step is committed", async () => await node.Client.Keys.GetAsync("started") is not null);
        Assert.False(node.Node.Replica.Formats.HasAgreedOn(LogFormat.Known));
    }

    [Fact]
    public async Task A_service_of_the_previous_release_gets_its_format_and_leaves_the_way_back_open()
    {
        var node = await StartNodeAsync();

        await PutAsync(node, FormatStatus.Path, new FormatRequest("desk", LogFormat.Minimum));

        Assert.True(node.Node.Replica.Formats.HasAgreedOn(LogFormat.Minimum));
        Assert.Equal(Open, (await StatusOfAsync(node)).Describe());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_start_of_a_service_ends_it_on_record(bool hasWorker)
    {
        var node = await StartNodeAsync();

        await Build(node, hasWorker).StartAsync();

        Assert.Equal("The data has log format 13, and cannot return to a release before 0.13.", (await StatusOfAsync(node)).Describe());
        var record = Assert.Single(await node.Node.Replica.StoredAuditAsync(), each => each.Change.Action == "cluster.format");
        Assert.Equal(("service desk", "format=13", "127.0.0.1"), (record.Change.Target, record.Change.Details, record.Caller.Address));
    }

    [Theory]
    [InlineData(200, """{"format": 12, "latest": 12, "heldBy": [], "waitsFor": []}""")]
    [InlineData(404, """{"error": "there is no route", "code": "not_found"}""")]
    public async Task A_service_refuses_a_node_of_an_earlier_release_before_it_writes(int status, string response)
    {
        await using var earlier = await ScriptedNode.StartAsync(ScriptedNode.Json(status, response));
        var host = Build($"{earlier.Address};FollowLeader=false", hasWorker: false);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Equal(Refusal, refusal.Message);
        Assert.All(earlier.Calls, call => Assert.StartsWith("GET ", call));
        Assert.Contains($"break   {Refusal}", (await CheckAsync(Build(earlier.Address, hasWorker: false))).Output);
    }

    [Fact]
    public async Task A_start_that_is_refused_a_name_leaves_the_way_back_open()
    {
        var node = await StartNodeAsync();
        await PutAsync(node, "/v1/topics/tickets/groups/handling/owner", new OwnerClaim("desk", []));
        var second = Build(node, hasWorker: true, name: "second");

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => second.StartAsync());

        Assert.Contains("belongs to service 'desk'", refusal.Message);
        var overview = await node.CallAsync(200, "GET /ui/api/overview");
        Assert.Equal(Open, overview.GetProperty("rollback").GetString());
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

        await Build($"{node.Node.Settings.Self.Client};Space=acme;User=shop;Password=secret", hasWorker: false).StartAsync();

        var record = await Eventually.GetAsync("the members have agreed", async () =>
            (await node.Node.Replica.StoredAuditAsync()).SingleOrDefault(each => each.Change.Action == "cluster.format"));
        Assert.Equal("shop", record.Caller.User);
    }

    [Fact]
    public async Task A_service_is_healthy_without_a_member_that_has_never_answered_and_gets_its_format_once_that_is_back()
    {
        NodeId[] members = [new("n1"), new("n2"), new("n3")];
        await using var cluster = await LocalCluster.OpenAsync(await CreateInPreviousFormatAsync(members), members, "");
        await cluster.KillAsync(cluster.Nodes[2]);
        await cluster.KillAsync(cluster.Nodes[0]);
        await cluster.StartNodesAsync([new("n1")]);
        var node = cluster.Nodes[0];
        var listener = await ClientListener.StartAsync(node);
        try
        {
            using var host = Build($"{node.Settings.Self.Client}", hasWorker: false);

            await host.StartAsync();

            await WhenHealthyAsync(host);
            Assert.Equal(["n3"], node.Replica.Formats.Status.WaitsFor);
            Assert.False(node.Replica.Formats.HasAgreedOn(LogFormat.Known));
            await cluster.StartNodesAsync([new("n3")]);
            await Eventually.HoldsAsync("the members have agreed", () => node.Replica.Formats.HasAgreedOn(LogFormat.Known));
        }
        finally
        {
            await listener.StopAsync();
        }
    }

    [Fact]
    public async Task A_space_passes_its_format_to_the_cluster_that_restores_it()
    {
        var (source, open, held) = (await StartNodeAsync(), await StartNodeAsync(), await StartNodeAsync("hold-log-format = on"));
        await source.Client.Spaces.CreateAsync("idle");
        await Build(source, hasWorker: true).StartAsync();
        var backup = (await BackUpAsync(source)).ToArray();

        await RestoreAsync(held, "idle", from: "idle");
        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => RestoreAsync(held, "used", from: "default"));
        await RestoreAsync(open, "used", from: "default");

        Assert.EndsWith($"space 'used' is not restored: this needs log format 13, but {Held}", refusal.Message);
        Assert.Equal((12, 13), ((await StatusOfAsync(held)).Format, (await StatusOfAsync(open)).Format));
        var trail = await open.Node.Replica.StoredAuditAsync();
        Assert.Contains(trail, each => each.Change.Text() == "cluster.format the restore of space used");

        Task RestoreAsync(EventNode node, string space, string from) =>
            node.Client.Spaces.RestoreAsync(space, new MemoryStream(backup), new SpaceRestoreOptions { FromSpace = from });
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("hold-log-format = on", false)]
    public async Task A_check_says_so_beforehand_and_changes_nothing(string settings, bool hasNote)
    {
        const string Note = "note    this build moves the data to log format 13 at its start: no node can return to 0.12";
        var node = await StartNodeAsync(settings);

        var (code, output) = await CheckAsync(Build(node, hasWorker: true));

        Assert.Equal((0, hasNote, 12), (code, output.Contains(Note), (await StatusOfAsync(node)).Format));
    }

    [Fact]
    public async Task A_check_has_no_note_once_the_step_is_taken()
    {
        var node = await StartNodeAsync();
        await Build(node, hasWorker: false).StartAsync();

        Assert.DoesNotContain("log format", (await CheckAsync(Build(node, hasWorker: true))).Output);
    }

    /// <returns>The folder of the stopped nodes.</returns>
    private static async Task<string> CreateInPreviousFormatAsync(NodeId[] members)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        var held = await LocalCluster.OpenAsync(folder, members, "hold-log-format = on");
        await Eventually.HoldsAsync("the members have agreed", () => held.Nodes.All(node => node.Replica.Formats.HasAgreement));
        foreach (var node in held.Nodes)
        {
            await held.KillAsync(node);
        }

        return folder;
    }

    private static async Task<(int Code, string Output)> CheckAsync(IHost host)
    {
        using var output = new StringWriter();
        var code = await new CheckCommand(host.Services, output, TextWriter.Null).RunAsync([], default);
        return (code, $"{output}");
    }

    private static Task WhenHealthyAsync(IHost host) => Eventually.HoldsAsync("the instance is healthy", async () =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status == HealthStatus.Healthy);

    private static Task PutAsync(EventNode node, string path, object body) =>
        node.Client.Calls.SendAsync(new(HttpMethod.Put, path, WireJson.Lenient(body)), Repetition.Read, default);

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
        await context.WaitUntilAsync<Ticket>(id, ticket => ticket is { IsOpen: true });
        context.SetCustomStatus("waits");
        var outcome = await context.WaitForExternalEvent<string>("outcome");
        await context.UpdateAsync<Ticket>(id, _ => outcome == "refuse" ? throw new TicketRefusedException() : [new Closed()]);
        return outcome;
    });

    private static Task StartFailingAsync(TaskOrchestrationContext context) =>
        context.CommitAsync(new AtomicCommit().Put("started", "1").StartWorkflow("failing"));

    private async Task RunProgramAsync(EventNode node, string space)
    {
        var host = Build(node, hasWorker: true, space);
        await host.StartAsync();
        await WhenHealthyAsync(host);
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
        await workflows.PurgeInstanceAsync("solve", new PurgeInstanceOptions(Recursive: true));
        await cluster.Streams.EraseAsync("tickets", "solve");
        await cluster.Keys.PutAsync("key", "value");
        await host.StopAsync();
    }

    /// <summary>Starts a node whose data has the format of the previous release.</summary>
    private async Task<EventNode> StartNodeAsync(string settings = "")
    {
        var node = new EventNode { MoreSettings = settings, Folder = await CreateInPreviousFormatAsync([new("n1")]) };
        await node.InitializeAsync();
        _nodes.Add(node);
        return node;
    }

    private IHost Build(EventNode node, bool hasWorker, string space = "default", string name = "desk") =>
        Build($"{node.Node.Settings.Self.Client};Space={space}", hasWorker, name);

    private IHost Build(string connection, bool hasWorker, string name = "desk")
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient($"Endpoints={connection}");
        builder.Services.AddActorClusterService(name, service => service.KeepCompletedWorkflows = TimeSpan.FromDays(1));
        builder.Services.AddAggregate<Ticket>().AddRefusal<TicketRefusedException>(status: 409).AddConsumer<StartHandling>("handling");
        if (hasWorker)
        {
            builder.Services.AddWorkflows(tasks => tasks
                    .AddOrchestratorFunc<string, string>("handle", HandleAsync)
                    .AddOrchestratorFunc("starting", StartFailingAsync)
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

    private sealed class TicketRefusedException : Exception;

    private sealed class StartHandling : ITopicHandler<Opened>
    {
        public Task HandleAsync(TopicEvent<Opened> opened, CancellationToken cancellationToken)
        {
            opened.Commit.StartWorkflow("handle", opened.Key, id: opened.Key);
            return Task.CompletedTask;
        }
    }
}
