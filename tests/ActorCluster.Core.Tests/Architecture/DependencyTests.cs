using Microsoft.CodeAnalysis;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>A class takes what it uses in its constructor. Only the declarations of features see a whole replica or node.</summary>
public sealed class DependencyTests
{
    private static readonly string[] WideTypes = ["Replica", "LocalNode", "ReplicatedLog", "ServiceSet"];

    /// <summary>The types that build replicas, bind routes to them, or are their public facade.</summary>
    private static readonly string[] Assemblers =
    [
        .. WideTypes, "Feature", "IDataBesideLog", "FeatureList", "KafkaDeclaration", "Route", "RouteTable", "ServedReplica", "ClusterNode",
    ];

    [Fact]
    public void Only_declarations_see_a_replica() =>
        BoundSource.AssertNone(WideUsesIn(BoundSource.Product), "Let the feature's declaration pass in the parts that these files use");

    [Fact]
    public void The_listed_types_exist() => Assert.Empty(Assemblers.Except(BoundSource.Product.Types.Select(type => type.Name)));

    [Theory]
    [InlineData("class Service(Replica replica);", "Replica")]
    [InlineData("class Service { int M(ClusterNode node) => node.Root.Size; }", "Root")]
    [InlineData("class Service { void M(RouteTable routes) => routes.Add(each => each.Size); }", "Add")]
    [InlineData("class Service(int Replica) { int M() => Replica; }", null)]
    [InlineData("class KeysFeature : Feature { int M(Replica replica) => replica.Size; }", null)]
    public void A_replica_is_found_even_if_its_type_is_not_named(string code, string? used)
    {
        const string Node = """
            class Feature;
            class Replica { public int Size => 1; }
            class ClusterNode { public Replica Root => new(); }
            class RouteTable { public void Add(Func<Replica, int> create) { } }
            """;
        var uses = WideUsesIn(new(("Node.cs", Node), ("Service.cs", code)));
        Assert.Equal(used is null ? null : $"Service.cs uses {used}", uses.SingleOrDefault());
    }

    [Fact]
    public void Each_value_of_the_view_has_one_owner()
    {
        var source = BoundSource.Product;
        var view = source.Types.Single(type => type.Name == "NodeView");
        var writers = view.GetTypeMembers().Where(type => type.Name.EndsWith("Writer", StringComparison.Ordinal)).ToList();
        var owners = source.UsesOf(writers).ToLookup(use => use.Symbol.Name, use => use.File);

        Assert.DoesNotContain(
            view.GetMembers().OfType<IPropertySymbol>(),
            property => property.SetMethod is { IsInitOnly: false, DeclaredAccessibility: not Accessibility.Private });
        Assert.NotEmpty(writers);
        Assert.All(writers, writer => Assert.Single(owners[writer.Name].Distinct()));
    }

    /// <summary>Code gets a value only by naming its type, or through a member that returns it or passes it to a callback.</summary>
    private static IEnumerable<string> WideUsesIn(BoundSource source)
    {
        var allowed = source.Types.Where(type => Assemblers.Contains(type.Name) || IsFeature(type)).SelectMany(BoundSource.FilesOf);
        var allowedFiles = allowed.ToHashSet();
        return from use in source.UsesOf(source.Members.Where(HandsOutWideType).Concat(source.Types.Where(IsWide)))
               where !allowedFiles.Contains(use.File)
               select $"{use.File} uses {use.Symbol.Name}";
    }

    private static bool IsFeature(INamedTypeSymbol type) => type.BaseType is { } parent && (parent.Name == "Feature" || IsFeature(parent));

    private static bool HandsOutWideType(ISymbol member) => member switch
    {
        IFieldSymbol field => IsWide(field.Type),
        IPropertySymbol property => IsWide(property.Type),
        IMethodSymbol method => IsWide(method.ReturnType) || method.Parameters.Any(parameter => IsWide(parameter.Type)),
        _ => false,
    };

    private static bool IsWide(ITypeSymbol type) => type switch
    {
        IArrayTypeSymbol array => IsWide(array.ElementType),
        INamedTypeSymbol named => WideTypes.Contains(named.Name) || named.TypeArguments.Any(IsWide),
        _ => false,
    };
}
