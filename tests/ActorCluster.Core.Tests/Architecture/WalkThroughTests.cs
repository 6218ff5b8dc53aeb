using System.Text.RegularExpressions;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>The manual follows one operation, the pause of a consumer group, through the source.</summary>
public sealed partial class WalkThroughTests
{
    private static readonly string Folder = Path.Combine(Repository.Root, "src", "docs", "internals");
    private static readonly string WalkThrough = File.ReadAllText(Path.Combine(Folder, "adding-an-operation.md")).Split("## Test it")[0];

    private static IEnumerable<string> Listed =>
        SourceLink().Matches(WalkThrough).Select(link => Path.GetFullPath(link.Groups[1].Value, Folder)).Order(StringComparer.Ordinal);

    [Fact]
    public void An_operation_touches_at_most_eight_files_and_the_manual_lists_them_all()
    {
        var naming = Repository.SourcesOf("src").Where(file => Operation().IsMatch(File.ReadAllText(file))).ToList();
        Assert.Equal(naming, Listed);
        Assert.InRange(naming.Count, 1, 8);
    }

    [Fact]
    public void The_excerpts_are_in_the_listed_files()
    {
        var source = string.Concat(Listed.Select(File.ReadAllText));
        Assert.NotEmpty(Excerpt().Matches(WalkThrough));
        Assert.All(Excerpt().Matches(WalkThrough), excerpt => Assert.Contains(excerpt.Groups[1].Value.Trim(), source));
    }

    /// <summary>Up to format 11 the write was a kind of its own, which <c>LogKind</c> and Legacy keep.</summary>
    [Fact]
    public void A_write_in_a_commit_touches_four_files_and_the_manual_lists_them_all()
    {
        var section = File.ReadAllText(Path.Combine(Folder, "adding-an-operation.md")).Split("## A write in a commit")[1].Split("\n## ")[0];
        var listed = CommitLink().Matches(section).Select(link => Path.GetFullPath(link.Groups[1].Value, Folder));
        var contract = Path.Combine(Repository.Root, "src", "ActorCluster.Client", "Wire", "commits.proto");
        var naming = Repository.SourcesOf("src").Append(contract)
            .Where(file => !file.Split(Path.DirectorySeparatorChar).Intersect(["Legacy", "LogKind.cs", "examples"]).Any())
            .Where(file => Write().IsMatch(File.ReadAllText(file))).ToList();

        Assert.Equal(listed.Order(StringComparer.Ordinal), naming.Order(StringComparer.Ordinal));
        Assert.Equal(4, naming.Count);
    }

    [GeneratedRegex("cancel_?delayed", RegexOptions.IgnoreCase)]
    private static partial Regex Write();

    [GeneratedRegex(@"\]\((\S+\.(cs|proto))\)")]
    private static partial Regex CommitLink();

    /// <summary>The record, the C# methods, the route's ID, and the kind's number.</summary>
    [GeneratedRegex(@"(pause|resume)_?group|\b1515\b", RegexOptions.IgnoreCase)]
    private static partial Regex Operation();

    [GeneratedRegex(@"\]\((\S+\.cs)\)")]
    private static partial Regex SourceLink();

    [GeneratedRegex("```cs\\s(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Excerpt();
}
