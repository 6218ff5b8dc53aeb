using System.Text.RegularExpressions;
using ActorCluster.Core.Tests.Architecture;
using Xunit;

namespace ActorCluster.Tests.Docs;

/// <summary>What the pages of the documentation show is true: their C# programs run, and their links lead somewhere.</summary>
public sealed partial class PagesTests
{
    public static TheoryData<string> Pages => [.. Files().Select(file => Path.GetRelativePath(Repository.Root, file))];

    public static TheoryData<string> PagesWithPrograms =>
        [.. Files().Where(file => ShownProgram.In(File.ReadAllText(file)).Count > 0).Select(file => Path.GetRelativePath(Repository.Root, file))];

    [Theory]
    [MemberData(nameof(PagesWithPrograms))]
    public async Task A_program_on_a_page_prints_what_the_page_says(string page)
    {
        foreach (var program in ShownProgram.In(await File.ReadAllTextAsync(Path.Combine(Repository.Root, page))))
        {
            Assert.Contains(program.Output, await program.RunAsync(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void The_first_page_shows_the_shop_as_it_is()
    {
        var page = File.ReadAllText(Path.Combine(Repository.Root, "README.md"));
        var shown = page.Split("```csharp\n")[1].Split("```")[0];
        Assert.Contains(shown, File.ReadAllText(Path.Combine(Repository.Root, "src", "examples", "ActorCluster.Shop", "Program.cs")), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Pages))]
    public void A_link_on_a_page_leads_to_a_file(string page)
    {
        var file = Path.Combine(Repository.Root, page);
        var links = Link().Matches(File.ReadAllText(file)).Select(link => link.Groups[1].Value);
        Assert.All(links, link => Assert.True(Path.Exists(Path.Combine(Path.GetDirectoryName(file)!, link)), $"{page} links to {link}, which is not there"));
    }

    [Theory]
    [MemberData(nameof(Pages))]
    public void A_link_to_a_heading_finds_it(string page)
    {
        var file = Path.Combine(Repository.Root, page);
        Assert.All(HeadingLink().Matches(File.ReadAllText(file)), link =>
        {
            var target = link.Groups[1].Length == 0 ? file : Path.Combine(Path.GetDirectoryName(file)!, link.Groups[1].Value);
            Assert.Contains(link.Groups[2].Value, File.ReadLines(target).Where(line => line.StartsWith('#')).Select(AnchorOf));
        });
    }

    private static string AnchorOf(string heading) => string.Concat(
        heading.TrimStart('#', ' ').ToLowerInvariant().Replace(' ', '-').Where(each => char.IsLetterOrDigit(each) || each is '-' or '_'));

    private static IEnumerable<string> Files() =>
        new[] { "src", "tests", "hocon" }
            .SelectMany(folder => Directory.EnumerateFiles(Path.Combine(Repository.Root, folder), "*.md", SearchOption.AllDirectories))
            .Where(file => !file.Contains($"{Path.DirectorySeparatorChar}bin{Path.DirectorySeparatorChar}", StringComparison.Ordinal))
            .Prepend(Path.Combine(Repository.Root, "README.md"))
            .Order(StringComparer.Ordinal);

    /// <summary>A link to a file of the repository, without the heading in it.</summary>
    [GeneratedRegex(@"\]\((?![a-z]+://|#)([^)#]+)")]
    private static partial Regex Link();

    [GeneratedRegex(@"\]\((?![a-z]+://)([^)#]*)#([^)]+)\)")]
    private static partial Regex HeadingLink();
}
