using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>An internal type's namespace is its folder, without the layer.</summary>
public sealed partial class NamespaceTests
{
    /// <summary>Files whose types were public. Log categories and stored data may hold their names.</summary>
    private const string ListFile = "tests/ActorCluster.Core.Tests/Architecture/older-namespaces.txt";

    /// <summary>A file keeps its namespace if it has a public type or one that settings name, or is in one of the two lists.</summary>
    [Fact]
    public void Namespaces_of_internal_types_follow_their_folders()
    {
        var types = BoundSource.Product.Types.Where(type => type.ContainingType is null).ToList();
        var named = NamesInHocon();
        var keptFiles = types.Where(type => type.DeclaredAccessibility == Accessibility.Public || named.Contains(type.ToDisplayString()))
            .SelectMany(BoundSource.FilesOf)
            .Concat(File.ReadLines(Path.Combine(Repository.Root, StyleTests.ListFile)).Select(line => line.Split(' ')[0]))
            .Concat(File.ReadLines(Path.Combine(Repository.Root, ListFile)))
            .ToHashSet();

        BoundSource.AssertNone(
            from type in types
            where type.Name != WellKnownMemberNames.TopLevelStatementsEntryPointTypeName && !keptFiles.Overlaps(BoundSource.FilesOf(type))
            from file in BoundSource.FilesOf(type)
            where type.ContainingNamespace.ToDisplayString() != NamespaceOf(file)
            select $"{file}: {NamespaceOf(file)}",
            "These files need the namespace of their folder");
    }

    [Theory]
    [InlineData("src/ActorCluster/Features/Keys/Protocol/KvService.cs", "ActorCluster.Keys.Protocol")]
    [InlineData("src/ActorCluster/Serving/ServingFeature.cs", "ActorCluster.Serving")]
    [InlineData("src/ActorCluster/Legacy/Log/Admission/Old.cs", "ActorCluster.Legacy.Admission")]
    [InlineData("src/ActorCluster.Core/Raft/Log/RaftLog.cs", "ActorCluster.Core.Raft.Log")]
    public void A_namespace_leaves_out_the_layer(string file, string expected) => Assert.Equal(expected, NamespaceOf(file));

    private static string NamespaceOf(string file) => Layer().Replace(file["src/".Length..file.LastIndexOf('/')], "").Replace('/', '.');

    private static HashSet<string> NamesInHocon() =>
    [
        .. from file in Repository.SourcesOf("src").Concat(["hocon/reference.conf", "src/ActorCluster.AkkaPlugins/reference.conf"])
           from match in TypeName().Matches(File.ReadAllText(Path.Combine(Repository.Root, file)))
           select match.Groups[1].Value,
    ];

    [GeneratedRegex("(?<=^[^/]+/(Legacy/)?)(Foundation|Log|Serving|Features|Leaderless|Cluster)/")]
    private static partial Regex Layer();

    [GeneratedRegex(@"""(ActorCluster[\w.]+)(\+\w+)?, ActorCluster")]
    private static partial Regex TypeName();
}
