using System.Diagnostics;
using System.Text.Json;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Grpc;

/// <summary>etcd's own command-line client against every node.</summary>
[Long]
public sealed class EtcdctlSpec(SteadyCluster shared) : IClassFixture<SteadyCluster>
{
    [FactNeeding("etcdctl")]
    public async Task PutGetDelAndTxnWorkAtEveryNode()
    {
        var cluster = shared.Cluster;
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal("OK\n", await RunAsync(node.Client, "", "put", "a", "1"));
            Assert.Equal("OK\n", await RunAsync(node.Client, "", "put", "ab", "2"));
            Assert.Equal("a\n1\n", await RunAsync(node.Client, "", "get", "a"));
            Assert.Equal("a\n1\n", await RunAsync(node.Client, "", "get", "a", "--consistency=s"));
            Assert.Equal("a\n1\nab\n2\n", await RunAsync(node.Client, "", "get", "a", "--prefix"));
            Assert.Equal("ab\na\n", WithoutBlankLines(await RunAsync(node.Client, "", "get", "a", "--prefix", "--keys-only", "--order=DESCEND")));
            Assert.Equal("SUCCESS\n\nOK\n\na\n3\n", await RunAsync(node.Client, "value(\"a\") = \"1\"\n\nput a 3\nget a\n\nput a 4\n\n", "txn"));
            Assert.Equal("FAILURE\n\nOK\n", await RunAsync(node.Client, "value(\"a\") = \"1\"\n\nput a 3\n\nput a 4\n\n", "txn"));
            Assert.Equal("2\n", await RunAsync(node.Client, "", "del", "a", "--prefix"));
            Assert.Equal("0\n", await RunAsync(node.Client, "", "del", "a"));
            Assert.Equal("", await RunAsync(node.Client, "", "get", "a"));
        }
    }

    [FactNeeding("etcdctl")]
    public async Task WhatIsCompactedIsGoneAtEveryNodeAndTheRestIsNot()
    {
        var nodes = shared.Cluster.Nodes;
        using var first = JsonDocument.Parse(await RunAsync(nodes[0].Client, "", "put", "c", "1", "--write-out=json"));
        var revision = first.RootElement.GetProperty("header").GetProperty("revision").GetInt64();
        await RunAsync(nodes[1].Client, "", "put", "c", "2");
        Assert.Equal("c\n1\n", await RunAsync(nodes[2].Client, "", "get", "c", $"--rev={revision}"));
        Assert.Equal($"compacted revision {revision + 1}\n", await RunAsync(nodes[2].Client, "", "compaction", $"{revision + 1}", "--physical"));
        foreach (var node in nodes)
        {
            Assert.Equal("c\n2\n", await RunAsync(node.Client, "", "get", "c", $"--rev={revision + 1}"));
            Assert.Contains("has been compacted", await FailAsync(node.Client, "get", "c", $"--rev={revision}"), StringComparison.Ordinal);
        }

        Assert.Contains("has been compacted", await FailAsync(nodes[0].Client, "compaction", "1"), StringComparison.Ordinal);
        Assert.Contains("is a future revision", await FailAsync(nodes[0].Client, "compaction", "1000000"), StringComparison.Ordinal);
    }

    [FactNeeding("etcdctl")]
    public async Task StatusHealthAndMembersAreSeenFromEveryNode()
    {
        var cluster = shared.Cluster;
        var all = string.Join(',', cluster.Nodes.Select(node => node.Client));
        var status = await RunAsync(all, "", "endpoint", "status");
        Assert.Equal(3, status.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        Assert.Single(status.Split('\n'), line => line.Split(", ") is { Length: > 4 } fields && fields[4] == "true");
        foreach (var node in cluster.Nodes)
        {
            Assert.Contains("is healthy", await RunAsync(node.Client, "", "endpoint", "health", "--write-out=simple"));
            var members = await RunAsync(node.Client, "", "member", "list");
            Assert.Equal(["n1", "n2", "n3"], members.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(", ")[2]).Order());
        }
    }

    [FactNeeding("etcdctl")]
    public async Task LeadershipMovesToTheMemberThatIsNamed()
    {
        var cluster = shared.Cluster;
        var all = string.Join(',', cluster.Nodes.Select(node => node.Client));
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Nodes.First(node => node.Name != leader.Name);
        var members = await RunAsync(all, "", "member", "list");
        var id = members.Split('\n').Select(line => line.Split(", ")).First(fields => fields.Length > 2 && fields[2] == follower.Name)[0];
        Assert.StartsWith("Leadership transferred from", await RunAsync(all, "", "move-leader", id));
        Assert.Equal(follower.Name, (await cluster.LeaderAsync()).Name);
        var back = await CommandLine.RunAsync("leader", "move", leader.Name, "--endpoints", all);
        Assert.StartsWith($"{leader.Name} leads term", back.Output);
        Assert.Equal(leader.Name, (await cluster.LeaderAsync()).Name);
        var unknown = await CommandLine.RunAsync("leader", "move", "n9", "--endpoints", all);
        Assert.Equal((1, "error: no member is called n9; there are n1, n2, n3\n"), (unknown.ExitCode, unknown.Error));
    }

    [FactNeeding("etcdctl")]
    public async Task LeasesLocksAndMaintenanceWork()
    {
        var nodes = shared.Cluster.Nodes;
        var lease = (await RunAsync(nodes[0].Client, "", "lease", "grant", "600")).Split(' ')[1];
        await RunAsync(nodes[1].Client, "", "put", "leased", "1", "--lease", lease);
        Assert.Contains("TTL(600)", await RunAsync(nodes[2].Client, "", "lease", "keep-alive", "--once", lease));
        Assert.Contains("attached keys([leased])", await RunAsync(nodes[2].Client, "", "lease", "timetolive", "--keys", lease));
        await RunAsync(nodes[0].Client, "", "lease", "revoke", lease);
        Assert.Equal("", await RunAsync(nodes[1].Client, "", "get", "leased"));
        Assert.Equal("mine\n", await RunAsync(nodes[1].Client, "", "lock", "door", "echo", "mine"));
        Assert.StartsWith("Finished defragmenting", await RunAsync(nodes[1].Client, "", "defrag"));
        var hashes = (await RunAsync(nodes[0].Client, "", "endpoint", "hashkv", "--cluster")).TrimEnd().Split('\n');
        Assert.Equal(3, Assert.Single(hashes.CountBy(line => line.Split(", ")[1])).Value);
    }

    /// <summary>With a URL etcdctl sends that as the authority; with --cluster it takes the URLs that the cluster names.</summary>
    [FactNeeding("etcdctl")]
    public async Task EndpointsCanBeUrls()
    {
        var endpoint = $"http://{shared.Cluster.Nodes[1].Client}";
        Assert.StartsWith($"{endpoint}, ", await RunAsync(endpoint, "", "endpoint", "status"));
        Assert.Equal(3, (await RunAsync(endpoint, "", "endpoint", "status", "--cluster")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    private static string WithoutBlankLines(string text) => text.Replace("\n\n", "\n", StringComparison.Ordinal);

    private static async Task<string> RunAsync(string endpoints, string input, params string[] arguments)
    {
        var result = await EtcdctlAsync(endpoints, input, arguments);
        Assert.True(result.ExitCode == 0, result.ToString());
        // endpoint health speaks on standard error.
        return arguments is ["endpoint", "health", ..] ? result.Output + result.Error : result.Output;
    }

    private static async Task<string> FailAsync(string endpoints, params string[] arguments)
    {
        var result = await EtcdctlAsync(endpoints, "", arguments);
        Assert.NotEqual(0, result.ExitCode);
        return result.Error;
    }

    private static async Task<ToolResult> EtcdctlAsync(string endpoints, string input, params string[] arguments)
    {
        var start = ForeignProgram.Command("etcdctl", ["--endpoints", endpoints, .. arguments]);
        start.Environment["ETCDCTL_API"] = "3";
        return await Tool.RunAsync(start, input);
    }
}
