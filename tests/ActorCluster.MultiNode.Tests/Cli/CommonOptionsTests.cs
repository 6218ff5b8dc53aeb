using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using ActorCluster.Kv.Wire;
using ActorCluster.Tests.Client;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>Options that mean the same in every command.</summary>
public sealed class CommonOptionsTests
{
    [Fact]
    public async Task Leases_transactions_and_backups_answer_in_JSON_and_take_times_with_units()
    {
        await using var node = await ServedNode.AloneAsync();
        var lease = await JsonAsync(0, "lease", "grant", "1m30s", "--timeout", "0.5m");
        var id = lease.GetProperty("id").GetString()!;
        Assert.Equal(90, lease.GetProperty("grantedSeconds").GetInt32());
        await JsonAsync(0, "kv", "put", "a", "1", "--lease", id);
        Assert.Equal("""["a"]""", $"{(await JsonAsync(0, "lease", "show", id)).GetProperty("keys")}");
        Assert.Equal($$"""{"leases":["{{id}}"]}""", $"{await JsonAsync(0, "lease", "list")}");
        Assert.Equal(
            """{"succeeded":false,"revision":2,"kvs":["""
                + $$"""{"key":"a","value":"1","version":1,"createRevision":2,"modRevision":2,"lease":"{{id}}"}]}""",
            $"{await JsonAsync(1, "kv", "txn", "--if", "value(a) = 2", "--else", "get a")}");

        var backup = Path.Combine(node.Node.Settings.DataDirectory, "backup");
        var saved = await JsonAsync(0, "snapshot", "save", backup);
        Assert.Equal(2, saved.GetProperty("revision").GetInt32());
        Assert.Equal($"{saved}", (await CommandLine.RunAsync("snapshot", "status", backup, "-o", "json")).Output.Trim());
        Assert.Equal("""{"message":"role r added"}""", $"{await JsonAsync(0, "role", "add", "r")}");

        async Task<JsonElement> JsonAsync(int exitCode, params string[] arguments)
        {
            var run = await node.RunAsync([.. arguments, "-o", "json"]);
            Assert.True(run.ExitCode == exitCode, run.ToString());
            return JsonElement.Parse(run.Output);
        }
    }

    [Fact]
    [Long]
    public async Task Status_waits_for_a_silent_member_as_long_as_the_timeout_says()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var members = new MemberListResponse { Members = { new Member { Name = "n2", ClientURLs = { $"{silent.LocalEndpoint}" } } } };
        await using var node = await ScriptedNode.StartAsync(async context =>
        {
            context.Response.ContentType = "application/grpc";
            await context.Response.Body.WriteAsync((byte[])[0, 0, 0, 0, (byte)members.CalculateSize(), .. members.ToByteArray()]);
            context.Response.AppendTrailer("grpc-status", "0");
        });

        var run = await CommandLine.RunAsync("status", "--timeout", "6s", "-e", node.Address);

        Assert.Contains("n2 is not reached: no answer within 6 s", run.Output);
    }

    [Theory]
    [InlineData("topic list")]
    [InlineData("group list")]
    [InlineData("group show t g")]
    [InlineData("saga list")]
    [InlineData("saga show s")]
    public async Task Each_read_of_a_command_has_the_chosen_consistency(string command)
    {
        const string Answer = """{"exists": true, "topics": [{"topic": "t", "groups": ["g"]}], "groups": [], "proof": 1}""";
        await using var node = await ScriptedNode.StartAsync(context =>
            ScriptedNode.Json(context.Request.Headers[ReadHeaders.Consistency] == "local" ? 200 : 503, Answer)(context));
        var run = await CommandLine.RunAsync($"{command} --consistency local -o json -e {node.Address}".Split(' '));
        Assert.True(run.ExitCode == 0, run.ToString());
        Assert.Equal(1, JsonElement.Parse(run.Output).GetProperty("proof").GetInt32());
    }
}
