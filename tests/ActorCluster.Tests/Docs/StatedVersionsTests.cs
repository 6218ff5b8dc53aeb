using System.Text.RegularExpressions;
using System.Xml.Linq;
using ActorCluster.Core.Tests.Architecture;
using Xunit;

namespace ActorCluster.Tests.Docs;

/// <summary>The versions that the manual tells its readers to use are those of the build.</summary>
public sealed class StatedVersionsTests
{
    /// <summary>These pages also describe earlier releases, or the runtime of a measurement.</summary>
    private static readonly string[] Records = ["src/docs/changelog.md", "src/docs/performance.md", "src/docs/internals/benchmarks.md"];

    [Fact]
    public void The_manual_states_the_builds_runtime() => AssertStated(
        @"(?:\.NET(?: Core| SDK)? |\bnet(?=\d+\.0)|dotnet/\w+:|(?:runtime|sdk)-(?=\d+\.0))(\d+)",
        Read("Directory.Build.props").Descendants("TargetFramework").Single().Value);

    [Theory]
    [InlineData("EF Core", "Microsoft.EntityFrameworkCore.Relational")]
    [InlineData("Aspire", "Aspire.Hosting")]
    public void The_manual_states_the_builds_library(string name, string package)
    {
        var packages = Read("Directory.Packages.props").Descendants("PackageVersion");
        var used = packages.Single(each => each.Attribute("Include")!.Value == package);
        AssertStated($@"{name} (\d+)", used.Attribute("Version")!.Value);
    }

    private static XDocument Read(string file) => XDocument.Load(Path.Combine(Repository.Root, file));

    private static void AssertStated(string pattern, string version)
    {
        var major = Regex.Match(version, @"\d+").Value;
        var statements = (from page in ManualPage.All
                          where !Records.Contains(page.Name)
                          from match in Regex.Matches(page.Text, pattern)
                          select (Page: page, Text: match.Value, Major: match.Groups[1].Value)).ToList();

        Assert.NotEmpty(statements);
        Assert.All(statements, each => Assert.True(each.Major == major, $"{each.Page} says '{each.Text}', but the build has {major}"));
    }
}
