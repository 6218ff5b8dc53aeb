using ActorCluster.Hocon;
using ActorCluster.Tests.Settings;
using Akka.Configuration;
using Xunit;

namespace ActorCluster.Tests.Hocon;

/// <summary>What HOCON's specification says of each kind of text, in <c>examples.txt</c> beside this file.</summary>
public sealed class HoconExamplesTests
{
    private static readonly Dictionary<string, (string Text, string Result)> Examples =
        File.ReadAllText(Path.Combine(NodeSettingsSpec.RepositoryRoot(), "tests/ActorCluster.Tests/Foundation/Hocon/examples.txt"))
            .Split("\n## ")[1..]
            .Select(example => example.TrimEnd().Split('\n', 2))
            .ToDictionary(example => example[0], example => (example[1].Split("\n--> ")[0], example[1].Split("\n--> ")[1]));

    static HoconExamplesTests() => Environment.SetEnvironmentVariable("HOCON_TESTS_PORT", "4053");

    public static TheoryData<string> Titles => [.. Examples.Keys];

    [Theory]
    [MemberData(nameof(Titles))]
    public void Text_means_what_the_example_says(string title) => Assert.Equal(Examples[title].Result, Result(Examples[title].Text));

    [Theory]
    [MemberData(nameof(Titles))]
    public void Line_ends_of_Windows_and_old_Macs_change_nothing(string title)
    {
        var (text, result) = Examples[title];
        if (!text.Contains("\"\"\"", StringComparison.Ordinal))
        {
            Assert.Equal(result, Result(text.ReplaceLineEndings("\r\n")));
            Assert.Equal(result, Result(text.ReplaceLineEndings("\r")));
        }
    }

    private static string Result(string text)
    {
        try
        {
            return OfficialConfig.Show(HoconFile.Parse(text));
        }
        catch (ConfigurationException e)
        {
            return e.Message;
        }
    }
}
