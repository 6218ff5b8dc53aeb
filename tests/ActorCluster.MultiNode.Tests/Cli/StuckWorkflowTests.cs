using System.Text.Json.Nodes;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.MultiNode.Tests.Workflows;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>An operator finds out why instances are stuck, and gets them moving.</summary>
public sealed class StuckWorkflowTests : IAsyncLifetime
{
    private ServedNode _node = null!;
    private StuckWorkflows _workflows = null!;
    private string[] _options = [];

    public async Task InitializeAsync()
    {
        _node = await ServedNode.AloneAsync("actorcluster.auth.bcrypt-cost = 4");
        _workflows = await StuckWorkflows.StartAsync(_node.Client);
    }

    public async Task DisposeAsync()
    {
        await _workflows.DisposeAsync();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task Each_instance_says_what_it_waits_for_and_is_brought_to_its_end()
    {
        await _workflows.StartAllAsync();
        await _workflows.StartJobAsync("two", "two");

        await ShowsAsync("task 0: activity 'Chrage', which no connected worker offers (since 20", "show", "misspelled");
        await ShowsAsync("activity 'Hangs', running on worker 127.0.0.1:", "show", "hung");
        await ShowsAsync($"failed 3 times, last with System.IO.IOException: {StuckWorkflows.Error} (until 20", "show", "retrying");
        await ShowsAsync("it has received the event 'aproved' and has taken no step since", "show", "event");
        await ShowsAsync("the lock of entity '@account@7', which is locked by instance 'holder'", "show", "locked");
        await ShowsAsync("task 1: activity 'B'", "show", "two");
        Assert.Matches("retrying +Job +running .* retrying +a retry of activity 'Fails'", await OutputAsync("list", "--problem", "any"));
        Assert.Matches("@account@7 .* 1 +holder", await OutputAsync("entities", "--locked"));
        Assert.Matches("(?s)locked by +holder.*state +5", await OutputAsync("entity", "@account@7"));
        Assert.Equal("event", ExportedHistory.Parse(await OutputAsync("export", "event")).InstanceId);
        Assert.Equal(2, (await OutputAsync("export", "--name", "Job", "--limit", "2")).Trim().Split('\n').Length);

        Assert.Contains("task 0 is 'A'; task 1 is 'B'", (await RunAsync("skip", "two")).Error);
        Assert.Contains("no such open activity", (await RunAsync("fail", "two", "--task", "7")).Error);
        await OutputAsync("skip", "two", "--task", "1", "--result", "\"b\"");
        await OutputAsync("skip", "two", "--activity", "A", "--result", "\"a\"");
        Assert.Equal("ab", await _workflows.Client.OutputOfAsync<string>("two"));
        await OutputAsync("fail", "misspelled", "--reason", "no such thing");
        Assert.Contains("no such thing", (await _workflows.Client.EndOfAsync("misspelled")).FailureDetails!.ErrorMessage);
        await OutputAsync("retry", "hung");
        await Eventually.HoldsAsync("it runs again", () => _workflows.Calls.Count(call => call == "hung Hangs") == 2);
        Assert.Matches("activity +Fails +retrying +3 .*IOException", await OutputAsync("steps", "retrying"));
        await OutputAsync("skip", "retrying", "--result", "\"by hand\"", "--reason", "phoned");
        Assert.Equal("by hand", await _workflows.Client.OutputOfAsync<string>("retrying"));
        Assert.Matches("activity +Fails +skipped .*phoned.*by hand", await OutputAsync("steps", "retrying"));
        Assert.Matches("activity +Chrage +failed .*no such thing", await OutputAsync("steps", "misspelled"));
        await OutputAsync("cancel", "event");
        await _workflows.Client.ReachesAsync("event", OrchestrationRuntimeStatus.Terminated);
        Assert.Contains("event Undo", _workflows.Calls);
        Assert.Matches("canceled +activity 'Undo' completed", await OutputAsync("show", "event"));
    }

    [Fact]
    public async Task A_filter_changes_all_that_it_matches_and_a_dry_run_nothing()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(number => _workflows.StartJobAsync($"f{number}", "failing")));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(number => _workflows.Client.EndOfAsync($"f{number}")));
        await _workflows.StartJobAsync("hung", "hung");
        await _workflows.StartJobAsync("retrying", "retrying");
        await ShowsAsync("failed 3 times", "show", "retrying");
        await ShowsAsync("running on worker", "show", "hung");
        _workflows.IsFixed = true;

        Assert.Contains("or --all", (await RunAsync("terminate")).Error);
        Assert.Contains("the filter prefix is empty", (await RunAsync("terminate", "--name", "Job", "--prefix", "")).Error);
        Assert.Contains("for many instances", (await RunAsync("terminate", "hung", "--dry-run")).Error);
        Assert.EndsWith("would be terminated: 2 of 2 matching instances\n", await OutputAsync("terminate", "--all", "--dry-run"));
        Assert.Contains("f1 would be rewound", await OutputAsync("rewind", "--name", "Job", "--dry-run"));
        Assert.Contains("only a failed instance", await OutputAsync("rewind", "--status", "running"));
        Assert.EndsWith("rewound: 3 of 3 matching instances\n", await OutputAsync("rewind", "--prefix", "f"));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(number => _workflows.Client.OutputOfAsync<string>($"f{number}")));

        Assert.EndsWith("retried: 1 of 2 matching instances\n", await OutputAsync("retry", "--all"));
        await _workflows.Client.OutputOfAsync<string>("retrying");
        Assert.Single(_workflows.Calls, call => call == "hung Hangs");
        Assert.StartsWith("hung is retried", await OutputAsync("retry", "--activity", "Hangs"));
        Assert.StartsWith("hung is terminated", await OutputAsync("terminate", "--name", "Job"));
    }

    [Fact]
    [Long]
    public async Task A_named_space_has_its_own_waits_changes_and_warnings()
    {
        Assert.Equal(0, (await CommandLine.RunAsync("space", "create", "shop", "-e", _node.Client)).ExitCode);
        await using var shop = await StuckWorkflows.StartAsync(_node.Client, "shop");
        await shop.StartJobAsync("a", "misspelled");
        await _workflows.StartJobAsync("a", "event");

        await ShowsAsync("activity 'Chrage'", "show", "a", "--space", "shop");
        await Eventually.HoldsAsync("the space warns", async () =>
            (await CommandLine.RunAsync("space", "list", "-e", _node.Client)).Output.Contains("offers activity 'Chrage'"));
        Assert.Contains("Chrage", await OutputAsync("export", "--space", "shop"));
        Assert.EndsWith("1 of 1 matching instance\n", await OutputAsync("terminate", "--all", "--space", "shop"));
        await ShowsAsync("an external event", "show", "a");
    }

    [Fact]
    [Long]
    public async Task A_change_of_many_pages_reaches_every_instance_once()
    {
        await Parallel.ForAsync(0, 1200, new ParallelOptions { MaxDegreeOfParallelism = 50 }, async (_, stop) =>
            await _workflows.Client.ScheduleNewOrchestrationInstanceAsync("Unknown", stop));

        var reply = JsonNode.Parse(await OutputAsync("terminate", "--problem", "unserved", "-o", "json"))!;

        Assert.Equal(1200, (int)reply["changed"]!);
        Assert.Equal(1200, reply["workflows"]!.AsArray().Count);
        Assert.DoesNotContain("Unknown", await OutputAsync("list", "--status", "pending"));
    }

    [Fact]
    [Long]
    public async Task Problems_reach_status_and_metrics_and_a_restricted_user_learns_nothing_of_others()
    {
        await _workflows.StartAllAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        await WarnsAsync("no connected worker offers activity 'Chrage'");
        await WarnsAsync("1 workflow instance keeps retrying");
        var metrics = await http.GetStringAsync($"http://{_node.Http}/metrics");
        Assert.Matches("actorcluster_workflow_problems\\{.*problem=\"retrying\".*} 1", metrics);
        Assert.Matches("actorcluster_workflow_queue_age_seconds\\{.*name=\"Chrage\".*} [1-9]", metrics);
        Assert.Matches("actorcluster_workflow_activity_age_seconds\\{.*name=\"Hangs\".*} [1-9]", metrics);
        await OutputAsync("terminate", "retrying");
        await Eventually.HoldsAsync(
            "the warning goes", () => !_node.Node.Replica.Status().Warnings.Any(each => each.Contains("keeps retrying")));

        await _node.Node.AddUserAsync("clerk", TestUsers.Permission("readwrite +workflows/Job"));
        await _node.Node.AddUserAsync("monitor", TestUsers.Permission("read +metrics"));
        await _node.Node.EnableAuthAsync();
        await File.WriteAllTextAsync(Path.Combine(_node.Folder, "password"), TestUsers.Password);
        _options = ["--user", "monitor", "--password-file", Path.Combine(_node.Folder, "password")];
        await WarnsAsync("no connected worker offers some work");
        _options[1] = "clerk";
        await WarnsAsync("needs read permission for '+metrics'");
        Assert.Contains("locked by another instance", await OutputAsync("show", "locked"));
        Assert.Contains("permission", (await RunAsync("entity", "@account@7")).Error);
        Assert.Contains("permission", (await RunAsync("terminate", "--name", "Job")).Error);

        Task WarnsAsync(string text) => Eventually.HoldsAsync($"the status says: {text}", async () =>
            (await CommandLine.RunAsync(["status", "-e", _node.Client, .. _options])).Output.Contains(text));
    }

    private Task ShowsAsync(string text, params string[] arguments) =>
        Eventually.HoldsAsync($"{string.Join(' ', arguments)} says: {text}", async () => (await OutputAsync(arguments)).Contains(text));

    private async Task<string> OutputAsync(params string[] arguments)
    {
        var run = await RunAsync(arguments);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Output;
    }

    private Task<ToolResult> RunAsync(params string[] arguments) =>
        CommandLine.RunAsync(["workflow", .. arguments, "-e", _node.Client, .. _options]);
}
