using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Xunit;
using static ActorCluster.MultiNode.Tests.Harness.MemberCommands;

namespace ActorCluster.MultiNode.Tests.Runtime;

/// <summary>The nodes begin in the past. Then their machine wakes from a sleep, or its clock is set, as after a guest's pause.</summary>
public sealed class MachineSleepTests : IAsyncLifetime
{
    private const int NightHours = 8;
    private const int MonthHours = 30 * 24;

    /// <summary>During a sleep, CLOCK_REALTIME and CLOCK_BOOTTIME go on, and CLOCK_MONOTONIC stands still.</summary>
    private const string Clocks = """
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>
        int clock_gettime(clockid_t id, struct timespec *now) {
            int result = syscall(SYS_clock_gettime, id, now);
            if (id == CLOCK_REALTIME && access(FOLDER "/slept", F_OK) && access(FOLDER "/set", F_OK)) now->tv_sec -= HOURS * 3600;
            if (id == CLOCK_BOOTTIME && !access(FOLDER "/slept", F_OK)) now->tv_sec += HOURS * 3600;
            return result;
        }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-test-");
    private readonly List<MemberProcess> _nodes = [];

    [FactNeeding("cc")]
    public Task A_single_node_has_the_right_time_after_a_pause_of_a_night() => AssertCatchesUpAsync(nodes: 1, NightHours, "set");

    [FactNeeding("cc"), Long]
    public Task Three_nodes_have_the_right_time_after_a_pause_of_a_night() => AssertCatchesUpAsync(nodes: 3, NightHours, "set");

    [FactNeeding("cc"), Long]
    public Task Three_nodes_have_the_right_time_after_a_sleep_of_a_month() => AssertCatchesUpAsync(nodes: 3, MonthHours, "slept");

    [FactNeeding("cc"), Long]
    public async Task A_clock_that_is_set_a_month_ahead_is_ignored()
    {
        await StartAsync(nodes: 1, MonthHours);

        _folder.CreateSubdirectory("set");
        await PublishAsync(_nodes[0]);

        Assert.Equal([MonthHours], await AgesInHoursAsync());
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        _folder.Delete(recursive: true);
    }

    private static Task<ToolResult> PublishAsync(MemberProcess node, params string[] options) =>
        ToolAsync(0, ["publish", "t", "1", "--endpoints", node.Client, .. options]);

    private async Task AssertCatchesUpAsync(int nodes, int hours, string change)
    {
        await StartAsync(nodes, hours);
        await PublishAsync(_nodes[0]);
        await PublishAsync(_nodes[0], "--deliver-at", $"{DateTime.UtcNow:s}Z");
        Assert.Equal([hours], await AgesInHoursAsync());

        _folder.CreateSubdirectory(change);
        await Eventually.HoldsAsync("the delayed event is delivered", async () => (await AgesInHoursAsync()).Count == 2);
        await Task.WhenAll(_nodes.Select(node => PublishAsync(node)));

        Assert.Equal(new int[nodes], (await AgesInHoursAsync())[2..]);
    }

    private async Task StartAsync(int nodes, int hours)
    {
        var clocks = await PreloadedLibrary.CompileAsync(_folder.FullName, $"#define HOURS {hours}\n{Clocks}");
        foreach (var name in Enumerable.Range(1, nodes).Select(number => $"n{number}"))
        {
            var node = new MemberProcess(_folder.CreateSubdirectory(name).FullName, name);
            var founder = _nodes.FirstOrDefault()?.Client;
            _nodes.Add(node);
            if (founder is not null)
            {
                string[] addresses = ["--remoting", node.Remoting, "--client", node.Client, "--http", node.Http];
                await ToolAsync(0, ["member", "add", name, .. addresses, "--endpoints", founder]);
            }

            node.Start(founder, clocks);
            await VotesAsync(node.Client, name);
        }
    }

    private async Task<List<int>> AgesInHoursAsync()
    {
        using var http = new HttpClient();
        var page = await http.GetFromJsonAsync<JsonNode>($"http://{_nodes[0].Http}/v1/topics/t/events?stream=false&from=1");
        return [.. page!["events"]!.AsArray().Select(each => (int)(DateTimeOffset.UtcNow - (DateTimeOffset)each!["at"]!).TotalHours)];
    }
}
