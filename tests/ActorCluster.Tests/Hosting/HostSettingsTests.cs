using ActorCluster.Core;
using ActorCluster.Hosting;
using ActorCluster.Settings;
using Microsoft.Extensions.Configuration;
using Xunit;

namespace ActorCluster.Tests.Hosting;

public sealed class HostSettingsTests
{
    private static readonly (string Key, string Value)[] Member =
    [
        ("ActorCluster:Members:n1:Client", "127.0.0.1:1"),
        ("ActorCluster:Members:n1:Http", "127.0.0.1:2"),
        ("ActorCluster:Members:n1:Remoting", "127.0.0.1:3"),
    ];

    [Theory]
    [InlineData("other", false)]
    [InlineData("n1", true)]
    [InlineData(ActorCluster.Backups.BackupFile.RestoreName, true)]
    public void New_data_goes_under_the_content_root_and_existing_data_stays(string existing, bool stays)
    {
        var (folder, root) = ($"data-{Guid.NewGuid():n}", Path.GetTempPath());
        var (settings, name) = HostSettings.Complete(ToHocon(("ActorCluster:DataDirectory", folder)), "n1");
        Directory.CreateDirectory(Path.Combine(folder, existing));
        settings = HostSettings.AnchorData(settings, name, root);
        Directory.Delete(folder, recursive: true);

        Assert.Equal(Path.GetFullPath(Path.Combine(stays ? "." : root, folder, "n1")), NodeSettings.Read(settings, name).DataDirectory);
    }

    [Theory]
    [InlineData("ActorCluster:Requests:MaxBytes")]
    [InlineData("actorcluster:requests:max-bytes")]
    [InlineData("ACTORCLUSTER:REQUESTS:MAX_BYTES")]
    public void A_key_can_be_written_as_the_source_has_it(string key) => Assert.Equal(1024, Read((key, "1KiB")).Requests.MaxBytes);

    [Theory]
    [InlineData("MaxBytes", "max-bytes")]
    [InlineData("MAX_BYTES", "MaxBytes")]
    [InlineData("MaxBytes", "MAX_BYTES")]
    public void The_later_source_wins_whatever_its_spelling(string first, string second)
    {
        var settings = new ActorClusterOptions().Settings(Sources($"Requests:{first}=1", $"Requests:{second}=2"));
        Assert.Equal(2, settings.GetInt("actorcluster.requests.max-bytes"));
        Assert.False(HostSettings.ServesClients(Sources("ServesClients=true", "serves-clients=false")));
    }

    [Fact]
    public void An_override_that_earlier_releases_ignored_does_not_lead_to_an_empty_folder()
    {
        var options = new ActorClusterOptions();
        Assert.Equal("b", options.Settings(Sources("DataDirectory=a", "DATA_DIRECTORY=b")).GetString("actorcluster.data-directory"));

        var refusal = Assert.Throws<SettingsException>(() => options.Settings(Sources("DataDirectory=a", "data-directory=b")));
        Assert.Contains("ActorCluster:DataDirectory", refusal.Message);
    }

    [Fact]
    public void Names_and_texts_stay_as_they_are()
    {
        var settings = Read(
            ("ActorCluster:DataDirectory", "/tmp/a \"b\" \\c"),
            ("ActorCluster:Join:0", "127.0.0.1:7"),
            ("ActorCluster:Join:1", "127.0.0.1:8"),
            ("ActorCluster:Breakers:PaymentService:MaxFailures", "9"),
            ("ActorCluster:ReadModels:MyOrders:Topic", "Orders"),
            ("ActorCluster:ReadModels:MyOrders:Table", "My_Orders"),
            ("ActorCluster:ReadModels:MyOrders:Key", "OrderId"),
            ("ActorCluster:ReadModels:MyOrders:Columns:OrderId:Path", "$.orderId"),
            ("ActorCluster:ReadModels:MyOrders:Columns:OrderId:Type", "TEXT"));

        Assert.Equal(Path.GetFullPath("/tmp/a \"b\" \\c/n1"), settings.DataDirectory);
        Assert.Equal([new HostPort("127.0.0.1", 7), new HostPort("127.0.0.1", 8)], settings.Join);
        Assert.Equal(9, settings.Breakers.For("PaymentService").MaxFailures);
        var model = Assert.Single(settings.ReadModels);
        Assert.Equal(("MyOrders", "My_Orders", "OrderId"), (model.Name, model.Table, model.Columns.Single().Name));
    }

    [Fact]
    public void A_wrong_value_is_named_as_in_a_file()
    {
        var error = Assert.Throws<SettingsException>(() => Read(("ActorCluster:Requests:MaxBytes", "many"), ("ActorCluster:Reqests:Timeout", "1s")));
        Assert.Equal(["actorcluster.reqests", "actorcluster.requests.max-bytes"], error.Errors.Select(each => each.Key).Order());
    }

    [Fact]
    public void Which_member_it_is_follows_where_there_is_one_alone()
    {
        Assert.Equal("n1", HostSettings.Complete(ToHocon(Member), null).Name.Name);
        Assert.Equal("node", HostSettings.Complete(ToHocon(), null).Name.Name);
        var two = ToHocon([.. Member, ("ActorCluster:Members:n2:Client", "127.0.0.1:4")]);
        Assert.Equal("n2", HostSettings.Complete(two, "n2").Name.Name);
        Assert.Contains("n1, n2", Assert.Throws<SettingsException>(() => HostSettings.Complete(two, null)).Message);
    }

    [Fact]
    public void A_duration_can_be_written_as_a_TimeSpan()
    {
        Assert.Equal(TimeSpan.FromSeconds(90.5), Read(("ActorCluster:Sagas:StepTimeout", "00:01:30.5")).Sagas.StepTimeout);
        Assert.Equal(TimeSpan.FromDays(7), Read(("ActorCluster:Sagas:KeepEnded", "7.00:00:00")).Sagas.KeepEnded);
        Assert.Throws<SettingsException>(() => Read(("ActorCluster:Sagas:StepTimeout", "00:30")));
    }

    [Theory]
    [InlineData("members")]
    [InlineData("1")]
    public void A_name_may_look_like_a_key_or_an_index(string name) =>
        Assert.Equal(9, Read(($"ActorCluster:Breakers:{name}:MaxFailures", "9")).Breakers.For(name).MaxFailures);

    [Fact]
    public void A_section_may_have_an_empty_value_as_WebApplicationFactory_gives_it()
    {
        var settings = Read(("ActorCluster:Members", ""), ("ActorCluster:Join", ""), ("ActorCluster:Join:0", "127.0.0.1:7"));
        Assert.Equal((1, 7), (settings.Self.Client.Port, Assert.Single(settings.Join).Port));
    }

    [Fact]
    public void A_node_without_members_can_have_a_name()
    {
        var (settings, name) = HostSettings.Complete(ToHocon(), "shop");
        Assert.Equal("shop", NodeSettings.Read(settings, name).Self.Name.Name);
    }

    [Fact]
    public void The_only_member_gets_free_ports_for_port_0()
    {
        var (settings, name) = HostSettings.Complete(ToHocon([.. Member.Select(each => (each.Key, "127.0.0.1:0"))]), null);
        var self = NodeSettings.Read(settings, name).Self;
        Assert.Equal(3, new[] { self.Client.Port, self.Http.Port, self.Remoting.Port }.Distinct().Count(port => port > 0));
    }

    private static IConfigurationRoot Sources(string first, string second) =>
        new ConfigurationBuilder().AddCommandLine([$"ActorCluster:{first}"]).AddCommandLine([$"ActorCluster:{second}"]).Build();

    private static NodeSettings Read(params (string Key, string Value)[] values) => NodeSettings.Read(ToHocon([.. Member, .. values]), new NodeId("n1"));

    private static Akka.Configuration.Config ToHocon(params (string Key, string Value)[] values) => HostSettings.ToHocon(
        new ConfigurationBuilder().AddInMemoryCollection(values.Select(each => KeyValuePair.Create(each.Key, (string?)each.Value))).Build());
}
