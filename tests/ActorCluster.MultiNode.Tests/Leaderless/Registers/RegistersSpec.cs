using System.Text.Json;
using ActorCluster.Core.Histories;
using Xunit;
using static ActorCluster.MultiNode.Tests.Harness.MemberCommands;

namespace ActorCluster.MultiNode.Tests.Registers;

/// <summary>Registers at nodes in processes of their own.</summary>
public sealed class RegistersSpec
{
    [Fact]
    public async Task RegistersStayLinearizableWhileEachNodeIsKilledInTurn()
    {
        await using var cluster = await LocalCluster.StartAsync();
        var load = new RegisterLoad("kill");
        using var stop = new CancellationTokenSource();
        var clients = Enumerable.Range(0, 6).Select(number => load.RunAsync(number, From(cluster, number), 3, stop.Token)).ToList();
        foreach (var name in cluster.Nodes.Select(node => node.Name).Take(Tier.Pick(1, 3)).ToList())
        {
            await SomeMoreAsync(load);
            await LocalCluster.KillAsync(cluster.Nodes.Single(node => node.Name == name));
            await SomeMoreAsync(load);
            await cluster.WhenServingAsync();
        }

        await SomeMoreAsync(load);
        await stop.CancelAsync();
        await Task.WhenAll(clients);
        Assert.Empty(load.Judge().Select(violation => $"{violation.What}: {string.Join("; ", violation.Operations)}"));
    }

    [Fact, Long]
    public async Task RegistersOutliveAFullStopAndAChangeOfAllMembersThatCan()
    {
        await using var cluster = await LocalCluster.StartAsync();
        var all = string.Join(',', cluster.Nodes.Select(node => node.Client));
        for (var i = 0; i < 20; i++) await ToolAsync(0, "register", "set", $"r{i}", $"v{i}", "--endpoints", all);
        await ToolAsync(0, "register", "delete", "r0", "--endpoints", all);
        await cluster.StopAndStartAsync();
        all = string.Join(',', cluster.Nodes.Select(node => node.Client));
        Assert.Equal("v7", await ValueAsync("r7", all));

        await using var n4 = new MemberProcess(Directory.CreateTempSubdirectory("actorcluster-member-").FullName, "n4");
        await ToolAsync(0, "member", "add", "n4", "--remoting", n4.Remoting, "--client", n4.Client, "--http", n4.Http, "--endpoints", all);
        n4.Start(all);
        await VotesAsync(all, "n4");
        var (gone, left) = (cluster.Nodes[0], string.Join(',', cluster.Nodes.Skip(1).Select(node => node.Client).Append(n4.Client)));
        await RemoveAsync(gone.Name, left);

        for (var i = 1; i < 20; i++) Assert.Equal($"v{i}", await ValueAsync($"r{i}", n4.Client));
        Assert.Equal(1, (await ToolAsync(null, "register", "get", "r0", "--endpoints", n4.Client)).ExitCode);
        await ToolAsync(0, "register", "set", "r0", "again", "--endpoints", left);
        Assert.Equal("again", await ValueAsync("r0", n4.Client));
    }

    [Fact, Long]
    public async Task TheCommandLineSaysWhatItFound()
    {
        await using var cluster = await LocalCluster.StartAsync();
        var all = string.Join(',', cluster.Nodes.Select(node => node.Client));
        Assert.Contains("register lock does not exist", (await ToolAsync(1, "register", "get", "lock", "--endpoints", all)).Error);
        var first = (await ToolAsync(0, "register", "cas", "lock", "0", "mine", "--endpoints", all)).Output.Trim();
        Assert.Contains($"register lock has version {first}", (await ToolAsync(1, "register", "cas", "lock", "0", "yours", "--endpoints", all)).Error);
        var read = JsonDocument.Parse((await ToolAsync(0, "register", "get", "lock", "--output", "json", "--endpoints", all)).Output).RootElement;
        Assert.Equal("mine", read.GetProperty("value").GetString());
        Assert.Equal(first, read.GetProperty("version").GetRawText());
        Assert.InRange(read.GetProperty("proof").GetProperty("accepted").GetInt32(), 2, 3);
        await ToolAsync(0, "register", "delete", "lock", "--version", first, "--endpoints", all);
        var second = (await ToolAsync(0, "register", "set", "lock", "again", "--endpoints", all)).Output.Trim();
        Assert.True(long.Parse(second) > long.Parse(first));
        Assert.Contains("a name has 1 to 200 characters", (await ToolAsync(2, "register", "set", "a b", "1", "--endpoints", all)).Error);
    }

    private static List<string> From(LocalCluster cluster, int first)
    {
        var nodes = cluster.Layout.Nodes.Count;
        return [.. Enumerable.Range(0, nodes).Select(i => cluster.Nodes[(first + i) % nodes].Client)];
    }

    private static Task SomeMoreAsync(RegisterLoad load)
    {
        var enough = load.Operations.Count + 300;
        return Eventually.HoldsAsync("clients go on", () => Task.FromResult(load.Operations.Count >= enough));
    }

    private static async Task<string> ValueAsync(string key, string endpoints) => (await ToolAsync(0, "register", "get", key, "--endpoints", endpoints)).Output.Trim();
}
