using System.Net;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Values;
using ActorCluster.Hosting;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;
using Confluent.Kafka;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>One node with authentication on. Each test has a tenant: a space, and a user and a role of that name.</summary>
public sealed class TenantAccessTests(TenantAccessTests.Fixture fixture) : IClassFixture<TenantAccessTests.Fixture>
{
    private ServedNode Node => fixture.Cluster.Nodes[0];

    private string[] AsRoot => ["-e", Node.Client, "--user", "root", "--password-file", Path.Combine(Node.Folder, "password")];

    [Fact]
    public async Task An_administrator_manages_one_space_and_nothing_else()
    {
        using var client = await AddTenantAsync("managed");
        var own = client.InSpace("managed");
        var revision = await own.Keys.PutAsync("k", "v");
        Func<IActorCluster, Task>[] duties =
        [
            space => space.Keys.CompactAsync(revision),
            space => space.Topics.UpdateAsync("t", new() { MaxEvents = 5 }),
            space => space.Topics.ConfigureGroupAsync("t", "g", new()),
            space => space.Topics.DeleteGroupAsync("t", "g"),
            space => space.Topics.DeleteAsync("t"),
            space => space.Backups.SaveAsync(Stream.Null),
        ];
        await Assert.AllAsync(duties, async duty => Assert.Contains("+space-admin/managed", await DeniedAsync(duty(own))));

        await MemberCommands.ToolAsync(0, ["user", "space-admin", "managed", "managed", .. AsRoot]);
        await fixture.Own.Auth.DeleteRoleAsync("managed");

        foreach (var duty in duties)
        {
            await duty(own);
            await DeniedAsync(duty(client));
        }

        await own.Keys.PutAsync("k", "w");
        await DeniedAsync(own.Spaces.SetQuotaAsync("managed", 0));
        await DeniedAsync(own.Spaces.AddForwardAsync(new("default", "secrets", "copy")));
        using var http = HttpOf("managed");
        http.DefaultRequestHeaders.Add("actorcluster-space", "managed");
        var hook = new StringContent($$"""{"webhook": {"url": "http://{{Node.Http}}/livez", "secret": "s"} }""");
        Assert.Equal(HttpStatusCode.Forbidden, (await http.PatchAsync("/v1/topics/t/groups/g", hook)).StatusCode);
    }

    [Fact]
    public async Task Only_its_users_find_a_space_in_the_lists_of_the_node_and_they_get_only_its_metrics()
    {
        using var client = await AddTenantAsync("hidden");
        await fixture.Own.Auth.AddUserAsync("stranger", "pw");
        using var stranger = HttpOf("stranger");
        using var tenant = HttpOf("hidden");

        Assert.Equal(HttpStatusCode.Forbidden, (await tenant.GetAsync("/metrics")).StatusCode);
        using var ofSpace = new HttpRequestMessage(HttpMethod.Get, "/metrics") { Headers = { { "actorcluster-space", "hidden" } } };
        Assert.Equal(HttpStatusCode.OK, (await tenant.SendAsync(ofSpace)).StatusCode);
        Assert.Contains("hidden", await tenant.GetStringAsync("/v1/usable-spaces"));
        foreach (var path in new[] { "/v1/usable-spaces", "/status", "/ui/api/overview" })
        {
            Assert.DoesNotContain("hidden", await stranger.GetStringAsync(path));
        }

        await fixture.Own.Auth.GrantPermissionAsync("hidden", new(PermittedAccess.Read, "motd"));
        await DeniedAsync(client.Keys.PutAsync("+spaces/hidden/junk", ""));
    }

    [Fact]
    public async Task A_new_space_does_not_inherit_the_access_of_a_deleted_one()
    {
        using var client = await AddTenantAsync("reused");
        await MemberCommands.ToolAsync(0, ["user", "space-admin", "reused", "reused", .. AsRoot]);
        await MemberCommands.ToolAsync(0, ["user", "default-space", "reused", "reused", .. AsRoot]);
        await client.Keys.PutAsync("k", "v");
        await client.InSpace("reused").CommitAsync(new AtomicCommit().IfUnchanged((await client.Keys.GetAsync("k"))!).Delete("k"));

        var deleted = await MemberCommands.ToolAsync(0, ["space", "delete", "reused", .. AsRoot]);

        Assert.Equal("space reused deleted", deleted.Output.Trim());
        Assert.Contains("reused, +space-admin/reused", deleted.Error);
        Assert.Contains("no space 'reused': it was deleted", await DeniedAsync(client.Keys.GetAsync("k")));
        await fixture.Own.Spaces.CreateAsync("reused");
        Assert.Contains("no permission in space 'reused'", await DeniedAsync(client.Keys.GetAsync("k")));
    }

    [Fact]
    [Long]
    public async Task A_key_from_a_users_default_space_cannot_be_committed_after_a_restore()
    {
        using var client = await AddTenantAsync("implied");
        await MemberCommands.ToolAsync(0, ["user", "default-space", "implied", "implied", .. AsRoot]);
        await client.Keys.PutAsync("k", "v");
        var commit = new AtomicCommit().IfUnchanged((await client.Keys.GetAsync("k"))!).Delete("k");
        using var backup = new MemoryStream();
        await fixture.Own.InSpace("implied").Backups.SaveAsync(backup);

        await fixture.Own.Spaces.RestoreAsync("implied", new MemoryStream(backup.ToArray()), new() { Replace = true });

        Assert.EndsWith(Incarnation.Replaced, (await Record.ExceptionAsync(() => client.CommitAsync(commit)))?.Message);
        using var http = HttpOf("implied");
        http.DefaultRequestHeaders.Add(Incarnation.Header, "1-2");
        Assert.Contains("from an earlier response", await (await http.GetAsync("/v1/topics")).Content.ReadAsStringAsync());
    }

    [FactNeeding("script")]
    [Long]
    public async Task A_terminal_is_asked_before_a_deletion()
    {
        using var client = await AddTenantAsync("asked");

        Assert.Contains("These roles lose their access to it: asked", await TypeAsync("yes"));
        await client.InSpace("asked").Keys.PutAsync("k", "v");
        Assert.Contains("space asked deleted", await TypeAsync("asked"));

        async Task<string> TypeAsync(string line)
        {
            var program = OwnProcess.Command(["space", "delete", "asked", .. AsRoot]);
            var words = string.Join(' ', program.ArgumentList.Prepend(program.FileName).Select(ShellWord.Of));
            return (await Tool.RunAsync(ForeignProgram.Command("script", "-qc", words, "/dev/null"), input: line + "\n")).Output;
        }
    }

    [Fact]
    [Long]
    public async Task A_Kafka_administrator_creates_a_topic_and_is_told_when_the_space_is_deleted()
    {
        using var client = await AddTenantAsync("kafka");
        await MemberCommands.ToolAsync(0, ["user", "space-admin", "kafka", "kafka", .. AsRoot]);
        await MemberCommands.ToolAsync(0, ["user", "default-space", "kafka", "kafka", .. AsRoot]);
        await fixture.Cluster.ServeKafkaAsync();
        var config = new ClientConfig
        {
            BootstrapServers = $"{Node.Node.Settings.Self.Kafka}",
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            SaslMechanism = SaslMechanism.Plain,
            SaslUsername = "kafka",
            SaslPassword = "pw",
        };
        var errors = new System.Collections.Concurrent.ConcurrentQueue<string>();
        using var producer = new ProducerBuilder<Null, string>(config)
            .SetErrorHandler((_, error) => errors.Enqueue(error.Reason)).SetLogHandler((_, _) => { }).Build();
        using (var admin = new DependentAdminClientBuilder(producer.Handle).Build())
        {
            await admin.CreateTopicsAsync([new() { Name = "t", NumPartitions = 2 }]);
        }

        await fixture.Own.Spaces.DeleteAsync("kafka");
        producer.Produce("t", new() { Value = "late" });

        await Eventually.HoldsAsync("the client is told", () => errors.Any(error => error.Contains("no space 'kafka': it was deleted")));
    }

    private static async Task<string> DeniedAsync(Task call)
    {
        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => call);
        Assert.Equal(ErrorCodes.PermissionDenied, refusal.Code);
        return refusal.Message;
    }

    private HttpClient HttpOf(string user) => new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new($"http://{Node.Http}"),
        DefaultRequestHeaders = { Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:pw"))) },
    };

    private async Task<ActorClusterClient> AddTenantAsync(string name)
    {
        await fixture.Own.Spaces.CreateAsync(name);
        await fixture.Own.Auth.AddUserAsync(name, "pw");
        await fixture.Own.Auth.AddRoleAsync(name);
        await fixture.Own.Auth.GrantPermissionAsync(name, RolePermission.ForPrefix(PermittedAccess.ReadWrite, $"+spaces/{name}/"));
        await fixture.Own.Auth.GrantRoleAsync(name, name);
        return new(new ActorClusterClientOptions { Endpoints = Node.Client, User = name, Password = "pw" });
    }

    public sealed class Fixture : IAsyncLifetime
    {
        public SpaceCluster Cluster { get; } = new() { Count = 1 };

        public ActorClusterClient Own { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            await Cluster.InitializeAsync();
            Own = Cluster.Nodes[0].Node.CreateClient(ServedNode.Patience);
            await Own.Auth.AddUserAsync("root", "pw");
            await Own.Auth.EnableAsync();
            await File.WriteAllTextAsync(Path.Combine(Cluster.Nodes[0].Folder, "password"), "pw");
        }

        public async Task DisposeAsync()
        {
            await Own.DisposeAsync();
            await Cluster.DisposeAsync();
        }
    }
}
