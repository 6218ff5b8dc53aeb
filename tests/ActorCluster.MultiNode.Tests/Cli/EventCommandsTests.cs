using ActorCluster.Server.Nodes;
using ActorCluster.Tests.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary><c>publish</c> and <c>subscribe</c> against nodes with scripted answers.</summary>
public sealed class EventCommandsTests
{
    private const string Handed = """{"events": [{"offset":1}], "busyWith": null, "generation": 1, "redeliverAfterMs": 30000}""";

    [Theory]
    [InlineData("", 200, "", "id: 1\ndata: {\"offset\":1}\n\n")]
    [InlineData("", 503, "{}", "id: 1\ndata: {\"offset\":1}\n\n")]
    [InlineData(" --group g --shared", 200, """{"events": [], "generation": 1, "redeliverAfterMs": 0, "noLeader": true}""", Handed)]
    [InlineData(" --group g --shared", 503, "{}", Handed)]
    [InlineData(" --group g --exclusive", 503, "{}", Handed)]
    [InlineData(" --group g --shared", 502, "<html>", Handed)]
    [InlineData(" --group g --exclusive", 502, "<html>", Handed)]
    [InlineData(" --group g --exclusive", 200, """{"events": [], "busyWith": null, "noLeader": true}""", Handed)]
    public async Task A_subscriber_leaves_a_node_that_cannot_serve_it(string options, int status, string useless, string useful)
    {
        var asked = 0;
        await using var cut = await ScriptedNode.StartAsync(context => context.Request.Path == "/livez"
            ? Volatile.Read(ref asked) == 0 ? Task.CompletedTask : new TaskCompletionSource().Task.WaitAsync(context.RequestAborted)
            : ScriptedNode.Json(Interlocked.Increment(ref asked) == 1 ? status : 400, useless)(context));
        await using var well = await ScriptedNode.StartAsync(ScriptedNode.Json(200, useful));
        var run = await CommandLine.RunAsync($"subscribe t --count 1 -e {cut.Address},{well.Address}{options}".Split(' '));
        Assert.Equal((0, "{\"offset\":1}"), (run.ExitCode, run.Output.Trim()));
    }

    [Fact]
    public async Task The_list_of_groups_warns_of_one_that_fails()
    {
        const string Counts = """ "position": 6, "lag": 1, "deadLetters": 0, "missed": 0, "members": [] """;
        var answer = $$"""{"groups": [{"group": "well", {{Counts}} }, {"group": "ill", "failing": {"offset": 7}, {{Counts}} }]}""";
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(200, answer));
        var run = await CommandLine.RunAsync("group", "list", "t", "-e", node.Address);
        Assert.Contains("group 'ill' of topic 't' has failed at offset 7", run.Error);
        Assert.DoesNotContain("well", run.Error);
    }

    [Theory]
    [InlineData("""{"key": "b"}""", "must be an object with \"data\"")]
    [InlineData("""{"kye": "b", "data": 2}""", "\"kye\" is not known")]
    [InlineData("""{"data": "aGk=", "headers": {"ce-datacontenttype": "text/plain"}}""", "is a CloudEvent")]
    [InlineData("""{"data": 1, "data": 2}""", "twice")]
    [InlineData("// the end", "it is not JSON")]
    public async Task Publish_sends_the_envelopes_before_a_wrong_one_with_their_own_keys(string wrong, string cause)
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(201, """{"firstOffset": 1, "lastOffset": 1}"""));
        var publish = $"publish t --envelope --type placed --header a=1 -e {node.Address}".Split(' ');
        var run = await CommandLine.RunAsync(
            publish, """{"offset": 9, "key": 7, "headers": {"b": "2"}, "data": 1.50}""" + $"\r\n\r\n{wrong}");

        Assert.EndsWith("""{"type":"placed","key":"7","headers":{"a":"1","b":"2"},"data":1.50}""", Assert.Single(node.Calls));
        Assert.True(run.ExitCode == 2 && run.Error.Contains("event 2") && run.Error.Contains(cause), run.ToString());
    }

    [Fact]
    public async Task A_subscriber_without_a_group_ends_before_its_output_is_read()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Stream("id: 1\ndata: 1\n\nid: 2\ndata: 2\n\n"));
        var start = OwnProcess.Command("subscribe", "t", "--count", "2", "-e", node.Address);
        start.RedirectStandardOutput = true;
        using var subscriber = System.Diagnostics.Process.Start(start)!;
        try
        {
            await subscriber.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
            Assert.Equal("1\n2\n", (await subscriber.StandardOutput.ReadToEndAsync()).ReplaceLineEndings("\n"));
        }
        finally
        {
            subscriber.Kill();
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData(" --group g --shared")]
    [InlineData(" --group g --exclusive")]
    public async Task A_subscriber_ends_if_its_only_endpoint_loses_every_request(string options)
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Lose);
        var run = await CommandLine.RunAsync($"subscribe t --timeout 1s -e {node.Address}{options}".Split(' '));
        Assert.Equal(1, run.ExitCode);
    }

    [FactNeeding("linux")]
    public async Task A_member_that_cannot_write_its_output_ends_without_asking_for_the_events_again()
    {
        var refusal = ScriptedNode.Json(400, "{}");
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(200, Handed), refusal);
        var own = OwnProcess.Command($"subscribe t --group g --shared -e {node.Address}".Split(' '));
        var run = await Tool.RunInShellAsync("exec \"$@\" >/dev/full", own);
        Assert.Equal((1, 1), (run.ExitCode, node.Calls.Count(call => call.Contains("/receive"))));
        Assert.Contains("the output cannot be written", run.Error);
    }

    [FactNeeding("unix")]
    [Long]
    public async Task A_member_whose_reader_has_gone_does_not_wait_for_a_leader()
    {
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Json(200, Handed), ScriptedNode.Json(503, """{"error": "no leader", "code": "unavailable"}"""));
        var own = OwnProcess.Command($"subscribe t --group g --shared -e {node.Address}".Split(' '));
        var run = await Tool.RunInShellAsync("\"$@\" | head -n 1", own);
        Assert.Equal("{\"offset\":1}", run.Output.Trim());
        Assert.DoesNotContain("error", run.Error);
    }

    [Fact]
    public async Task A_sharing_member_neither_completes_nor_refuses_what_it_has_not_printed()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(200, Handed.Replace("1}]", "1}, {\"offset\":2}]")));
        var run = await CommandLine.RunAsync($"subscribe t --group g --shared --count 1 -e {node.Address}".Split(' '));
        Assert.Equal((0, "{\"offset\":1}"), (run.ExitCode, run.Output.Trim()));
        Assert.Contains("\"offsets\": [ \"1\" ]", Assert.Single(node.Calls, call => call.Contains("/Acknowledge")));
        Assert.DoesNotContain(node.Calls, call => call.Contains("/refuse") || (call.Contains("/release") && !call.Contains("[2]")));
    }

    [Fact]
    public async Task Publish_sends_a_text_without_escapes()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(201, """{"firstOffset": 1, "lastOffset": 1}"""));
        await CommandLine.RunAsync("publish", "t", "Жук<🍵>", "-e", node.Address);
        Assert.Contains("\"data\":\"Жук<🍵>\"", Assert.Single(node.Calls));
    }

    [Fact]
    public async Task An_exclusive_member_prints_no_more_than_its_count_of_the_events_that_it_still_held()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(200, Handed.Replace("1}]", "1}, {\"offset\":2}]")));
        var run = await CommandLine.RunAsync($"subscribe t --group g --exclusive --count 1 -e {node.Address}".Split(' '));
        Assert.Equal("{\"offset\":1}", run.Output.Trim());
        Assert.EndsWith("\"offset\":1}", Assert.Single(node.Calls, call => call.Contains("/ack")));
    }

    [Fact]
    [Long]
    public async Task A_subscriber_that_has_lost_its_first_call_waits_for_the_node_to_return()
    {
        var lost = new TaskCompletionSource();
        var node = await ScriptedNode.StartAsync(context =>
        {
            lost.TrySetResult();
            return ScriptedNode.Lose(context);
        });
        string[] subscribe = ["subscribe", "t", "--timeout", "3s", "-e", node.Address];
        var waiting = CommandLine.RunAsync(subscribe);
        await lost.Task;
        await node.DisposeAsync();

        Assert.Matches("(?s)going on.*error: .*refused", (await waiting).Error);
        Assert.StartsWith("error: ", (await CommandLine.RunAsync(subscribe)).Error);
    }

    [Fact]
    [Long]
    public async Task A_member_waits_for_a_leader_beyond_its_timeout()
    {
        // The pauses after eight failures add up to more than two seconds.
        var refusals = Enumerable.Repeat(ScriptedNode.Json(503, """{"error": "no leader", "code": "unavailable"}"""), 9);
        await using var node = await ScriptedNode.StartAsync([.. refusals, ScriptedNode.Json(200, Handed)]);
        var run = await CommandLine.RunAsync($"subscribe t --group g --shared --count 1 --timeout 2s -e {node.Address}".Split(' '));
        Assert.Equal((0, "connection lost (no leader); going on"), (run.ExitCode, run.Error.Trim()));
    }

    [Theory]
    [InlineData("group redrive t g", """{"count": 1, "gone": 2}""", "warning: 2 more could not be redriven")]
    [InlineData(
        "publish t 1 --id z --put a=2",
        """{"results": [{"txn": {"succeeded": true}}, {"published": {"offsets": ["1"], "duplicates": 1}}]}""",
        "warning: the key is written, but 1 of the events had a known ID")]
    public async Task A_command_warns_of_events_that_it_left_out(string command, string answer, string warning)
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(200, answer));
        var run = await CommandLine.RunAsync($"{command} -e {node.Address}".Split(' '));
        Assert.Equal((0, "1"), (run.ExitCode, run.Output.Trim()));
        Assert.StartsWith(warning, run.Error);
    }

    [Fact]
    public async Task A_subscriber_waits_for_a_node_that_has_not_read_its_log_yet()
    {
        await using var node =
            await ScriptedNode.StartAsync(ScriptedNode.EventOf("a", 1), ScriptedNode.Json(503, "{}"), ScriptedNode.EventOf("a", 2));
        var run = await CommandLine.RunAsync("subscribe", "t", "--count", "2", "-e", node.Address);
        Assert.True(run.ExitCode == 0, run.ToString());
    }

    [Fact]
    public async Task A_subscriber_ends_in_a_restored_cluster()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.EventOf("a", 1), ScriptedNode.EventOf("b", 2));
        var run = await CommandLine.RunAsync("subscribe", "t", "--count", "2", "-e", node.Address);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("another cluster", run.Error);
    }

    [Fact]
    public async Task A_table_shows_the_longest_names_whole()
    {
        var (topic, group) = (new string('t', 200), new string('g', 200));
        var answer =
            $$"""{"groups": [{"group": "{{group}}", "position": 11, "lag": 22, "deadLetters": 33, "missed": 44, "members": []}]}""";
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(200, answer));
        var run = await CommandLine.RunAsync("group", "list", topic, "-e", node.Address);
        Assert.Matches($"{topic} +{group} +11 +22 +33 +44", run.Output);
    }

    [Fact]
    [Long]
    public async Task A_member_goes_on_after_a_request_that_was_not_answered_in_time()
    {
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Json(200, Handed), context => new TaskCompletionSource().Task.WaitAsync(context.RequestAborted),
            ScriptedNode.Json(200, "{}"), ScriptedNode.Json(200, "{}"));
        var command = $"subscribe t --group g --shared --count 1 --timeout 8s -e {node.Address}";
        var run = await CommandLine.RunAsync(command.Split(' '));
        Assert.Equal((0, 2), (run.ExitCode, node.Calls.Count(call => call.Contains("/Acknowledge"))));
    }

    [Fact]
    public async Task An_exclusive_member_repeats_a_lost_acknowledgement()
    {
        await using var node =
            await ScriptedNode.StartAsync(ScriptedNode.Json(200, Handed), ScriptedNode.Lose, ScriptedNode.Json(200, "{}"));
        var run = await CommandLine.RunAsync($"subscribe t --group g --exclusive --count 1 -e {node.Address}".Split(' '));
        Assert.Equal((0, 2), (run.ExitCode, node.Calls.Count(call => call.Contains("/ack"))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Long]
    public async Task A_sharing_member_goes_on_extending_after_a_passing_failure(bool isSilence)
    {
        // Nobody reads the output, and the event is larger than any pipe.
        var large = Handed.Replace("30000", "300").Replace("\"offset\":1", $"\"offset\":1,\"data\":\"{new string('x', 200_000)}\"");
        var failure = isSilence
            ? context => new TaskCompletionSource().Task.WaitAsync(context.RequestAborted)
            : ScriptedNode.Json(503, "{}");
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(200, large), failure, ScriptedNode.Json(200, "{}"));
        var start = OwnProcess.Command("subscribe", "t", "--group", "g", "--shared", "--timeout", "8s", "-e", node.Address);
        start.RedirectStandardOutput = true;
        using var consumer = System.Diagnostics.Process.Start(start)!;
        try
        {
            await Eventually.HoldsAsync("it extends again", () => node.Calls.Count(call => call.Contains("/extend")) > 1);
        }
        finally
        {
            consumer.Kill();
        }
    }

    [Theory]
    [InlineData("{\"a\": NaN}\n{\"a\": 1,}\n", "warning: event 1 of the input is published as text, because it is not JSON: 'NaN'")]
    [InlineData("// exported\n{\"a\": 1}\n", "warning: event 1 of the input is published as text, because it is not JSON: JSON has no")]
    [InlineData("[INFO] ready\n7\n{braces}\n", null)]
    public async Task Publish_warns_once_of_text_that_was_meant_as_JSON(string input, string? warning)
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(201, """{"firstOffset": 1, "lastOffset": 1}"""));
        var run = await CommandLine.RunAsync(["publish", "t", "-e", node.Address], input);
        Assert.Equal((0, warning is null ? 0 : 1), (run.ExitCode, run.Error.Count('\n')));
        Assert.StartsWith(warning ?? "", run.Error);
    }

    [Fact]
    public async Task An_argument_that_begins_with_an_at_sign_names_no_file()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(201, """{"firstOffset": 1, "lastOffset": 1}"""));
        var run = await CommandLine.RunAsync("publish", "t", "@ann", "--key", "@bob", "-e", node.Address);
        Assert.Equal(0, run.ExitCode);
        Assert.Matches("\"key\":\"@bob\".*\"data\":\"@ann\"", Assert.Single(node.Calls));
    }

    [Theory]
    [InlineData("--id=x", 0, "7")]
    [InlineData("--key=x", 1, "may or may not be published")]
    public async Task Publish_repeats_a_lost_request_only_if_its_events_have_IDs(string option, int exitCode, string output)
    {
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Lose, ScriptedNode.Json(201, """{"firstOffset": 7, "lastOffset": 7}"""));
        var run = await CommandLine.RunAsync("publish", "t", "1", option, "-e", node.Address);
        Assert.Equal((exitCode, 2 - exitCode), (run.ExitCode, node.Calls.Count));
        Assert.Contains(output, exitCode == 0 ? run.Output : run.Error);
    }

    [Fact]
    public async Task A_repeated_request_that_is_refused_still_publishes_the_lines_before_the_bad_one()
    {
        var good = ScriptedNode.Json(201, """{"firstOffset": 7, "lastOffset": 7}""");
        var bad = ScriptedNode.Json(400, """{"code": "invalid", "error": "no good"}""");
        IEnumerable<string> calls = [];
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Lose, context => (calls.Last().Contains("second") ? bad : good)(context));
        calls = node.Calls;
        var run = await CommandLine.RunAsync(["publish", "t", "--id=x", "-e", node.Address], "first\nsecond\n");
        Assert.Equal((2, "7"), (run.ExitCode, run.Output.Trim()));
    }
}
