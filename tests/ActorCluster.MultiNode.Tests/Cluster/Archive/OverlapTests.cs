using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.Offline;
using ActorCluster.Server.Nodes;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>A container platform starts the new process first, and sends requests to the old one until the new one is ready.</summary>
[Long]
[Collection(nameof(RunsAlone))]
public sealed class OverlapTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Writers = 4;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-test-");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly List<Instance> _instances = [];
    private int _accepted;
    private int _refused;

    public Task InitializeAsync() => File.WriteAllTextAsync(PathOf("key"), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));

    public async Task DisposeAsync()
    {
        foreach (var instance in _instances)
        {
            await instance.Program.DisposeAsync();
            output.WriteLine($"== {instance.Http}\n{instance.Program.Output}");
        }

        _http.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public Task A_successor_has_every_acknowledged_write() => OverlapAsync(_folder.CreateSubdirectory("archive").FullName);

    [FactNeeding(ObjectServer.SeaweedFs)]
    public Task A_successor_has_every_acknowledged_write_through_S3() => OverlapInAsync(ObjectServer.SeaweedFs);

    [FactNeeding(ObjectServer.Azurite)]
    public Task A_successor_has_every_acknowledged_write_through_Azure() => OverlapInAsync(ObjectServer.Azurite);

    [Fact]
    public async Task The_old_process_resumes_after_its_successor_is_killed_and_hands_over_to_the_next()
    {
        var archive = _folder.CreateSubdirectory("archive");
        var old = await WhenReadyAsync(Start(archive.FullName));
        var handover = await Eventually.GetAsync("it has announced itself", () => Task.FromResult(archive
            .EnumerateDirectories("handover", SearchOption.AllDirectories)
            .FirstOrDefault(each => each.Parent!.Name != archive.Name && each.GetFiles().Length > 0)));
        await WriteAsync(old);

        // The successor cannot get far in the milliseconds between its request and the kill.
        var killed = Start(archive.FullName);
        await Eventually.GetAsync("it asks", () => Task.FromResult(handover.GetFiles().Skip(1).FirstOrDefault()), everyMs: 1);
        await killed.Program.KillAsync();

        await Eventually.HoldsAsync("the old one refuses writes", async () => !await WriteAsync(old));
        await Eventually.HoldsAsync("it takes writes again", () => WriteAsync(old));
        await old.Program.WhenPrintedAsync("takes writes again");
        await AssertAllWritesAsync(await WhenReadyAsync(Start(archive.FullName)));
    }

    private async Task OverlapInAsync(string program)
    {
        await using var server = await ObjectServer.StartAsync(program);
        await OverlapAsync(server.LocationOf($"{ObjectServer.Bucket}/shop"));
    }

    private async Task OverlapAsync(string location)
    {
        var old = await WhenReadyAsync(Start(location));
        var starting = WhenReadyAsync(Start(location));

        await Task.WhenAll(Enumerable.Range(0, Writers).Select(async _ =>
        {
            while (!starting.IsCompleted)
            {
                await WriteAsync(old);
            }
        }));

        Assert.NotEqual(0, _refused);
        await AssertAllWritesAsync(await starting);
        await old.Program.WhenPrintedAsync("has handed all its writes to its successor");
        Assert.False(await IsReadyAsync(old));
        Assert.False(await WriteAsync(old));
    }

    /// <summary>The numbers are equal, because a refused write is not applied.</summary>
    private async Task AssertAllWritesAsync(Instance successor)
    {
        await using var client = new ActorClusterClient(successor.Client, ServedNode.Patience);
        output.WriteLine($"{_accepted} writes were accepted, and {_refused} refused");
        Assert.NotEqual(0, _accepted);
        Assert.Equal(_accepted, await client.Topics.ReadAsync("orders").CountAsync());
        Assert.DoesNotContain("counts as crashed", successor.Program.Output);
    }

    private async Task<bool> WriteAsync(Instance instance)
    {
        using var response = await _http.PostAsJsonAsync($"http://{instance.Http}/v1/topics/orders/events", new { order = 1 });
        if (response.StatusCode == HttpStatusCode.ServiceUnavailable)
        {
            Interlocked.Increment(ref _refused);
            return false;
        }

        response.EnsureSuccessStatusCode();
        Interlocked.Increment(ref _accepted);
        return true;
    }

    private Instance Start(string location)
    {
        var member = ServedNode.Member("n1");
        var data = PathOf($"instance{_instances.Count}");
        File.WriteAllText($"{data}.conf", $$"""
            {{member}}
            actorcluster.archive {
              location = {{HoconWriter.Quote(location)}}
              key-file = {{HoconWriter.Quote(PathOf("key"))}}
              restore-when-empty = on
              handover-timeout = 10s
            }
            """);
        if (_instances.Count == 0)
        {
            NewCluster.PermitIfEmpty(data);
        }

        var addresses = HoconFile.Parse(member).GetConfig("actorcluster.members.n1");
        var program = new ChildProgram(OwnProcess.Command("node", "--config", $"{data}.conf", "--name", "n1", "--data", data));
        _instances.Add(new(program, addresses.GetString("client"), addresses.GetString("http")));
        return _instances[^1];
    }

    private async Task<Instance> WhenReadyAsync(Instance instance)
    {
        await instance.Program.WhenPrintedAsync("serves clients");
        await Eventually.HoldsAsync("it is ready", () => IsReadyAsync(instance));
        return instance;
    }

    private async Task<bool> IsReadyAsync(Instance instance)
    {
        using var response = await _http.GetAsync($"http://{instance.Http}/readyz");
        return response.IsSuccessStatusCode;
    }

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);

    private sealed record Instance(ChildProgram Program, string Client, string Http);
}
