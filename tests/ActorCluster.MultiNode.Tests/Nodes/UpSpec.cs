using ActorCluster.Server;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;
using Xunit;
using static ActorCluster.MultiNode.Tests.Harness.MemberCommands;

namespace ActorCluster.MultiNode.Tests.Nodes;

/// <summary><c>actorcluster up</c> in a folder that has a cluster.</summary>
[Long]
public sealed class UpSpec : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("actorcluster-up-").FullName;
    private readonly IReadOnlyList<RunningNode> _nodes;

    /// <summary>The folder names three nodes on free ports; they have no data yet.</summary>
    public UpSpec()
    {
        var layout = ClusterLayout.OnFreePorts(3, _data, null);
        _nodes = layout.Nodes;
        NodesFile.Write(layout.NodesFile, _nodes);
        foreach (var node in _nodes) Directory.CreateDirectory(Path.Combine(_data, node.Name));
    }

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    public async Task ANodeIsStartedAgainWhileItsFileCannotBeWrittenAndLeavesNoPipesBehind()
    {
        await using var up = await UpProcess.ServingAsync(_data);
        var (file, pipes) = (Path.Combine(_data, "nodes.json"), Pipes());
        var pid = System.Text.Json.JsonElement.Parse(await File.ReadAllTextAsync(file)).GetProperty("nodes")[0].GetProperty("pid");
        Directory.CreateDirectory($"{file}.new");

        using var node = System.Diagnostics.Process.GetProcessById(pid.GetInt32());
        node.Kill();

        await Eventually.HoldsAsync("a fourth process serves", () => Task.FromResult(up.Output.Split(" serves clients at ").Length == 5));
        Assert.Contains("nodes.json is out of date", up.Output);
        Assert.Equal(pipes, Pipes());

        int Pipes() => !OperatingSystem.IsLinux() ? 0
            : new DirectoryInfo($"/proc/{up.Pid}/fd").GetFileSystemInfos().Count(fd => fd.LinkTarget?.StartsWith("pipe:") is true);
    }

    [Fact]
    public async Task ANodeWhoseDataIsLostIsNamedWithTheCommandThatMendsIt()
    {
        await using (await UpProcess.ServingAsync(_data))
        {
            await PutAsync(_nodes[0].Client, "key", "value");
        }

        Directory.Delete(Path.Combine(_data, "n3"), recursive: true);
        var settings = Path.Combine(_data, "cluster.conf");
        await using (var up = await UpProcess.ServingAsync(_data))
        {
            Assert.Contains($"actorcluster member repair n3 --config {ShellWord.Of(settings)} --data {ShellWord.Of(_data)}", up.Output);
            Assert.Equal("value", await GetAsync(_nodes[0].Client, "key"));
            await ToolAsync(0, "member", "repair", "n3", "--config", settings, "--data", _data);
        }

        await using (await UpProcess.ServingAsync(_data))
        {
            Assert.Equal("value", await GetAsync(_nodes[2].Client, "key"));
            await VotesAsync(_nodes[0].Client, "n3");
        }

        Directory.Delete(Path.Combine(_data, "n1"), recursive: true);
        Directory.Delete(Path.Combine(_data, "n2"), recursive: true);
        var refused = await ToolAsync(2, "up", "--data", _data);
        Assert.StartsWith($"error: {_data} has no data of n1, n2, and the cluster of", refused.Error);
        Assert.Contains("snapshot salvage", refused.Error);
    }

    [Fact]
    public async Task MembersThatWereRemovedStayAwayAndThoseThatWereAddedAreStarted()
    {
        var n4 = new MemberProcess(_data, "n4");
        await using (await UpProcess.ServingAsync(_data))
        {
            await RemoveAsync("n3", _nodes[0].Client);
            await AddAsync(n4, _nodes[0].Client);
            await VotesAsync(_nodes[0].Client, "n4");
            await n4.StopAsync();
        }

        var copy = Directory.CreateDirectory(Path.Combine(_data, "kept")).FullName;
        foreach (var part in Directory.GetFiles(Path.Combine(_data, "n1", "journal")))
        {
            File.Copy(part, Path.Combine(Directory.CreateDirectory(Path.Combine(copy, "journal")).FullName, Path.GetFileName(part)));
        }

        await using (var up = await UpProcess.ServingAsync(_data))
        {
            Assert.Contains($"{copy} is left alone: the cluster has no member called kept", up.Output);
            Assert.Contains($"n3 was removed from the cluster, and is not started; {Path.Combine(_data, "n3")} can be deleted", up.Output);
            Assert.Null(await TryGetAsync(n4.Client, "key"));
            await PutAsync(n4.Client, "key", "value");
            Assert.Equal(["n1", "n2", "n4"], NodesFile.Read(Path.Combine(_data, "nodes.json")).Select(node => node.Name));
        }

        // The list of nodes has lost n3 now, so the next start cannot tell its folder from a copy.
        var notes = ClusterLayout.Of(null, _data, null).Notes;
        Assert.Contains($"{Path.Combine(_data, "n3")} is left alone: the cluster has no member called n3", notes);

        var refused = await ToolAsync(2, "up", "--data", _data, "--nodes", "2");
        Assert.StartsWith($"error: {_data} holds a cluster of n1, n2, n4, and not of n1, n2: start it without --nodes", refused.Error);

        // A file that names the members may still name the removed one.
        var file = Path.Combine(_data, "members.conf");
        await File.WriteAllLinesAsync(file, _nodes.Append(new RunningNode("n4", 0, n4.Client, n4.Http, n4.Remoting)).Select(node =>
            $$"""actorcluster.members.{{node.Name}} { client = "{{node.Client}}", http = "{{node.Http}}", remoting = "{{node.Remoting}}" }"""));
        var layout = ClusterLayout.Of(null, _data, file);
        Assert.Equal(["n1", "n2", "n4"], layout.Nodes.Select(node => node.Name));
        Assert.Empty(layout.Conflicts);

        // And it need not name the added one.
        await File.WriteAllLinesAsync(file, (await File.ReadAllLinesAsync(file)).Where(line => !line.Contains("n4")));
        layout = ClusterLayout.Of(null, _data, file);
        Assert.Equal(["n1", "n2", "n4"], layout.Nodes.Select(node => node.Name));
        Assert.Equal(n4.Client, layout.Nodes[2].Client);
        Assert.Empty(layout.Conflicts);

        // Without its folder, nothing tells the removed member from one that was never added.
        Directory.Delete(Path.Combine(_data, "n3"), recursive: true);
        Assert.Contains("take n3 out of the file", Assert.Single(ClusterLayout.Of(null, _data, file).Conflicts));
    }
}
