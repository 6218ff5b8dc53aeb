using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>Arguments and files reach the cluster as they were typed, and come back as they are.</summary>
[Collection(nameof(CommandLineNode))]
public sealed class TypedInputTests(CommandLineNode shared)
{
    [Fact]
    public async Task Data_are_not_taken_for_a_request_for_help()
    {
        var node = shared.Node;
        Assert.Equal("OK\n", (await node.RunAsync("kv", "put", "/h", "-hello there")).Output);
        Assert.Equal("-hello there\n", (await node.RunAsync("kv", "get", "/h")).Output);
        Assert.Contains("Usage:", (await CommandLine.RunAsync("kv", "put", "/h")).Output);
        var job = await node.RunAsync("lock", "a", "df", "-h");
        Assert.Equal((2, ""), (job.ExitCode, job.Output));
        Assert.Contains("put -- before", job.Error);
    }

    [Fact]
    public async Task Output_is_UTF8_in_any_locale_and_a_value_can_be_had_without_a_line_end()
    {
        var node = shared.Node;
        await node.RunAsync("register", "set", "town", "Łódź €");
        var get = OwnProcess.Command("register", "get", "town", "-e", node.Client);
        get.Environment["LC_ALL"] = "en_US.ISO-8859-1";
        Assert.Equal("Łódź €\n", (await Tool.RunAsync(get)).Output);

        await node.RunAsync("kv", "put", "text", "x");
        Assert.Equal("x", (await node.RunAsync("kv", "get", "text", "--raw")).Output);
        Assert.Contains("--raw prints one value", (await node.RunAsync("kv", "get", "text", "--raw", "--prefix")).Error);
    }

    [Fact]
    public async Task A_publish_from_standard_input_with_IDs_and_an_expected_offset_goes_on_where_it_broke_off()
    {
        var node = shared.Node;
        Assert.Equal("1\n2\n", await PublishAsync("1\n2\n"));
        Assert.Equal("1\n2\n3\n4\n", await PublishAsync("1\n2\n3\n4\n"));

        async Task<string> PublishAsync(string lines) => (await CommandLine.RunAsync(
            ["publish", "resumed", "-", "--id", "x", "--expected-last-offset", "0", "-e", node.Client], lines)).Output;
    }

    [FactNeeding("unix")]
    public async Task A_backup_goes_where_its_link_leads()
    {
        var node = shared.Node;
        var target = Path.Combine(node.Node.Settings.DataDirectory, "real");
        var link = File.CreateSymbolicLink(target + "-link", "real");
        Assert.Equal(0, (await node.RunAsync("snapshot", "save", link.FullName)).ExitCode);
        Assert.NotEmpty(await File.ReadAllBytesAsync(target));
    }

    [Theory]
    [InlineData("needs an ID", "saga", "show", "")]
    [InlineData("needs an ID", "saga", "delete", "")]
    [InlineData("needs an ID", "saga", "cancel", "")]
    [InlineData("closing quote", "kv", "txn", "--then", "put 'my key")]
    [InlineData("value(a)<>c", "kv", "txn", "--if", "value(a)<>c")]
    public async Task Wrong_input_is_refused_before_any_node_is_asked(string cause, params string[] arguments)
    {
        var run = await CommandLine.RunAsync([.. arguments, "-e", $"127.0.0.1:{FreePorts.Take(1)[0]}"]);
        Assert.True(run.ExitCode == 2 && run.Error.Contains(cause), run.ToString());
    }

    [Theory]
    [InlineData("publish", "t")]
    [InlineData("kv", "put", "k", "-")]
    [InlineData("register", "set", "r", "-")]
    public async Task A_password_on_standard_input_does_not_leave_a_command_with_empty_data(params string[] arguments)
    {
        string[] options = ["--user", "a", "--password-file", "-", "-e", $"127.0.0.1:{FreePorts.Take(1)[0]}"];
        var run = await CommandLine.RunAsync([.. arguments, .. options], "secret\n1\n");
        Assert.True(run.ExitCode == 2 && run.Error.Contains("standard input"), run.ToString());
    }

    [Fact]
    [Long]
    public async Task A_node_refuses_a_setting_without_its_prefix_and_warns_of_a_log_file_that_it_cannot_write()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
        var file = Path.Combine(folder, "node.conf");
        await File.WriteAllTextAsync(file, ServedNode.Member("n1") + $"\nactorcluster.log.file = {ConfigFile.Quote($"{file}/log")}");
        string[] node = ["node", "--config", file, "--name", "n1", "--data", folder, "--stop-with-input"];
        var refused = await Tool.RunAsync(OwnProcess.Command([.. node, "-D", "keys.quota-bytes=1"]));
        var run = await Tool.RunAsync(OwnProcess.Command(node));
        Directory.Delete(folder, recursive: true);
        Assert.Equal(2, refused.ExitCode);
        Assert.Contains("'keys' would have no effect", refused.Error);
        Assert.Contains("log.file", run.Error);
    }
}
