using ActorCluster.AkkaPlugins;
using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Access;
using Akka.Actor;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Persistence;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.AkkaPlugins;

public sealed class PluginSetupTests(PluginNode node) : IClassFixture<PluginNode>
{
    [Fact]
    public void Printed_settings_have_no_password()
    {
        var type = typeof(ActorClusterPlugins).Assembly.GetType("ActorCluster.AkkaPlugins.Connections.ConnectionSettings")!;
        var config = Akka.Configuration.ConfigurationFactory.ParseString("password = sesame");
        Assert.DoesNotContain("sesame", type.GetMethod("Read")!.Invoke(null, [config, config])!.ToString());
    }

    [Theory]
    [InlineData("", "akka.actorcluster.endpoints is not set")]
    [InlineData("endpoint = \"a:1\"", "akka.actorcluster.endpoint = …: the keys are endpoints")]
    [InlineData("store = \"a b\"", "akka.actorcluster.store = a b")]
    [InlineData("endpoints = [a]", "'a' is not an endpoint")]
    public void A_wrong_setting_is_named(string setting, string message)
    {
        using var app = new App($"akka.loglevel = OFF\nakka.actorcluster {{ {setting} }}");
        Assert.Contains(message, Assert.ThrowsAny<Exception>(() => app.Lease("a")).GetBaseException().Message);
    }

    [Theory]
    [InlineData("store = \"a b\"", "akka.actorcluster.store = a b")]
    [InlineData("endpoints = [a]", "'a' is not an endpoint")]
    public async Task A_wrong_setting_fails_each_request_with_its_cause_and_logs_no_password(string setting, string message)
    {
        using var app = new App($"akka.actorcluster.{setting}\n{ActorClusterPlugins.Journal} {{ user = ann, password = sesame }}");
        app.Sys.EventStream.Subscribe(app.TestActor, typeof(Akka.Event.Error));
        var recovery = app.ShowAsync("a");
        Assert.DoesNotContain("sesame", $"{await app.ExpectMsgAsync<Akka.Event.Error>()}");
        Assert.Contains(message, (await Assert.ThrowsAsync<ActorClusterException>(() => recovery)).Message);
        Assert.Contains(message, Assert.IsType<SaveSnapshotFailure>(await app.SaveAsync("a", 1, "x")).Cause.Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_name_with_half_a_surrogate_pair_is_refused(bool hasOwnNode)
    {
        using var app = hasOwnNode ? new App("", node: node.Served.Node) : node.NewApp();
        var half = "a🙂"[..2];
        Exception[] refusals =
        [
            Assert.IsType<WriteMessageFailure>((await app.WriteAsync(App.Atomic(half, 1, "x")))[0]).Cause,
            Assert.IsType<WriteMessageRejected>((await app.WriteAsync(App.Atomic("a", 1, new Words(half))))[0]).Cause,
            Assert.IsType<SaveSnapshotFailure>(await app.SaveAsync(half, 1, "x")).Cause,
            await Assert.ThrowsAsync<ActorClusterException>(() => app.ShowAsync(half)),
            await Assert.ThrowsAnyAsync<Exception>(() => app.AllAsync(app.Queries.CurrentEventsByTag(half))),
            await Assert.ThrowsAsync<LeaseException>(app.Lease(half).Acquire),
            await Assert.ThrowsAsync<LeaseException>(app.Lease("a", half).Acquire),
        ];
        Assert.All(refusals, refusal => Assert.Contains("half a surrogate pair", refusal.Message));
        Assert.Empty(await app.AllAsync(app.Queries.CurrentAllEvents()));
    }

    [Fact]
    public async Task Hocon_alone_is_enough_and_a_plugin_can_have_a_store_of_its_own()
    {
        using var system = ActorSystem.Create("plain", $$"""
            akka.persistence.journal.plugin = mine
            mine {
              class = "ActorCluster.AkkaPlugins.ActorClusterJournal, ActorCluster.AkkaPlugins"
              endpoints = "{{node.Served.Client}}"
              store = own
            }
            """);
        await Diary.WriteAsync(system.ActorOf(Props.Create(() => new Diary("a"))), "x");
        using var local = new App($"{ActorClusterPlugins.Journal}.store = own", node: node.Served.Node);
        Assert.Equal("x", Assert.Single(await local.AllAsync(local.Queries.CurrentAllEvents())).Event);
        using var other = node.NewApp();
        Assert.Equal("/0", await other.ShowAsync("a"));
    }

    [Fact]
    public async Task A_lease_needs_no_default_config()
    {
        using var system = ActorSystem.Create("bare", $"akka.actorcluster {{ endpoints = \"{node.Served.Client}\", store = bare }}");
        Assert.False(system.Settings.Config.HasPath(ActorClusterPlugins.Lease));
        Assert.True(await ActorClusterLease.Get(system, "l", "a").Acquire());
        Assert.False(await ActorClusterLease.Get(system, "l", "b").Acquire());
    }

    [Fact]
    public async Task A_host_logs_in_over_tls_and_reaches_only_its_store()
    {
        const string User = "shop \"${x}\" \\ #1";
        using var authority = new TestAuthority();
        authority.Issue("n1");
        var files = authority.HoconOf("n1");
        await using var secured = await ServedNode.AloneAsync($"actorcluster.tls.clients {{ {files} }}");
        await secured.Node.AddUserAsync(User, TestUsers.Permission("readwrite +actors/shop"));
        await secured.Node.EnableAuthAsync();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("shop", akka => akka
            .WithActorCluster(new() { Endpoints = secured.Client, CaFile = authority.CaFile, User = User, Password = TestUsers.Password })
            .WithActorClusterPersistence(journal => journal.AddEventAdapter<WordsAdapter>("words", [typeof(Words)]))
            .WithActorClusterLease()
            .AddHocon("akka.actorcluster.store = shop", HoconAddMode.Append)
            .AddHocon($"other {{ store = x, lease-class = \"{typeof(ActorClusterLease).AssemblyQualifiedName}\" }}", HoconAddMode.Append));
        using var host = builder.Build();
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();

        await Diary.WriteAsync(system.ActorOf(Props.Create(() => new Diary("a"))), new Words("x y"));
        Assert.Equal("x.v1 y.v1", await Diary.WriteAsync(system.ActorOf(Props.Create(() => new Diary("a")))));
        Assert.True(await LeaseProvider.Get(system).GetLease("l", ActorClusterPlugins.Lease, "a").Acquire());
        var refusal = await Assert.ThrowsAsync<LeaseException>(LeaseProvider.Get(system).GetLease("l", "other", "a").Acquire);
        Assert.Equal(ErrorCodes.PermissionDenied, Assert.IsType<ActorClusterException>(refusal.InnerException).Code);
        await host.StopAsync();
    }
}
