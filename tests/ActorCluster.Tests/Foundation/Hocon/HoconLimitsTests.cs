using ActorCluster.Hocon;
using Akka.Configuration;
using Xunit;

namespace ActorCluster.Tests.Hocon;

/// <summary>A text that would take the stack or the memory of the process is refused, also on a thread with a small stack.</summary>
public sealed class HoconLimitsTests
{
    private const int SmallStackBytes = 512 * 1024;

    [Theory]
    [InlineData("a = ", "[")]
    [InlineData("", "a {")]
    [InlineData("", "a.")]
    [InlineData("a = ${", "a.")]
    [InlineData("a = ", "${b}")]
    public void Endless_text_is_refused(string before, string repeated) => Refused(before + Repeat(repeated, 200_000));

    [Fact]
    public void Hundred_levels_are_read_and_no_more()
    {
        static string Nested(int levels) => Repeat("a { ", levels - 1) + "x = 1" + Repeat(" }", levels - 1);
        Assert.Equal("1", HoconFile.Parse(Nested(100)).GetString(Repeat("a.", 99) + "x"));
        Assert.Contains("more than 100 levels", Refused(Nested(102)));
    }

    [Theory]
    [InlineData("x")]
    [InlineData("[x]")]
    public void Substitutions_that_double_are_refused(string last)
    {
        Refused($"k0 = {last}\n" + Lines(1, 1000, i => $"k{i} = ${{k{i - 1}}}${{k{i - 1}}}"));
        Refused(Lines(1, 1000, i => $"k{i} = ${{k{i + 1}}}${{k{i + 1}}}") + $"\nk1001 = {last}");
    }

    [Fact]
    public void Objects_that_double_are_refused() =>
        Refused("k0 = 1\n" + Lines(1, 60, i => $"k{i} {{ a = ${{k{i - 1}}}, b = ${{k{i - 1}}} }}"));

    [Fact, Long]
    public void Substitutions_that_all_refer_to_each_other_end() =>
        Refused(Lines(1, 16, i => $"k{i} = " + string.Concat(Enumerable.Range(1, 16).Where(j => j != i).Select(j => $"${{?k{j}}}"))));

    [Fact]
    public void Long_chain_of_substitutions_is_refused_and_a_short_one_followed()
    {
        static string Chain(int links) => Lines(1, links, i => $"k{i} = ${{k{i + 1}}}") + $"\nk{links + 1} = 1";
        Assert.Equal("1", HoconFile.Parse(Chain(200)).GetString("k1"));
        Refused(Chain(100_000));
    }

    [Fact]
    public void Items_may_be_added_one_by_one()
    {
        var settings = HoconFile.Parse(Lines(1, 5_000, i => $"a += {i}"));
        Assert.Equal(Enumerable.Range(1, 5_000), settings.GetIntList("a"));
    }

    private static string Repeat(string text, int times) => string.Concat(Enumerable.Repeat(text, times));

    private static string Lines(int first, int count, Func<int, string> line) =>
        string.Join('\n', Enumerable.Range(first, count).Select(line));

    private static string Refused(string text)
    {
        Exception? error = null;
        var thread = new Thread(() => error = Record.Exception(() => HoconFile.Parse(text)), SmallStackBytes);
        thread.Start();
        thread.Join();
        return Assert.IsType<ConfigurationException>(error).Message;
    }
}
