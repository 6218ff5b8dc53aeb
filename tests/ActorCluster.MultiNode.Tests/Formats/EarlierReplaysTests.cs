using System.Collections.Concurrent;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Workflows;
using ActorCluster.Workflows;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.MultiNode.Tests.Formats.EarlierApplicationTests;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>
/// One worker finishes the workflows that began on 0.11.0 without a service's name, and with the defaults of 0.10 and 0.11: see
/// record-replays in ActorCluster.Tests/Formats.
/// </summary>
public sealed class EarlierReplaysTests : IAsyncLifetime
{
    private const string Done = "done";
    private const string Thrown = nameof(InvalidOperationException);
    private const string TimedOut = nameof(TaskCanceledException);

    private static readonly string[] Places = ["log", "snapshot"];
    private static readonly string[] Defaults = ["unnamed", "v10", "v11"];
    private static readonly string[] Failing = ["unnamed-failing", "v11-failing"];

    /// <summary>Each case's outputs, in the order of <see cref="Defaults"/>. Null if the recording has no such instance.</summary>
    private static readonly Dictionary<string, string?[]> Outputs = new()
    {
        ["race"] = [Done, Done, Done],
        ["refusal"] = [ErrorCodes.Refused, ErrorCodes.Refused, Done],
        ["append"] = [Done, ErrorCodes.Invalid, ErrorCodes.Invalid],
        ["append-later"] = [Done, ErrorCodes.Invalid, ErrorCodes.Invalid],
        ["timeout"] = [TimedOut, TimedOut, Done],
        ["signal"] = [null, Done, Done],
        ["rename"] = ["price 0", null, null],
        ["subclass"] = [Done, Done, nameof(JsonException)],
        ["scope"] = [Done, Thrown, Thrown],
        ["full"] = [ErrorCodes.NoSpace, Done, Done],
        ["last-full"] = [Done, Done, Done],
        ["last"] = [Done, Done, Done],
        ["last-later"] = [Done, Done, Done],
    };

    private readonly string _recorded = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly ServedNode _node = new("n1", ServedNode.Member("n1") + "actorcluster.cluster-name = spec");
    private readonly ConcurrentQueue<(string Instance, string Name)> _cleanups = [];

    public Task InitializeAsync() =>
        ZipFile.ExtractToDirectoryAsync(Path.Combine(AppContext.BaseDirectory, "Formats", "13", "replays.zip"), _recorded);

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        Directory.Delete(_recorded, recursive: true);
    }

    [Theory]
    [InlineData(Origin.Folder)]
    [InlineData(Origin.Backup)]
    public async Task Each_instance_goes_on_by_the_rules_that_it_began_with(Origin origin)
    {
        await OpenAsync(origin);
        using var host = BuildService();
        using var http = EarlierPlatformTests.HttpOf(_node, "default");
        var workflows = host.Services.GetRequiredService<DurableTaskClient>();
        var cluster = host.Services.GetRequiredService<IActorCluster>();

        await host.StartAsync();

        await Task.WhenAll(
            from place in Places
            from defaults in Defaults.Index()
            from each in Outputs
            where each.Value[defaults.Index] is not null
            select FinishAsync(workflows, http, $"{place}-{defaults.Item}-{each.Key}", each.Value[defaults.Index]!));
        foreach (var group in GroupsOf(Defaults))
        {
            await FinishCancelAsync(http, $"{group}-cancel", questions: group.EndsWith("unnamed") ? 0 : 2);
            Assert.Equal(["SeatHeld", "SeatViewed", "SeatSold"], await TypesAsync("seats", $"{group}-race"));
            Assert.Single(await TypesAsync("notes", $"{group}-last"));
            Assert.Single(await TypesAsync("notes", $"{group}-last-later"));
            Assert.Equal(1, (await cluster.Keys.GetAsync($"{group}-last-full"))?.Version);
        }

        await Task.WhenAll(GroupsOf(Failing).Select(group => FinishCancelAsync(http, $"{group}-catch", questions: 0)));
        await host.StopAsync();

        ValueTask<List<string>> TypesAsync(string topic, string key) =>
            cluster.Topics.ReadAsync(topic, key: key).Select(each => each.Type).ToListAsync();
    }

    private static string[] GroupsOf(string[] names) => [.. from place in Places from name in names select $"{place}-{name}"];

    private static async Task FinishAsync(DurableTaskClient workflows, HttpClient http, string id, string output)
    {
        if (id.EndsWith("-signal"))
        {
            (await http.PostAsync($"workflows/{id}/skip", null)).EnsureSuccessStatusCode();
            await workflows.RaiseEventAsync(id, "number", 7);
        }
        else if (id.EndsWith("-timeout"))
        {
            await workflows.RaiseEventAsync(id, "answer", "yes");
        }
        else if (id.EndsWith("-later"))
        {
            await workflows.RaiseEventAsync(id, "go", "on");
        }

        await workflows.RaiseEventAsync(id, "go", "on");
        await Eventually.HoldsAsync($"{id} ends", async () => $"{(await ShowAsync(http, id))["status"]}" != "running");
        Assert.Equal($"{id}: {output}", $"{id}: {await workflows.OutputOfAsync<string>(id)}");
    }

    private static async Task<JsonNode> ShowAsync(HttpClient http, string id) =>
        JsonNode.Parse(await http.GetStringAsync($"workflows/{id}"))!;

    /// <summary>Allows each step that the instance asks an operator for.</summary>
    private async Task FinishCancelAsync(HttpClient http, string id, int questions)
    {
        var asked = 0;
        await Eventually.HoldsAsync($"{id} is terminated", async () =>
        {
            var shown = await ShowAsync(http, id);
            if (shown["waits"]!.AsArray().Any(wait => $"{wait!["problem"]}" == "parked"))
            {
                asked++;
                (await http.PostAsync($"workflows/{id}/retry", null)).EnsureSuccessStatusCode();
            }

            return $"{shown["status"]}" == "terminated";
        });

        var cleanups = _cleanups.Where(each => each.Instance == id).Select(each => each.Name).Distinct();
        Assert.Equal($"{id}: refund notify, {questions} questions", $"{id}: {string.Join(' ', cleanups)}, {asked} questions");
    }

    private IHost BuildService()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient(EarlierPlatformTests.OptionsOf(_node, "default"));
        builder.Services.AddActorClusterService("seats");
        var code = new RecordedReplays
        {
            CleanUp = (id, name) => Task.Run(() => _cleanups.Enqueue((id, name))),
            BeforeDecision = _ => { },
            CommitLast = (context, commit) => context.CommitAsync(commit),
            IsCancel = thrown => thrown is WorkflowCanceledException,
        };
        code.AddTo(builder.Services, GroupsOf([.. Defaults, .. Failing]));
        return builder.Build();
    }

    private async Task OpenAsync(Origin origin)
    {
        if (origin == Origin.Folder)
        {
            Directory.Move(Path.Combine(_recorded, "n1"), Path.Combine(_node.Folder, "n1"));
        }
        else
        {
            var backup = Path.Combine(_recorded, "replays.backup");
            var restore = await CommandLine.RunAsync("snapshot", "restore", "--resume", backup, "--data", _node.Folder);
            Assert.True(restore.ExitCode == 0, $"{restore}");
        }

        // The pauses of the refused commits have ended by then.
        string[][] answers = [.. File.ReadLines(Path.Combine(_recorded, "answers")).Select(line => line.Split(' ', 3))];
        var last = JsonNode.Parse(answers.Single(answer => answer[1] == "workflows/log-v11-failing-catch")[2])!;
        var time = new RecordedTime((DateTimeOffset)last["createdAt"]! + TimeSpan.FromMinutes(5));
        await _node.StartAsync("actorcluster.workflows.worker-timeout = 3s", time);
        await _node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await EarlierPlatformTests.CompareAsync(_node, "default", answers);
    }
}
