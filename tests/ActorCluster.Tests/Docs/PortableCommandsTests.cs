using System.Text.RegularExpressions;
using ActorCluster.Tests.Packages;
using Xunit;

namespace ActorCluster.Tests.Docs;

/// <summary>The commands that a newcomer pastes mean the same in bash, zsh and PowerShell, and affect no other project.</summary>
public sealed class PortableCommandsTests
{
    /// <summary>A page may use a syntax if it has the remedy.</summary>
    private static readonly (string Syntax, string Problem, string? Remedy)[] Differences =
    [
        (" ~", "Windows PowerShell passes ~ on unchanged", null),
        (@" (&&?|\|\||<)( |$)", "Windows PowerShell lacks this operator", null),
        (@"^(export |alias |kill |\w+=)|\$|\\$| @", "PowerShell has another syntax", null),
        (@"\b(curl|actorcluster|dotnet) [^|]*'[^']*""", "Windows PowerShell drops double quotes inside an argument", null),
        (@"\bcurl ", "curl is another command in Windows PowerShell", "`curl.exe`"),
        ("(^| )#", "an interactive zsh has no comments", "setopt interactivecomments"),
        (@"^[^#'""]*[?*\[]", "zsh refuses a pattern that matches no file", null),
    ];

    public static TheoryData<string> FirstPages =>
    [
        "README.md", ".github/CONTRIBUTING.md", "tests/README.md", $"{ServiceTemplate.Folder}/README.md",
        "src/docs/getting-started.md", "src/docs/tutorial.md", "src/docs/guides/hosting.md",
        .. PackageReadme.All.Select(readme => readme.Page.Name),
    ];

    [Theory]
    [MemberData(nameof(FirstPages))]
    public void A_first_page_has_commands_for_every_shell(string name)
    {
        var page = new ManualPage(name);
        var blocks = page.Blocks.ToLookup(block => block.Language);
        var problems =
            from line in blocks["sh"].SelectMany(block => block.Lines)
            from difference in Differences
            where Regex.IsMatch(line, difference.Syntax)
            where difference.Remedy is null || !page.Text.Contains(difference.Remedy, StringComparison.Ordinal)
            select $"{difference.Problem}: {line}";

        Assert.True(!problems.Any(), string.Join('\n', problems));
        Assert.Equal(blocks["bash"].Count(), blocks["powershell"].Count());
    }

    [Fact]
    public void No_page_changes_the_NuGet_sources_or_tools_of_the_whole_account() => Assert.All(
        ManualPage.All,
        page => Assert.DoesNotMatch(@"dotnet nuget add source(?!.*--configfile)|dotnet tool install.* (-g|--global)\b", page.Text));
}
