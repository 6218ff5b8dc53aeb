using System.Text;
using System.Text.Json;
using Xunit;

namespace ActorCluster.Tests.Text;

/// <summary>JSON that is handed on, half emojis and all.</summary>
public sealed class JsonTextTests
{
    [Theory]
    [InlineData("{ \"a b\" :\r\n [1.0,\t\"x \\\" y\\\\\" , 1e400] }", "{\"a b\":[1.0,\"x \\\" y\\\\\",1e400]}")]
    [InlineData("\"Great \\ud83d\"", "\"Great \\ud83d\"")]
    [InlineData("{\"\\uDE00\": 1}", "{\"\\uDE00\":1}")]
    [InlineData("{\"a\":", null)]
    [InlineData("text", null)]
    [InlineData("", null)]
    public void It_goes_on_one_line_as_it_came(string json, string? line) =>
        Assert.Equal(line, JsonText.OneLine(Encoding.UTF8.GetBytes(json)) is { } found ? Encoding.UTF8.GetString(found.Span) : null);

    [Theory]
    [InlineData("", "it is empty")]
    [InlineData(" \n", "it is empty")]
    [InlineData("{\n\"id\": 5,}", "a comma stands before the end of the object (line 2, position 9, field id)")]
    [InlineData("{\"a\": [1, 2,]}", "a comma stands before the end of the list (line 1, position 13, field a[2])")]
    [InlineData("{\"a\": {\"ü\": [{\"b\": nul}]}}", "'nul' is no value: names and texts stand in double quotes; else there are numbers, true, false and null (line 1, position 20, field a.ü[0].b)")]
    [InlineData("{'a': 1}", "names and texts stand in double quotes (line 1, position 2)")]
    [InlineData("{\"a\": 'b'}", "names and texts stand in double quotes (line 1, position 7, field a)")]
    [InlineData("{a: 1}", "a name in double quotes is missing before 'a' (line 1, position 2)")]
    [InlineData("{\"a\": 1\n\"b\": 2}", "a comma is missing (line 2, position 1, field a)")]
    [InlineData("[1 2]", "a comma is missing (line 1, position 4, field [1])")]
    [InlineData("{\"a\" 1}", "a colon is missing behind the name (line 1, position 6)")]
    [InlineData("{\"a\": }", "a value is missing (line 1, position 7, field a)")]
    [InlineData("{\"a\": [1}", "'}' does not close the list (line 1, position 9, field a[1])")]
    [InlineData("{\"a\": 01}", "'01' is no value: names and texts stand in double quotes; else there are numbers, true, false and null (line 1, position 7, field a)")]
    [InlineData(
        "oops",
        "'oops' is no value: names and texts stand in double quotes; else there are numbers, true, false and null (line 1, position 1)")]
    [InlineData("{\"a\": [1", "it breaks off before the list is closed (line 1, position 9, field a[0])")]
    [InlineData("{\"a\": \"b", "it breaks off inside a text (line 1, position 9, field a)")]
    [InlineData("{\"a\": \"b\nc\"}", "a text has a line break in it, which JSON writes as \\n, or its closing quote is missing (line 1, position 9, field a)")]
    [InlineData("{\"a\": \"b\tc\"}", "a text has a control character in it, which JSON writes as \\u0009 (line 1, position 9, field a)")]
    [InlineData("{\"a\": \"C:\\dir\"}", "a backslash in a text begins no escape that JSON has; the backslash itself is \\\\ (line 1, position 10, field a)")]
    [InlineData("{} {}", "something follows behind its end (line 1, position 4)")]
    [InlineData("// a\n{}", "JSON has no comments (line 1, position 1)")]
    [InlineData("[[[[1]]]]", "it is nested more than 3 levels deep (line 1, position 4, field [0][0][0])")]
    [InlineData("{\"a\": [1, {\"b\": \"\\ud83d\"}]}", null)]
    public void What_is_wrong_is_said_in_plain_words_with_its_place(string json, string? problem) =>
        Assert.Equal(problem, JsonText.ProblemIn(Encoding.UTF8.GetBytes(json), maxDepth: 3 + json.Count(each => each == '{')));

    [Fact]
    public void Bytes_that_are_no_text_are_no_JSON() => Assert.Null(JsonText.OneLine(new byte[] { (byte)'"', 0xFC, (byte)'"' }));

    [Theory]
    [InlineData(@"Great \ud83d", @"Great \ud83d")]
    [InlineData(@"\ud83d\ud83d\ude00\ude00", "\\ud83d\U0001F600\\ude00")]
    [InlineData(@"\\ud83d \u00fc \uD83D\n", "\\ud83d ü \\uD83D\n")]
    [InlineData("plain", "plain")]
    public void Half_of_a_surrogate_pair_becomes_its_escape_and_the_rest_stays(string json, string text)
    {
        using var read = JsonDocument.Parse(JsonText.EscapeHalves(Encoding.UTF8.GetBytes($"\"{json}\"")));
        Assert.Equal(text, read.RootElement.GetString());
    }
}
