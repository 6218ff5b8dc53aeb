using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>A node gets its disk, clock and network from its caller, and cannot ask whether they are real.</summary>
public sealed partial class TestHookTests
{
    [Fact]
    public void No_symbol_tells_a_simulation_from_a_real_node() =>
        BoundSource.AssertNone(HooksIn(BoundSource.Product), "Pass in the part that a test replaces");

    [Theory]
    [InlineData("class Node { bool IsSimulated => true; }", true)]
    [InlineData("class Node(bool isTest);", true)]
    [InlineData("class Node { void ResetForTests() { } }", true)]
    [InlineData("class Node { bool IsLatest => true; }", false)]
    public void A_hook_is_found(string code, bool isHook) => Assert.Equal(isHook, HooksIn(new(("Node.cs", code))).Any());

    /// <summary>A check such as <c>disk is LocalDisk</c> would be a hook under another name.</summary>
    [Theory]
    [InlineData("LocalDisk", "NodePlatform.cs")]
    [InlineData("NodePlatform.OfProcess", "ClusterNode.Lifetime.cs")]
    [InlineData("PeerAccess.ByRemoting", "NodePlatform.cs")]
    [InlineData("SleepingScheduler", "/Foundation/")]
    public void Only_one_place_names_the_real_disk_clock_or_network(string name, string place)
    {
        var source = BoundSource.Product;
        var real = source.Members.Where(member => $"{member.ContainingType.Name}.{member.Name}" == name)
            .Concat(source.Types.Where(type => type.Name == name));
        var files = source.UsesOf(real).Select(use => use.File).ToList();

        Assert.NotEmpty(files);
        Assert.All(files, file => Assert.Contains(place, file));
    }

    /// <summary>The folders named Testing hold the test host, which is a feature for applications.</summary>
    private static IEnumerable<string> HooksIn(BoundSource source) =>
        from symbol in source.Members.Concat(source.Types)
            .Concat(source.Members.OfType<IMethodSymbol>().SelectMany(each => each.Parameters))
        where HookName().IsMatch(symbol.Name)
        from file in BoundSource.FilesOf(symbol)
        where !file.Contains("/Testing/", StringComparison.Ordinal)
        select $"{file} declares {symbol.Name}";

    [GeneratedRegex("simulat|seeded|fake|mock|(is|in|for|under)test(s|ing)?$", RegexOptions.IgnoreCase)]
    private static partial Regex HookName();
}
