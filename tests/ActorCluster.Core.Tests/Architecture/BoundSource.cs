using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>Source files with their compiler symbols. They are bound without packages, so a name may have only candidates.</summary>
internal sealed class BoundSource(List<ParsedFile> files)
{
    private const string ImplicitUsings = "global using System; global using System.Collections.Generic; global using System.IO; "
        + "global using System.Linq; global using System.Threading; global using System.Threading.Tasks;";

    private static readonly Lazy<BoundSource> AllPackages = new(() => new(files:
    [
        .. from file in ParsedFile.AllIn("src")
           let path = file.Tree.FilePath
           where !path.StartsWith("src/examples/", StringComparison.Ordinal)
           select file,
    ]));

    private readonly CSharpCompilation _compilation = CSharpCompilation.Create(
        "product",
        [.. files.Select(file => file.Tree), CSharpSyntaxTree.ParseText(ImplicitUsings)],
        [MetadataReference.CreateFromFile(typeof(object).Assembly.Location)]);

    public BoundSource(params IEnumerable<(string Path, string Code)> samples)
        : this(samples.Select(file => new ParsedFile(file.Path, file.Code)).ToList())
    {
    }

    /// <summary>All packages as one project.</summary>
    public static BoundSource Product => AllPackages.Value;

    /// <summary>The declared types, nested ones and extension blocks included.</summary>
    public IEnumerable<INamedTypeSymbol> Types => field ??= [.. TypesIn(_compilation.Assembly.GlobalNamespace)];

    public IEnumerable<ISymbol> Members => Types.SelectMany(type => type.GetMembers()).Where(member => member is not ITypeSymbol);

    public static IEnumerable<string> FilesOf(ISymbol symbol) => symbol.Locations.Select(place => place.SourceTree!.FilePath);

    public static void AssertNone(IEnumerable<string> found, string rule)
    {
        var places = string.Join('\n', found.Distinct());
        Xunit.Assert.True(places.Length == 0, $"{rule}:\n{places}");
    }

    /// <summary>Finds where these symbols are named. Binding is slow, so only identifiers with their names are bound.</summary>
    public IEnumerable<(string File, ISymbol Symbol)> UsesOf(IEnumerable<ISymbol> symbols)
    {
        var wanted = symbols.ToHashSet(SymbolEqualityComparer.Default);
        var names = wanted.Select(symbol => symbol.Name).ToHashSet();
        return from file in files
               let model = _compilation.GetSemanticModel(file.Tree)
               from name in names.SelectMany(text => file.Names[text])
               let bound = model.GetSymbolInfo(name)
               from found in bound.CandidateSymbols.Append(bound.Symbol).OfType<ISymbol>()
               let symbol = ((found as IMethodSymbol)?.ReducedFrom ?? found).OriginalDefinition
               where wanted.Contains(symbol)
               select (file.Tree.FilePath, symbol);
    }

    private static IEnumerable<INamedTypeSymbol> TypesIn(INamespaceOrTypeSymbol container) => container.GetTypeMembers()
        .Concat(container.GetMembers().OfType<INamespaceOrTypeSymbol>().SelectMany(TypesIn));
}
