using ActorCluster.AkkaPlugins;
using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Access;
using Akka.Actor;
using Akka.Coordination;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.AkkaPlugins;

public sealed class PluginSetupTests(PluginNode node) : IClassFixture<PluginNode>
{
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
    public async Task A_host_logs_in_over_tls_and_reaches_only_its_store()
    {
        const string User = "shop \"${x}\" \\ #1";
        using var authority = new TestAuthority();
        authority.Issue("n1");
        var files = $"cert-file = \"{authority.Folder}/n1.pem\", key-file = \"{authority.Folder}/n1.key\"";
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
