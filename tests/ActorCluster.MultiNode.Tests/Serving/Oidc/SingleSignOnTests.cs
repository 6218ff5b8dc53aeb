using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Net;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.MultiNode.Tests.Kafka;
using ActorCluster.MultiNode.Tests.Page;
using ActorCluster.MultiNode.Tests.Spaces;
using ActorCluster.Workflows;
using Confluent.Kafka;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.Playwright;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Oidc;

/// <summary>Four nodes and a real provider. The nodes start while the provider is down.</summary>
[Long]
public sealed class SingleSignOnTests(Chromium browser) : IClassFixture<Chromium>, IAsyncLifetime
{
    private const string Provider = "oidc-provider";

    private readonly IdentityProvider _provider = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private SpaceCluster _cluster = null!;
    private ActorClusterClient _own = null!;

    private ServedNode First => _cluster.Nodes[0];

    public async Task InitializeAsync()
    {
        _cluster = new() { Settings = _provider.NodeSettings };
        await _cluster.InitializeAsync();
        await _cluster.ServeKafkaAsync();
        _own = First.Node.CreateClient();
        await First.Node.AddUserAsync("shop", TestUsers.Permission("readwrite shop/*"), TestUsers.Permission("readwrite +*"));
        await First.Node.EnableAuthAsync();
        await _own.Topics.PublishAsync("news", new NewEvent("", "", "1"));
        await Eventually.HoldsAsync("all nodes check", () => _cluster.Nodes.All(node => node.Node.Replica.Users.Current.State.IsEnabled));
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _own.DisposeAsync();
        await _cluster.DisposeAsync();
        await _provider.DisposeAsync();
        await browser.ClosePagesAsync();
    }

    [FactNeeding(Provider)]
    public async Task Expired_unsigned_and_foreign_tokens_are_refused_on_every_protocol()
    {
        await using var foreign = new IdentityProvider();
        await Task.WhenAll(_provider.StartAsync(), foreign.StartAsync());
        var expired = await _provider.TokenAsync("shop", seconds: 1);
        var valid = (await _provider.TokenAsync("shop")).Split('.');
        var ofOtherIssuer = await foreign.TokenAsync("shop");
        await Eventually.HoldsAsync("the token expires", () => ExpiryOf(expired) < DateTimeOffset.UtcNow);

        Assert.All(await RefusalsOfAsync(string.Join('.', valid)), Assert.Null);
        await AssertRefusedAsync(expired, "has expired");
        await AssertRefusedAsync($"{Base64Url.EncodeToString("""{"alg":"none"}"""u8)}.{valid[1]}.", "is not signed");
        await AssertRefusedAsync($"{valid[0]}.{valid[1]}.{ofOtherIssuer.Split('.')[2]}", "is not signed by a key");
        await AssertRefusedAsync(ofOtherIssuer, "another issuer");
        await AssertRefusedAsync(await _provider.TokenAsync("shop", audience: "mail"), "another audience");
        await AssertRefusedAsync(await _provider.TokenAsync("nobody"), "no role");
    }

    [FactNeeding(Provider)]
    public async Task The_subject_root_has_only_its_mapped_roles_and_so_has_its_schedule()
    {
        await _provider.StartAsync();
        var file = Path.Combine(First.Folder, "token");
        await File.WriteAllLinesAsync(file, [await _provider.TokenAsync("root")]);
        string[] login = ["-e", First.Client, "--token-file", file];

        Assert.Equal(0, (await CommandLine.RunAsync(["kv", "put", "shop/a", "1", .. login])).ExitCode);
        Assert.Contains("oidc:root needs write permission", (await CommandLine.RunAsync(["kv", "put", "a", "1", .. login])).Error);
        Assert.Contains("oidc:root needs the role root", (await CommandLine.RunAsync(["user", "list", .. login])).Error);

        await using var client = new ActorClusterClient(new ActorClusterClientOptions { Endpoints = First.Client, TokenFile = file });
        await client.Schedules.PutAsync("ticks", new(ScheduleTarget.Event("ticks")) { Every = TimeSpan.FromSeconds(1) });
        await Eventually.HoldsAsync("the schedule fires", async () => (await _own.Schedules.GetAsync("ticks"))!.Runs > 0);
        Assert.Equal("oidc:root with roles shop", (await _own.Schedules.GetAsync("ticks"))!.Owner);
        await _own.Auth.DeleteRoleAsync("shop");
        await Eventually.HoldsAsync("the schedule is denied", async () =>
            (await _own.Schedules.GetAsync("ticks"))!.Problem?.Contains("needs write permission") == true);
    }

    [FactNeeding(Provider)]
    public async Task Keys_rotate_without_a_restart_and_logins_outlast_the_providers_outage()
    {
        await using var local = TestUsers.ClientOf(First.Client, "shop");
        await local.Keys.PutAsync("shop/a", "before the provider's first start");
        await Eventually.HoldsAsync("the status warns", () =>
            First.Node.Replica.Background.Warnings(withCauses: true).Any(warning => warning.Contains(_provider.Issuer)));
        await _provider.StartAsync();
        var old = await _provider.TokenAsync("shop");
        await using var client = new ActorClusterClient(OptionsOf(First.Client, () => _provider.TokenAsync("shop")));
        await client.Keys.PutAsync("shop/a", "with the old key");

        await _provider.StopAsync();
        await local.Keys.PutAsync("shop/a", "during the outage");
        Assert.All(await RefusalsOfAsync(old), Assert.Null);

        await _provider.StartAsync();
        Assert.All(await RefusalsOfAsync(await _provider.TokenAsync("shop")), Assert.Null);
        await AssertRefusedAsync(old, "is not signed by a key");
        await client.Keys.PutAsync("shop/a", "the client replaces its cached token");
    }

    [FactNeeding(Provider)]
    public async Task A_worker_a_watch_and_Kafka_clients_outlast_three_tokens()
    {
        await _provider.StartAsync();
        var runs = 0;
        var finish = new TaskCompletionSource();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("shop");
        builder.Services.AddActorClusterClient(OptionsOf(_cluster.Endpoints, ShortTokenAsync)).AddWorkflows(tasks => tasks
            .AddOrchestratorFunc("quick", _ => Task.FromResult(1))
            .AddOrchestratorFunc("slow", context => context.CallActivityAsync<int>("work"))
            .AddActivityFunc("work", async _ =>
            {
                Interlocked.Increment(ref runs);
                await finish.Task;
                return 1;
            }));
        using var host = builder.Build();
        await host.StartAsync();
        var workflows = host.Services.GetRequiredService<DurableTaskClient>();
        var keys = host.Services.GetRequiredService<IKeysClient>();
        var slow = RunAsync("slow");
        await using var watch = keys.WatchAsync("shop/n", new() { From = 1 }).GetAsyncEnumerator();
        using var producer = ProducerOf(First, ShortTokenAsync).Build();
        var group = new ConsumerConfig(ConfigOf(First)) { GroupId = "g", AutoOffsetReset = AutoOffsetReset.Earliest };
        using var consumer = new ConsumerBuilder<Null, int>(group)
            .SetOAuthBearerTokenRefreshHandler((client, _) => SetToken(client, ShortTokenAsync)).Build();
        await producer.ProduceAsync("numbers", new() { Value = 0 });
        consumer.Subscribe("numbers");
        await consumer.TakeAsync(1);

        var number = 0;
        var end = DateTimeOffset.UtcNow.AddSeconds(3 * IdentityProvider.ShortSeconds);
        await Eventually.HoldsAsync("all work after three lifetimes", async () =>
        {
            var isLast = DateTimeOffset.UtcNow > end;
            await producer.ProduceAsync("numbers", new() { Value = ++number });
            Assert.Equal(number, (await consumer.TakeAsync(1))[0].Message.Value);
            var revision = await keys.PutAsync("shop/n", $"{number}");
            Assert.True(await watch.MoveNextAsync());
            Assert.Equal(revision, watch.Current.Revision);
            await RunAsync("quick");
            return isLast;
        });

        finish.SetResult();
        await slow;
        Assert.Equal(1, runs);
        await host.StopAsync();

        async Task RunAsync(string name)
        {
            var ended = await workflows.WaitForInstanceCompletionAsync(await workflows.ScheduleNewOrchestrationInstanceAsync(name));
            Assert.Equal(OrchestrationRuntimeStatus.Completed, ended.RuntimeStatus);
        }
    }

    [FactNeeding(Provider)]
    public async Task Streams_end_when_their_token_does()
    {
        await _provider.StartAsync();
        await _own.Keys.PutAsync("shop/n", "1");
        var token = await _provider.TokenAsync("shop", seconds: 10);
        using var events = await GetAsync("/v1/topics/news/events?from=1", token);
        await using var client = new ActorClusterClient(OptionsOf(First.Client, () => Task.FromResult(token)));
        await using var watch = client.Keys.WatchAsync("shop/n", new() { From = 1 }).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());

        // Kafka's clients give up an expired token by themselves, so this session has no real client.
        using var session = ActorCluster.Kafka.KafkaDeclaration.BrokerOf(First.Node.Replica).NewSession(new("", () => { }, default));
        session.Credentials = new(user: null, token);
        await session.AdmitAsync();

        Assert.EndsWith(": the access token has expired\n\n", await events.Content.ReadAsStringAsync());
        Assert.Equal(ErrorCodes.Unauthenticated, (await Assert.ThrowsAsync<ActorClusterException>(watch.MoveNextAsync().AsTask)).Code);
        Assert.Contains("has expired", (await Record.ExceptionAsync(() => session.AdmitAsync()))?.Message);
    }

    [FactNeeding(Provider)]
    public async Task A_large_token_reaches_its_tenants_space_from_each_node_and_no_other_space()
    {
        await _provider.StartAsync();
        await _own.Spaces.CreateAsync("acme");
        var token = await _provider.TokenAsync("tenant");
        Assert.True(token.Length > 40_000);

        foreach (var node in _cluster.Nodes)
        {
            await using var client = new ActorClusterClient(OptionsOf(node.Client, () => Task.FromResult(token)));
            await client.Keys.PutAsync($"at/{node.Client}", "1");
            using var producer = ProducerOf(node, () => Task.FromResult(token)).Build();
            await producer.ProduceAsync("numbers", new());
            var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => client.InSpace("default").Keys.GetAsync("a"));
            Assert.Equal(ErrorCodes.PermissionDenied, refusal.Code);
        }

        Assert.Equal(4, await _own.InSpace("acme").Keys.CountAsync("at/"));
        Assert.Equal(4, (await _own.InSpace("acme").Topics.GetAsync("numbers"))?.Events);
    }

    [FactNeeding(Provider, "chromium")]
    public async Task A_person_logs_in_to_the_dashboard_and_stays_for_three_tokens()
    {
        var dashboard = $"http://{First.Http}/ui";
        var page = await browser.OpenAsync($"{dashboard}?code=stray&state=stray");
        await page.ShowsAsync("did not begin in this tab");
        await page.PushAsync("Use single sign-on");
        await page.ShowsAsync("identity provider is unavailable");

        await _provider.StartAsync(dashboard);
        await SignInAsync(page, "stranger");
        await page.ShowsAsync("gives oidc:stranger no role");

        page = await browser.OpenAsync($"{dashboard}#/keys?prefix=shop/");
        await SignInAsync(page, "ann");
        await page.ShowsAsync("oidc:ann", within: "#session");
        var end = DateTimeOffset.UtcNow.AddSeconds(3 * IdentityProvider.ShortSeconds);
        await page.WaitForResponseAsync(response => response.Ok && DateTimeOffset.UtcNow > end);
        await _own.Keys.PutAsync("shop/latecomer", "1");
        await page.ShowsAsync("latecomer");

        await page.PushAsync("Log out");
        await _provider.StopAsync();
        await page.LogInAsync("root", TestUsers.Password);
        await page.ShowsAsync("root at n1", within: "#session");
    }

    [FactNeeding(Provider, "chromium")]
    public async Task After_init_a_person_logs_in_to_the_dashboard_over_tls_and_a_logout_revokes_the_token_of_root()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-test-");
        try
        {
            var tls = $"actorcluster.tls.folder = {Hocon.HoconWriter.Quote(folder.FullName)}";
            await using var node = new ServedNode("n1", $"{ServedNode.Member("n1")}\n{_provider.NodeSettings}\n{tls}");
            await File.WriteAllTextAsync($"{folder}/cluster.conf", node.Settings);
            var init = await CommandLine.RunAsync("init", "--config", $"{folder}/cluster.conf", "--data", node.Folder);
            var password = init.Output.Split('\n').Single(line => line.Contains("shown only now")).Trim().Split(' ')[^1];
            await node.StartAsync();
            await Eventually.HoldsAsync("root exists", () => node.Node.Replica.View.Auth.Stored.IsEnabled);
            await node.Node.AddUserAsync("shop", TestUsers.Permission("readwrite shop/*"));
            var dashboard = $"https://{node.Http}/ui";
            await _provider.StartAsync(dashboard);

            var page = await browser.OpenAsync(dashboard);
            await SignInAsync(page, "ann");
            await page.ShowsAsync("oidc:ann", within: "#session");
            await page.PushAsync("Log out");
            await page.LogInAsync("root", password);
            await page.ShowsAsync("root at n1", within: "#session");
            await page.PushAsync("Log out");

            await Eventually.HoldsAsync("it is revoked", () => node.Node.Replica.View.Auth.Stored.Users["root"].Revoked.Later.Count == 1);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task SignInAsync(IPage page, string name)
    {
        await page.PushAsync("Use single sign-on");
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync(name);
        await page.PushAsync("Sign in");
    }

    private static DateTimeOffset ExpiryOf(string token) => new JsonWebToken(token).ValidTo;

    private static ActorClusterClientOptions OptionsOf(string endpoints, Func<Task<string>> getToken) =>
        new() { Endpoints = endpoints, GetAccessToken = _ => getToken(), RetryFor = ServedNode.Patience };

    private static Dictionary<string, string> ConfigOf(ServedNode node) => new()
    {
        ["bootstrap.servers"] = $"{node.Node.Settings.Self.Kafka}",
        ["security.protocol"] = "sasl_plaintext",
        ["sasl.mechanism"] = "OAUTHBEARER",
        ["log_level"] = "0",
    };

    private static ProducerBuilder<Null, int> ProducerOf(ServedNode node, Func<Task<string>> getToken) =>
        new ProducerBuilder<Null, int>(new ProducerConfig(ConfigOf(node)) { EnableIdempotence = true })
            .SetOAuthBearerTokenRefreshHandler((client, _) => SetToken(client, getToken));

    /// <summary>librdkafka sends no token that it knows to have expired.</summary>
    private static void SetToken(IClient client, Func<Task<string>> getToken)
    {
        var token = getToken().GetAwaiter().GetResult();
        var expiry = ExpiryOf(token) > DateTimeOffset.UtcNow ? ExpiryOf(token) : DateTimeOffset.UtcNow.AddSeconds(5);
        client.OAuthBearerSetToken(token, expiry.ToUnixTimeMilliseconds(), "root");
    }

    private Task<string> ShortTokenAsync() => _provider.TokenAsync("shop", IdentityProvider.ShortSeconds);

    private Task<HttpResponseMessage> GetAsync(string path, string token) => _http.SendAsync(
        new(HttpMethod.Get, $"http://{First.Http}{path}") { Headers = { Authorization = new("Bearer", token) } },
        HttpCompletionOption.ResponseHeadersRead);

    private async Task AssertRefusedAsync(string token, string reason) =>
        Assert.All(await RefusalsOfAsync(token), refusal => Assert.Contains(reason, refusal));

    /// <summary>For each protocol, why the first node refuses a token; null if it accepts the token.</summary>
    private Task<string?[]> RefusalsOfAsync(string token) =>
        Task.WhenAll(RefusalOverHttpAsync(token), RefusalOverGrpcAsync(token), RefusalOverKafkaAsync(token));

    private async Task<string?> RefusalOverHttpAsync(string token)
    {
        using var response = await GetAsync("/v1/topics/news", token);
        Assert.True(response.StatusCode is HttpStatusCode.OK or HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden);
        return response.IsSuccessStatusCode ? null : await response.Content.ReadAsStringAsync();
    }

    private async Task<string?> RefusalOverGrpcAsync(string token)
    {
        await using var client = new ActorClusterClient(OptionsOf(First.Client, () => Task.FromResult(token)));
        return (await Record.ExceptionAsync(() => client.Keys.GetAsync("shop/a")))?.Message;
    }

    /// <summary>Asks only for metadata, because the other nodes may not have read the provider's keys yet.</summary>
    private async Task<string?> RefusalOverKafkaAsync(string token)
    {
        ConcurrentQueue<Error> errors = [];
        using var producer = ProducerOf(First, () => Task.FromResult(token)).SetErrorHandler((_, error) => errors.Enqueue(error)).Build();
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        await Eventually.HoldsAsync("the node responds", async () =>
            Refusal() is not null || await KafkaReading.BlockAsync(HasMetadata));
        return Refusal();

        string? Refusal() => errors.FirstOrDefault(error => error.Code == ErrorCode.Local_Authentication)?.Reason;

        bool HasMetadata() => Record.Exception(() => admin.GetMetadata("news", TimeSpan.FromMilliseconds(500))) is null;
    }
}
