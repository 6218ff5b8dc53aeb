using ActorCluster.Server.Cli;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;
using ActorCluster.Settings;
using Spectre.Console;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Nodes;

/// <summary>What <c>actorcluster up</c> takes from the user's file.</summary>
public sealed class ClusterLayoutTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-layout-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Data_directory_is_that_of_the_file_unless_another_is_given()
    {
        var file = Write($"actorcluster.data-directory = {ConfigFile.Quote(Path.Combine(_folder, "mine"))}");
        Assert.Equal(Path.Combine(_folder, "mine"), ClusterLayout.Of(3, null, file).DataDirectory);
        Assert.Equal(Path.Combine(_folder, "other"), ClusterLayout.Of(3, Path.Combine(_folder, "other"), file).DataDirectory);
        Assert.Equal(Path.GetFullPath("./data"), ClusterLayout.Of(3, null, null).DataDirectory);
    }

    [Theory]
    [InlineData(true, "--fresh does not drop their tables")]
    [InlineData(false, "does not see changes of members")]
    public void Journals_in_a_database_server_come_with_a_note(bool fresh, string note)
    {
        var file = Write("""actorcluster.journal { database = postgresql, connection-string = "Host=127.0.0.1" }""");
        Assert.Contains(note, Assert.Single(ClusterLayout.Of(3, _folder, file, fresh).Notes));
    }

    [Fact]
    public void Names_and_IPv6_addresses_of_this_machine_can_be_listened_at()
    {
        var ports = FreePorts.Take(3);
        var layout = Of($"client = \"localhost:{ports[0]}\", http = \"[::1]:{ports[1]}\", remoting = \"127.0.0.1:{ports[2]}\"");
        Assert.Empty(layout.Obstacles());
        Assert.Equal($"localhost:{ports[0]}", Assert.Single(layout.Nodes).Client);
    }

    [Theory]
    [InlineData("localhost")]
    [InlineData("0.0.0.0")]
    public void One_address_in_two_spellings_is_an_obstacle(string host)
    {
        var ports = FreePorts.Take(2);
        var layout = Of($"client = \"127.0.0.1:{ports[0]}\", http = \"{host}:{ports[0]}\", remoting = \"127.0.0.1:{ports[1]}\"");
        Assert.Equal(
            $"{host}:{ports[0]} is already the client address of n1: n1 needs it as its http address", Assert.Single(layout.Obstacles()));
    }

    [Fact]
    public void A_long_name_and_an_IPv6_address_without_brackets_are_told_their_rules()
    {
        var file = Write($"actorcluster.members.{new string('x', 65)}.client = \"::1:2379\"");
        var error = Assert.Throws<SettingsException>(() => ClusterLayout.Of(null, _folder, file));
        Assert.Contains("at most 64", error.Message);
        Assert.Contains("[::1]:2379", error.Message);
    }

    [Fact]
    public void Tables_show_IPv6_addresses()
    {
        using var text = new StringWriter();
        var table = Tables.Of("http");
        table.AddTexts("http://[::1]:8081");
        AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(text) }).Write(table);
        Assert.Contains("http://[::1]:8081", text.ToString());
    }

    /// <summary>192.0.2.0/24 is kept for documentation: no machine has an address in it. Nothing is sent there.</summary>
    [Fact]
    public void Address_of_another_machine_is_called_that()
    {
        var ports = FreePorts.Take(2);
        var layout = Of($"client = \"192.0.2.1:2379\", http = \"127.0.0.1:{ports[0]}\", remoting = \"127.0.0.1:{ports[1]}\"");
        var obstacle = Assert.Single(layout.Obstacles());
        Assert.Equal("192.0.2.1:2379 is not an address of this machine: n1 needs it as its client address", obstacle);
    }

    [Fact]
    public void Wrong_members_are_refused_all_at_once()
    {
        var error = Assert.Throws<SettingsException>(() => Of("client = \"nowhere\", http = 5"));
        Assert.Equal(
            ["actorcluster.members.n1.client", "actorcluster.members.n1.http", "actorcluster.members.n1.remoting"],
            error.Errors.Select(wrong => wrong.Key).Order());
        Assert.Throws<SettingsException>(() => ClusterLayout.Of(3, null, Write("actorcluster.members = none")));
    }

    /// <summary>A node that is started again later must not run without the user's settings.</summary>
    [Fact]
    public void Nodes_need_the_users_file()
    {
        var file = Write("actorcluster.raft.tick = 30ms");
        var settings = Path.Combine(_folder, "cluster.conf");
        File.WriteAllText(settings, ClusterLayout.Of(1, _folder, file).Settings);
        Assert.Equal("30ms", ConfigFile.Load(settings).GetString("actorcluster.raft.tick"));
        File.Delete(file);
        Assert.Contains("is required", Assert.Throws<Akka.Configuration.ConfigurationException>(() => ConfigFile.Load(settings)).Message);
    }

    [Fact]
    public void Another_number_of_nodes_than_the_file_names_is_refused()
    {
        var file = Write("actorcluster.members.n1 { client = \"127.0.0.1:1\", http = \"127.0.0.1:2\", remoting = \"127.0.0.1:3\" }");
        Assert.StartsWith("--nodes 5 does not fit ", Assert.Single(ClusterLayout.Of(5, _folder, file).Conflicts));
        Assert.Single(ClusterLayout.Of(5, _folder, file, fresh: true).Conflicts);
        Assert.Empty(ClusterLayout.Of(1, _folder, file).Conflicts);
    }

    [Fact]
    public void A_file_of_the_user_is_not_overwritten_by_the_generated_settings()
    {
        var layout = ClusterLayout.OnFreePorts(1, _folder, Write("actorcluster.log.level = DEBUG"));
        File.WriteAllText(layout.SettingsFile, layout.Settings);
        Assert.Empty(layout.Obstacles());
        Assert.Contains("would be overwritten", Assert.Single(ClusterLayout.OnFreePorts(1, _folder, layout.SettingsFile).Obstacles()));

        foreach (var own in new[] { "actorcluster.log.level = DEBUG", "include \"mine.conf\"" })
        {
            File.WriteAllText(layout.SettingsFile, own);
            Assert.Contains("would be overwritten", Assert.Single(layout.Obstacles()));
        }
    }

    [Theory]
    [InlineData("/srv//ac", "/srv//ac")]
    [InlineData("/vol#2/ac", "/vol#2/ac")]
    [InlineData("\"/srv//ac\"", "/srv//ac")]
    public void A_value_on_the_command_line_has_no_comment(string typed, string value) =>
        Assert.Equal(value, NodeCommand.Assign("k", typed).GetString("k"));

    private ClusterLayout Of(string member) =>
        ClusterLayout.Of(null, Path.Combine(_folder, "data"), Write($"actorcluster.members.n1 {{ {member} }}"));

    private string Write(string text)
    {
        var file = Path.Combine(_folder, "user.conf");
        File.WriteAllText(file, text);
        return file;
    }
}
