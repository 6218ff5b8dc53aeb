using System.Text;
using System.Threading.Channels;
using ActorCluster.Server.Cli;
using ActorCluster.Server.Cli.Events;
using ActorCluster.Server.Nodes;
using Serilog;
using Serilog.Core;
using Serilog.Events;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>Files of events as editors and programs save them, and texts of users in log lines.</summary>
public sealed class InputLinesTests
{
    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public async Task AByteOrderMarkIsNoPartOfTheFirstLine(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        Assert.Equal(["{\"a\":\"ü\"}", "text"], await ReadAsync([.. encoding.GetPreamble(), .. encoding.GetBytes("{\"a\":\"ü\"}\r\n\r\n \ntext")]));
    }

    [Fact]
    public async Task ALineEndsWithEitherOfTheTwoCharactersOrBoth()
    {
        Assert.Equal(["a", "b", "c", "d", "{\"e\":\n1}"], await ReadAsync("a\rb\r\nc\nd\r\r{\"e\":\r1}\r"u8.ToArray()));
        var error = await Assert.ThrowsAsync<FormatException>(() => ReadAsync([.. "1\r\n2\r3\n"u8, 0xFC]));
        Assert.StartsWith("line 4 of the input cannot be read", error.Message);
    }

    [Fact]
    public async Task JsonThatIsSpreadOverLinesIsOneEvent()
    {
        const string lines = "{\"id\":1}\n{\n  \"id\": 2,\n\n  \"of\": [\n    1\n  ]\n}\n[INFO] ready\n[1] one\n\"open\n3\n";
        Assert.Equal(
            ["{\"id\":1}", "{\n  \"id\": 2,\n  \"of\": [\n    1\n  ]\n}", "[INFO] ready", "[1] one", "\"open", "3"],
            await ReadAsync(Encoding.UTF8.GetBytes(lines)));
    }

    [Theory]
    [InlineData("1\n{\"a\":\n", "the input ends inside the JSON that begins with {\"a\":")]
    [InlineData("{\"a\":\nb}", "the JSON that begins with {\"a\":\\nb} is broken: 'b' is no value: names and texts stand in double quotes; else there are numbers, true, false and null (line 2, position 1, field a)")]
    public async Task BrokenJsonIsRefusedWithItsBeginning(string text, string message) =>
        Assert.StartsWith(message, (await Assert.ThrowsAsync<FormatException>(() => ReadAsync(Encoding.UTF8.GetBytes(text)))).Message);

    [Fact]
    public async Task Broken_JSON_is_placed_by_the_lines_of_the_whole_input()
    {
        var error = await Assert.ThrowsAsync<FormatException>(() => ReadAsync("1\n\n2\n{\"a\":51\n\n{\"a\":52}\n"u8.ToArray()));
        Assert.Contains("a comma is missing (line 6, position 1, field a)", error.Message);
        Assert.EndsWith("; the lines before line 4 are published", error.Message);
    }

    [Fact]
    public async Task AnotherEncodingIsRefusedWithTheLine()
    {
        var error = await Assert.ThrowsAsync<FormatException>(() => ReadAsync([.. "1\n\n"u8, 0xFC]));
        Assert.StartsWith("line 3 of the input cannot be read: it is not UTF-8", error.Message);
        await Assert.ThrowsAsync<FormatException>(() => ReadAsync([.. "\uFEFF"u8, 0xFC]));
    }

    [Fact]
    public async Task LinesThatAreThereTogetherAreOneBatchAndThoseBeforeAnErrorComeFirst()
    {
        var lines = Enumerable.Range(1, 1200).Select(number => $"{number}\n");
        await using var batches = TextBatches.ReadAsync(
            MultilineJson.JoinAsync(new MemoryStream([.. Encoding.UTF8.GetBytes(string.Concat(lines)), 0xFC]), default), default).GetAsyncEnumerator();
        List<int> counts = [];
        await Assert.ThrowsAsync<FormatException>(async () =>
        {
            while (await batches.MoveNextAsync())
            {
                counts.Add(batches.Current.Count);
            }
        });
        Assert.Equal([500, 500, 200], counts);
    }

    [Fact]
    public async Task NoTextWaitsForTheNextOne()
    {
        var channel = Channel.CreateUnbounded<string>();
        await using var batches = TextBatches.ReadAsync(channel.Reader.ReadAllAsync(), default).GetAsyncEnumerator();
        foreach (var text in new[] { "a", "b" })
        {
            var next = batches.MoveNextAsync();
            await channel.Writer.WriteAsync(text);
            Assert.True(await next);
            Assert.Equal([text], batches.Current);
        }
    }

    [Fact]
    public void ATextInALogLineStaysOnItsLine()
    {
        var lines = new Lines();
        using var log = new LoggerConfiguration().Enrich.With(new OneLineTexts()).WriteTo.Sink(lines).CreateLogger();
        log.Information("skipped: {Reason:l}, {Count}", "a\n12:00:00 INF all is well", 2);
        Assert.Equal(["skipped: a\\n12:00:00 INF all is well, 2"], lines);
    }

    private static async Task<List<string>> ReadAsync(byte[] input)
    {
        List<string> lines = [];
        await foreach (var line in MultilineJson.JoinAsync(new MemoryStream(input), default))
        {
            lines.Add(line);
        }

        return lines;
    }

    private sealed class Lines : List<string>, ILogEventSink
    {
        public void Emit(LogEvent logEvent) => Add(logEvent.RenderMessage());
    }
}
