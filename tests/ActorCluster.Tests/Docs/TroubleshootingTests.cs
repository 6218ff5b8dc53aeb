using System.Text.RegularExpressions;
using ActorCluster.Core.Tests.Architecture;
using Xunit;

namespace ActorCluster.Tests.Docs;

/// <summary>
/// Compares the phrases in the first column of the troubleshooting page with the source. A warning is found if its text is in a method
/// named Warnings, or in a call that shows it. A text that such a method gets from elsewhere is only checked once the page quotes it.
/// </summary>
public sealed partial class TroubleshootingTests
{
    private static readonly string[] Phrases =
    [
        .. from line in new ManualPage("src/docs/operations/troubleshooting.md").Prose.Split('\n')
           where line.StartsWith("| `", StringComparison.Ordinal)
           from phrase in Quoted().Matches(line.Split('|')[1])
           select phrase.Groups[1].Value,
    ];

    [Fact]
    public void Every_phrase_is_in_the_source()
    {
        var source = string.Concat(SourcesOf("ActorCluster").Concat(SourcesOf("ActorCluster.Server")));
        Assert.NotEmpty(Phrases);
        Assert.All(Phrases, phrase => Assert.True(source.Contains(phrase, StringComparison.Ordinal), $"No warning says: {phrase}"));
    }

    [Fact]
    public void Every_warning_has_a_phrase()
    {
        string[] warnings =
        [
            .. from source in SourcesOf("ActorCluster")
               from code in WarningCode().Matches(source)
               from line in code.Value.Split('\n')
               where Sentence().IsMatch(line)
               select line.Trim(),
        ];
        Assert.NotEmpty(warnings);
        Assert.All(warnings, warning =>
            Assert.True(Phrases.Any(phrase => warning.Contains(phrase, StringComparison.Ordinal)), $"The page lacks: {warning}"));
    }

    /// <summary>
    /// Strings that continue on the next line are joined. Files about responses are left out, because their warnings are not the status's.
    /// </summary>
    private static IEnumerable<string> SourcesOf(string project) =>
        from file in Directory.EnumerateFiles(Path.Combine(Repository.Root, "src", project), "*.cs", SearchOption.AllDirectories)
        let parts = Path.GetRelativePath(Repository.Root, file).Split(Path.DirectorySeparatorChar)
        where !parts.Intersect(["bin", "obj", "Routes", "OptionResets.cs"]).Any()
        select Continuation().Replace(File.ReadAllText(file).ReplaceLineEndings("\n"), "");

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"""\n +\+ \$?""")]
    private static partial Regex Continuation();

    /// <summary>A method named Warnings, up to the next member; or a call that shows a warning, up to its end.</summary>
    [GeneratedRegex(@"^    \w[^\n=]* Warnings\(.*?(?=\n\n    \S|\n\})|(?:View\.Warn|warnings\??\.(?:Show|Add))\(.*?\);$",
        RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex WarningCode();

    /// <summary>A line with a string of five or more words, unless it only continues a warning or names the things counted.</summary>
    [GeneratedRegex(@"^(?! *(?:\+|\$""\.|var \w+ = PlainText\.Count))[^/]*""[^""]*(?:[a-z']+ ){4}[a-z]")]
    private static partial Regex Sentence();
}
