using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.Offline;
using ActorCluster.Server.Nodes;
using ActorCluster.Tests.Client;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>Commands that fail name the cause that a node knows.</summary>
public sealed class FailureCausesTests
{
    [Fact]
    [Long]
    public async Task A_lease_that_is_lost_names_the_last_refusal()
    {
        await using var node = await ScriptedNode.StartAsync(RenewAsync, ScriptedNode.Refuse(7, "etcdserver: permission denied"));

        var run = await CommandLine.RunAsync("lease", "keep-alive", "1", "-e", node.Address);

        Assert.Equal(1, run.ExitCode);
        Assert.EndsWith("the last failure: etcdserver: permission denied", run.Error.Trim());

        // Lease 1, for six seconds.
        static async Task RenewAsync(HttpContext context)
        {
            context.Response.ContentType = "application/grpc";
            await context.Response.Body.WriteAsync(new byte[] { 0, 0, 0, 0, 4, 0x10, 1, 0x18, 6 });
            context.Response.AppendTrailer("grpc-status", "0");
        }
    }

    [Fact]
    public async Task A_publish_whose_repeat_is_refused_says_that_its_events_may_be_stored()
    {
        await using var node =
            await ScriptedNode.StartAsync(ScriptedNode.Lose, ScriptedNode.Json(507, """{"error": "full", "code": "no_space"}"""));
        var run = await CommandLine.RunAsync("publish", "t", "1", "--id", "a", "-e", node.Address);
        Assert.Contains("may or may not be published", run.Error);
    }

    [Theory]
    [InlineData(504, """{"error": "timed out", "code": "outcome_unknown"}""", true)]
    [InlineData(502, "a proxy's page", true)]
    [InlineData(503, """{"error": "no leader", "code": "unavailable"}""", false)]
    public async Task A_refused_publish_is_in_doubt_only_if_its_first_answer_left_the_outcome_open(int status, string body, bool isInDoubt)
    {
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Json(status, body), ScriptedNode.Json(507, """{"error": "full", "code": "no_space"}"""));

        var run = await CommandLine.RunAsync("publish", "t", "1", "--id", "a", "-e", node.Address);

        Assert.Contains("full", run.Error);
        Assert.Equal(isInDoubt, run.Error.Contains("may or may not be published", StringComparison.Ordinal));
    }

    [Fact]
    [Long]
    public async Task Status_says_for_whom_a_founder_waits()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
        var members = $"{ServedNode.Member("n1")}{ServedNode.Member("n2")}";
        var config = HoconFile.Parse($"{members}actorcluster.data-directory = {ConfigFile.Quote(folder)}");
        NewCluster.PermitIfEmpty(folder);
        var first = ClusterNode.Start(config, new("n1"));
        await using var listener = await ClientListener.StartAsync(first);
        await Eventually.HoldsAsync("n1 warns", () => first.Replica.Status().Warnings.Any(IsAboutFounding));

        var run = await CommandLine.RunAsync("status", "-e", $"{first.Settings.Self.Client}");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("n1 has no cluster yet: it founds one once it has met n2", run.Error);
        Assert.Contains("logs of both sides", run.Error);

        var second = ClusterNode.Start(config, new("n2"));
        await first.WhenServing.WaitAsync(ServedNode.Patience);
        Assert.DoesNotContain(first.Replica.Status().Warnings, IsAboutFounding);
        await Task.WhenAll(first.StopAsync(), second.StopAsync());
        Directory.Delete(folder, recursive: true);

        static bool IsAboutFounding(string warning) => warning.Contains("has no cluster yet", StringComparison.Ordinal);
    }
}
