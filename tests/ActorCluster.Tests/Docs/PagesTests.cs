using ActorCluster.Core;
using ActorCluster.Hocon;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.Docs;

/// <summary>The manual's links, structure, length and settings.</summary>
public sealed class PagesTests
{
    [Fact]
    public void Every_link_leads_to_a_file_and_a_heading() => AssertNone(
        from page in ManualPage.All
        from link in page.Links
        where !Path.Exists(link.Target.FullPath) || (link.Anchor != "" && !link.Target.Anchors.Contains(link.Anchor))
        select $"{page} links to {link.Target}#{link.Anchor}");

    [Fact]
    public void The_index_lists_every_page()
    {
        var index = new ManualPage("src/docs/README.md");
        AssertNone(Below("src/docs/").Except([index, .. index.Links.Select(link => link.Target)]).Select(page => $"{page} is missing"));
    }

    [Fact]
    public void A_package_has_only_a_short_readme_that_works_outside_the_repository() => Assert.All(Below("src/ActorCluster"), page =>
    {
        Assert.Matches("^src/[^/]+/README.md$", page.Name);
        Assert.Empty(page.Links);
        Assert.InRange(WordsOf(page), 1, 300);
    });

    [Fact]
    public void The_tutorial_and_the_guides_stay_short()
    {
        ManualPage[] pages = [new("src/docs/getting-started.md"), new("src/docs/tutorial.md"), .. Below("src/docs/guides/")];
        Assert.All(pages, page => Assert.InRange(WordsOf(page), 1, 1_500));
    }

    [Fact]
    public void A_node_accepts_every_example_of_settings()
    {
        const string Member = """actorcluster.members.n1 { client = "127.0.0.1:1", http = "127.0.0.1:2", remoting = "127.0.0.1:3" }""";
        var examples = ManualPage.All.SelectMany(page => page.Blocks).Where(block => block.Language == "hocon").ToList();
        Assert.NotEmpty(examples);
        Assert.All(examples, example =>
        {
            try
            {
                NodeSettings.Read(HoconFile.Parse($"{Member}\n{example.Code}"), new NodeId("n1"));
            }
            catch (SettingsException refusal) when (example.Code.Contains("cert-file", StringComparison.Ordinal))
            {
                // The reader creates the certificates, so only they may be missing.
                Assert.All(refusal.Errors, error => Assert.Contains(".pem cannot be read", error.Rule, StringComparison.Ordinal));
            }
        });
    }

    private static IEnumerable<ManualPage> Below(string prefix) =>
        ManualPage.All.Where(page => page.Name.StartsWith(prefix, StringComparison.Ordinal));

    private static int WordsOf(ManualPage page) => page.Text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Length;

    private static void AssertNone(IEnumerable<string> problems)
    {
        var report = string.Join('\n', problems);
        Assert.True(report == "", report);
    }
}
