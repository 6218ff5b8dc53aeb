using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Tests.Client;
using ActorCluster.Tests.Harness;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

[Collection(nameof(CommandLineNode))]
public sealed class TopicFileTests(CommandLineNode shared) : IDisposable
{
    private const string First = """{"key" : "Zoë", "version" : 1, "at" : "2020-02-03T05:05:06.123456+01:00", "data" : {"t": "a\nb"}}""";
    private const string Second = """{"key" : "Zoë", "version" : 2, "at" : "2021-02-03 04:05:06+00", "data" : 2, "backslash" : "\\"}""";

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly string _topic = $"t{Guid.NewGuid():N}";
    private readonly ActorClusterClient _client = new(shared.Node.Client);

    private static Dictionary<string, string> WrongInputs => new()
    {
        { $"   json_build_object   \n-----------\n {First}\n(1 row)\n", "line 1: 'json_build_object' is not an event. If it is a header" },
        { $"{First}\n\n(1 row)\n", "line 3: '(1 row)' is not an event" },
        { Second.Replace(@"\", @"\\"), "line 1: its backslashes are doubled" },
        { """{"data": "a \\"b\\""}""", "line 1: its backslashes are doubled" },
        { $"\"{First.Replace("\"", "\"\"")}\"", "line 1: it is quoted, as in a CSV file" },
        { $"[{First}]", "line 1: it must be an object" },
        { "{\n  \"data\": 1\n}", "line 1: the input is formatted JSON" },
        { $"{First}\r\n{Second[..40]}", "line 2: it is not JSON, or is cut off" },
        { """{"data": 1, "timestamp": "2020-02-03T04:05:06Z"}""", "line 1: \"timestamp\" is not known" },
        { """{"data": 1, "at": "2020-02-03T04:05:06"}""", "line 1: \"at\" is '2020-02-03T04:05:06': give a time with its zone" },
        { """{"data": 1, "headers": {"actorcluster-original-at": "x"}}""", "line 1: the header \"actorcluster-original-at\" is 'x'" },
        { """{"data": 1, "key": "a", "version": 0}""", "count from 1" },
        { """{"data": 1, "key": "\ud800"}""", "line 1: " },
        { $"\n{Second}", "line 2: the event has version 2, but the next version of its key is 1" },
        { $"\n\n{{\"data\": \"{new string('x', 2 << 20)}\"}}", "line 3: " },
        { "\r\n", "the input has no events" },
    };

    private string File1 => Path.Combine(_folder, "1.jsonl");

    public void Dispose()
    {
        _client.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task An_import_warns_of_Newtonsofts_lists_and_an_export_of_delayed_events()
    {
        await File.WriteAllTextAsync(File1, """{"data": {"items": {"$type": "System.String[]", "$values": ["tea"]}}}""");
        Assert.Contains("line 1 has a list as Newtonsoft's", (await RunAsync(0, "import", _topic, File1)).Error);
        Assert.DoesNotContain("delayed", (await RunAsync(0, "export", _topic)).Error);

        await _client.Topics.PublishLaterAsync(_topic, NewEvent.Of("reminder", "a", 1), TimeSpan.FromDays(1));
        Assert.Contains("leaves out the delayed events that are not due yet: 1", (await RunAsync(0, "export", _topic)).Error);
    }

    [Fact]
    public async Task Export_import_and_export_give_the_same_events()
    {
        var headers = new Dictionary<string, string> { ["user"] = "ann \"a\\b\" 😀", ["empty"] = "" };
        await _client.AppendUncheckedAsync(_topic, "again", 0, [NewEvent.Of("erased", "again", 1)]);
        await _client.Streams.EraseAsync(_topic, "again");
        await _client.Topics.PublishAsync(_topic, [
            new NewEvent("placed", "a\n\0b", """{"n": 1.50, "half": "\ud800"}""") { MessageId = "id", Headers = headers },
            new NewEvent("bytes", "again", new byte[] { 0, 0xff }) { IsBinary = true, ExpiresAfter = TimeSpan.FromDays(1) },
            new NewEvent("tombstone", "again", "null"),
            new NewEvent("", "", Array.Empty<byte>()) { IsBinary = true },
            new NewEvent("deep", "", new string('[', 900) + new string(']', 900)),
            new NewEvent("large", "", new byte[1_400_000]) { IsBinary = true },
        ]);
        await _client.Topics.ConfigureGroupAsync(_topic, "behind", new(), TopicStart.Offset(4));

        Assert.Contains("exported 6 events", (await RunAsync(0, "export", _topic, File1)).Error);
        Assert.Contains("exists already", (await RunAsync(1, "export", _topic, File1)).Error);
        Assert.Equal("imported 6 events\n", (await RunAsync(0, "import", $"{_topic}.copy", File1)).Output);
        Assert.Equal("these events are imported already\n", (await RunAsync(0, "import", $"{_topic}.copy", File1)).Output);

        var exported = await File.ReadAllTextAsync(File1);
        Assert.Contains("\"version\":3,\"afterErasure\":true}", exported);
        Assert.Equal(WithoutOffsets(exported), WithoutOffsets((await RunAsync(0, "export", $"{_topic}.copy")).Output));
        Assert.Equal("tombstone", (await _client.Topics.ReceiveAsync($"{_topic}.copy", "behind").FirstAsync()).Type);

        static string WithoutOffsets(string lines) => Regex.Replace(lines, "^{\"offset\":[0-9]+,", "{", RegexOptions.Multiline);
    }

    [Theory]
    [InlineData("utf-8", "\n")]
    [InlineData("utf-8", "   \r\n \uFEFF")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-16BE", "\r")]
    public async Task A_file_may_have_a_byte_order_mark_any_line_ends_and_padding(string encoding, string between)
    {
        await File.WriteAllTextAsync(File1, $"{First}{between}{Second}{between}", Encoding.GetEncoding(encoding));
        await RunAsync(0, "import", _topic, File1);

        var events = await _client.Topics.ReadAsync(_topic).ToListAsync();
        Assert.Equal(["Zoë {\"t\":\"a\\nb\"}", "Zoë 2"], events.Select(each => $"{each.Key} {each.Data}"));
        Assert.Equal(["2020-02-03T04:05:06.1234560+00:00", "2021-02-03T04:05:06.0000000+00:00"], events.Select(e => $"{e.OriginalAt:O}"));
        Assert.All(events, each => Assert.True(each.At.Year > 2021));
    }

    [Theory]
    [InlineData("iso-8859-1", "line 2: it is not UTF-8")]
    [InlineData("utf-16", "line 1: it has a zero byte")]
    public async Task An_encoding_is_never_guessed(string encoding, string cause)
    {
        await File.WriteAllBytesAsync(File1, Encoding.GetEncoding(encoding).GetBytes($"{{\"data\": 1}}\n{First}"));
        Assert.Contains(cause, (await RunAsync(2, "import", _topic, File1)).Error);
    }

    [Fact]
    public async Task A_wrong_line_is_named_with_its_cause()
    {
        foreach (var (input, cause) in WrongInputs)
        {
            var run = await CommandLine.RunAsync(["topic", "import", _topic, "-e", shared.Node.Client], input);
            Assert.True(run.ExitCode == 2 && run.Error.Contains(cause), $"{cause}: {run}");
        }

        Assert.Null(await _client.Topics.GetAsync(_topic));
    }

    [Fact]
    public async Task An_import_continues_after_a_corrected_line_and_refuses_a_changed_beginning()
    {
        string[] lines = [.. Enumerable.Range(1, 3000).Select(i => $$"""{"data": {{i}}}""")];
        await File.WriteAllLinesAsync(File1, [.. lines[..2500], "oops", .. lines[2501..]]);
        Assert.Contains("line 2501", (await RunAsync(2, "import", _topic, File1)).Error);
        Assert.InRange((await _client.Topics.GetAsync(_topic))!.Events, 2, 2500);

        foreach (var changed in new[] { [lines[0], .. lines[2..]], lines[..1] })
        {
            await File.WriteAllLinesAsync(File1, changed);
            Assert.Contains("does not begin with all of those", (await RunAsync(1, "import", _topic, File1)).Error);
        }

        await File.WriteAllLinesAsync(File1, lines);
        await RunAsync(0, "import", _topic, File1);
        Assert.Equal(Enumerable.Range(1, 3000), await _client.Topics.ReadAsync(_topic).Select(each => each.DataAs<int>()).ToListAsync());
    }

    [Fact]
    public async Task An_export_continues_its_own_unfinished_file_and_replaces_any_other()
    {
        await _client.Topics.PublishAsync(_topic, [.. Enumerable.Range(1, 1200).Select(i => NewEvent.Of("n", "k", i))]);
        var whole = (await RunAsync(0, "export", _topic)).Output;

        // The changed first line shows whether the beginning is kept.
        var marked = whole.Replace("\"data\":1}", "\"data\":0}");
        (string Partial, string Result)[] cases =
        [
            (marked[..70_000], marked), (marked, marked), (marked[..20], whole), (marked.Replace("\"k\"", "\"x\""), whole), ("a\n", whole),
        ];
        foreach (var (partial, result) in cases)
        {
            await File.WriteAllTextAsync($"{File1}.partial", partial);
            Assert.Equal(1200, await _client.Topics.ExportAsync(_topic, File1));
            Assert.Equal(result, await File.ReadAllTextAsync(File1));
            File.Delete(File1);
        }

        Assert.Contains("there is no topic 'missing'", (await RunAsync(1, "export", "missing", File1)).Error);
        Assert.Empty(Directory.GetFiles(_folder));
    }

    [Fact]
    public async Task An_export_begins_again_only_if_a_stream_was_erased_since_its_interruption()
    {
        foreach (var key in new[] { "earlier", "ann", "bob" })
        {
            await _client.AppendUncheckedAsync(_topic, key, 0, [NewEvent.Of("n", key, 1)]);
        }

        await _client.Streams.EraseAsync(_topic, "earlier");
        var unfinished = $"{File1}.partial";
        await Assert.ThrowsAsync<IOException>(() => _client.Topics.ExportAsync(_topic, File1, new Interrupting()));
        await File.WriteAllTextAsync(unfinished, (await File.ReadAllTextAsync(unfinished)).Replace("\"ann\"", "\"kept\""));
        Assert.Equal(2, await _client.Topics.ExportAsync(_topic, File1));
        Assert.Contains("\"kept\"", await File.ReadAllTextAsync(File1));
        File.Delete(File1);

        await Assert.ThrowsAsync<IOException>(() => _client.Topics.ExportAsync(_topic, File1, new Interrupting()));
        await _client.Streams.EraseAsync(_topic, "ann");
        Assert.Equal(1, await _client.Topics.ExportAsync(_topic, File1));
        Assert.DoesNotContain("\"ann\"", await File.ReadAllTextAsync(File1));
        Assert.Equal(File1, Assert.Single(Directory.GetFiles(_folder)));
    }

    [Fact]
    public async Task An_import_names_the_missing_groups_that_have_pending_events()
    {
        await _client.Topics.ConfigureGroupAsync(_topic, "early", new(), TopicStart.Offset(1));
        await File.WriteAllTextAsync(File1, """{"data": 1, "pendingFor": ["early", "late"]}""");

        var run = await RunAsync(0, "import", _topic, File1);
        Assert.Contains("warning: group 'late' has pending events", run.Error);
        Assert.DoesNotContain("early", run.Error);
    }

    [Fact]
    public async Task A_second_import_warns_that_the_events_of_the_first_stay_pending()
    {
        await _client.Topics.ConfigureGroupAsync(_topic, "mail", new(), TopicStart.Offset(1));
        await _client.Topics.ConfigureGroupAsync(_topic, "idle", new(), TopicStart.Offset(1));
        await File.WriteAllLinesAsync(File1, ["""{"data": 1, "pendingFor": ["mail"]}"""]);
        Assert.DoesNotContain("warning", (await RunAsync(0, "import", _topic, File1)).Error);

        await File.WriteAllLinesAsync(File1, ["""{"data": 1}""", """{"data": 2, "pendingFor": ["mail", "idle"]}"""]);
        var run = await RunAsync(0, "import", _topic, File1);

        Assert.Contains("warning: group 'mail' had 1 pending events before this run", run.Error);
        Assert.DoesNotContain("idle", run.Error);
    }

    [Fact]
    public async Task A_state_as_of_a_time_and_a_read_model_follow_the_original_times()
    {
        await using var node = await ServedNode.AloneAsync("""
            actorcluster.read-models.times { topic = t, table = times, key = at, columns.at { path = "@at", type = TEXT } }
            """);
        using var client = new ActorClusterClient(node.Client);
        var began = new DateTimeOffset(2020, 1, 1, 0, 0, 0, TimeSpan.Zero).AddTicks(5000);
        var lines = Enumerable.Range(0, 3)
            .Select(i => new { key = "k", type = nameof(Ticked), version = i + 1, at = began.AddDays(i), data = new Ticked() })
            .Select(line => JsonSerializer.Serialize(line));
        await client.Topics.ImportAsync("t", new MemoryStream(Encoding.UTF8.GetBytes(string.Join('\n', lines))));

        Assert.Equal(3, (await client.Streams.Of<Ticks>("t").LoadAsync("k")).State!.Count);
        Assert.Equal(2, (await client.Streams.Of<Ticks>("t").LoadAtAsync("k", began.AddDays(1))).State!.Count);
        Assert.Equal(2, (await client.Streams.Of<Ticks>("t").LoadAtAsync("k", began.AddDays(2).AddTicks(-1))).State!.Count);
        Assert.Contains("2020-01-03T00:00:00", (await node.RunAsync("query", "select max(at) from times")).Output);
    }

    private async Task<ToolResult> RunAsync(int exitCode, params string[] arguments)
    {
        var run = await shared.Node.RunAsync(["topic", .. arguments]);
        Assert.True(run.ExitCode == exitCode, run.ToString());
        return run;
    }

    private sealed class Interrupting : IProgress<long>
    {
        public void Report(long value) => throw new IOException("the export is interrupted");
    }

    public sealed record Ticked;

    public sealed class Ticks
    {
        public int Count { get; set; }

        public void Apply(Ticked ticked) => Count++;
    }
}
