using System.Buffers;
using System.Diagnostics;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Core.Kafka;
using ActorCluster.Hocon;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Offline;
using ActorCluster.Server.Nodes;
using ActorCluster.Settings;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Hosting;

/// <summary>A node with the heap of a 512 MiB container, and clients that create things without end.</summary>
[Collection(nameof(RunsAlone))]
public sealed class SmallHeapTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Clients = 8;
    private const int Spaces = 32;
    private const int TopicsOfGroup = 200;

    private static readonly string Large = new('x', 1_000_000);

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly string _member = $"{ServedNode.Member("n1")}actorcluster.members.n1.kafka = \"127.0.0.1:{FreePorts.Take(1)[0]}\"\n";
    private Process _process = null!;
    private ActorClusterClient _client = null!;

    private MemberSettings Self => field ??= NodeSettings.Read(HoconFile.Parse(_member), new("n1")).Self;

    public Task InitializeAsync() => StartAsync();

    public async Task DisposeAsync()
    {
        await KillAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    [Long]
    public async Task Each_kind_is_refused_by_name_and_the_node_restarts_and_makes_room()
    {
        await ForEachAsync(TopicsOfGroup, i => _client.Topics.PublishAsync($"base{i}", NewEvent.Of("", "", "1")));
        await FillAsync("partitions", i => CreatePartitionsAsync($"t{i}"), i => _client.Topics.DeleteAsync($"t{i}"));
        await FillAsync(
            "offsets of Kafka groups", CommitAsync, i => CallAsync<DeleteGroupsResponse>(42, 0, new DeleteGroupsRequest([GroupOf(i)])));
        await FillAsync("registers", i => _client.Registers.SetAsync($"r{i}", Large), i => _client.Registers.DeleteAsync($"r{i}"));
        await _client.Auth.AddRoleAsync("role");
        await FillAsync(
            "users and roles",
            i => _client.Auth.GrantPermissionAsync("role", new(PermittedAccess.Read, $"{i}{Large}")),
            i => _client.Auth.RevokePermissionAsync("role", $"{i}{Large}"));
    }

    [Fact]
    [Long]
    public async Task Many_spaces_share_the_heap_for_their_events_and_their_groups()
    {
        for (var i = 0; i < Spaces; i++)
        {
            await _client.Spaces.CreateAsync($"s{i}");
        }

        await ForEachAsync(Spaces * 10, i => SpaceOf(i).Topics.PublishAsync("t", NewEvent.Of("", "", Large)));
        await _client.Topics.PublishAsync("t", NewEvent.Of("", "", "1"));

        var filter =
            new GroupSettings { Filter = new() { Types = [.. Enumerable.Repeat(string.Join('*', new string('a', 1000).ToArray()), 20)] } };
        await FillAsync(
            "consumer groups",
            i => SpaceOf(i).Topics.ConfigureGroupAsync("empty", $"g{i}", filter),
            i => SpaceOf(i).Topics.DeleteGroupAsync("empty", $"g{i}"));
    }

    private static Task ForEachAsync(int count, Func<int, Task> work) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = Clients }, async (i, _) => await work(i));

    private static string GroupOf(int number) => $"{number}".PadRight(255, 'g');

    private IActorCluster SpaceOf(int number) => _client.InSpace($"s{number % Spaces}");

    private async Task FillAsync(string kind, Func<int, Task> create, Func<int, Task> delete)
    {
        var began = Stopwatch.GetTimestamp();
        List<int> created = [];
        Exception? refusal = null;
        for (var next = 0; refusal is null; next += Clients)
        {
            var failures = await Task.WhenAll(Enumerable.Range(next, Clients).Select(i => Record.ExceptionAsync(() => create(i))));
            created.AddRange(Enumerable.Range(next, Clients).Where(i => failures[i - next] is null));
            refusal = failures.FirstOrDefault(failure => failure is not null);
        }

        Assert.True(Regex.IsMatch(refusal.Message, $"{kind}.*actorcluster.memory.state-bytes"), $"{kind}: {refusal.Message}");
        await _client.Keys.PutAsync("kind", kind);

        await KillAsync();
        await StartAsync();

        Assert.Equal(kind, (await _client.Keys.GetAsync("kind"))!.Value.ToString());
        await ForEachAsync(created.Count, i => delete(created[i]));
        await create(0);
        await delete(0);
        output.WriteLine($"{created.Count} {kind} in {Stopwatch.GetElapsedTime(began)}");
    }

    private async Task CreatePartitionsAsync(string name)
    {
        var response =
            await CallAsync<CreateTopicsResponse>(19, 1, new CreateTopicsRequest([new(name, 1000, 1, [], [])], 60_000, false));
        Assert.True(response.Topics[0].Error == KafkaError.None, response.Topics[0].Message);
    }

    /// <summary>Kafka's response has no room for a cause, so the node's status gives it.</summary>
    private async Task CommitAsync(int group)
    {
        var offsets = Enumerable.Range(0, TopicsOfGroup).Select(i => new OfTopic<OffsetToCommit>($"base{i}", [new(0, 0)]));
        var response = await CallAsync<OffsetCommitResponse>(8, 2, new OffsetCommitRequest(GroupOf(group), -1, "", null, -1, [.. offsets]));
        if (response.Topics[0].Partitions[0].Error != KafkaError.None)
        {
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            Assert.Fail(await http.GetStringAsync($"http://{Self.Http}/status"));
        }
    }

    private async Task<T> CallAsync<T>(short key, short version, object request)
    {
        var writer = new FrameWriter();
        Layout.Write(new RequestHeader(key, version, 1, ""), writer, 0);
        Layout.Write(request, writer, version);
        var frame = new ArrayBufferWriter<byte>();
        writer.CopyTo(frame);
        using var socket = new TcpClient();
        await socket.ConnectAsync("127.0.0.1", Self.Kafka!.Value.Port);
        await socket.GetStream().WriteAsync(frame.WrittenMemory);
        var head = new byte[2 * sizeof(int)];
        await socket.GetStream().ReadExactlyAsync(head);
        var body = new byte[new FrameReader(head).Number<int>() - sizeof(int)];
        await socket.GetStream().ReadExactlyAsync(body);
        return (T)Layout.Read(typeof(T), new FrameReader(body), version);
    }

    private async Task StartAsync()
    {
        var file = Path.Combine(_folder, "n1.conf");
        await File.WriteAllTextAsync(file, $"{_member}actorcluster.requests.timeout = 60s");
        NewCluster.PermitIfEmpty(_folder);
        var start = OwnProcess.Command("node", "--config", file, "--name", "n1", "--data", _folder);
        start.Environment["DOTNET_GCHeapHardLimit"] = $"{384 << 20:x}";
        start.RedirectStandardOutput = true;
        _process = Process.Start(start)!;
        Assert.True(await _process.PrintsAsync("serves Kafka clients"));
        _ = _process.StandardOutput.BaseStream.CopyToAsync(Stream.Null);
        _client = new(Self.Client.ToString(), 2 * ServedNode.Patience);
    }

    private async Task KillAsync()
    {
        await _client.DisposeAsync();
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
