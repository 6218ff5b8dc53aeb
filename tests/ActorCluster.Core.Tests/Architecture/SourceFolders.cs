using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>Finds where one folder of a project uses a type or an extension method of another, whatever their namespaces are.</summary>
/// <param name="files">The code of each file, by its path within the project.</param>
internal sealed class SourceFolders(IEnumerable<(string Path, string Code)> files)
{
    /// <summary>The folder of the files at the top of a project.</summary>
    public const string Top = ".";

    private readonly CSharpCompilation _project = CSharpCompilation.Create(
        "project",
        files.Select(file => CSharpSyntaxTree.ParseText(file.Code, path: file.Path)),
        [MetadataReference.CreateFromFile(typeof(object).Assembly.Location)]);

    public IEnumerable<string> Names => _project.SyntaxTrees.Select(FolderOf).Distinct();

    public static SourceFolders Of(string project) => new(
        from file in Repository.SourcesOf(project)
        select (Path.GetRelativePath(Path.Combine(Repository.Root, project), file).Replace('\\', '/'), File.ReadAllText(file)));

    /// <summary>The uses that a rule forbids. Binding is slow, so only names that a forbidden folder declares are bound.</summary>
    /// <param name="mayUse">Whether the first folder may use the second.</param>
    public IEnumerable<string> ForbiddenUses(Func<string, string, bool> mayUse)
    {
        var declared = _project.GetSymbolsWithName(_ => true, SymbolFilter.Type).Cast<INamedTypeSymbol>()
            .Where(type => type.ContainingType is null)
            .SelectMany(type => type.GetMembers().Where(member => member is IMethodSymbol { IsExtensionMethod: true }).Append(type))
            .ToLookup(symbol => symbol.Name);
        return (from file in _project.SyntaxTrees
                let model = _project.GetSemanticModel(file)
                from name in file.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
                from symbol in declared[name.Identifier.Text]
                from folder in symbol.Locations.Select(place => FolderOf(place.SourceTree!))
                where folder != FolderOf(file) && !mayUse(FolderOf(file), folder) && Means(model.GetSymbolInfo(name), symbol)
                select $"{file.FilePath} uses {folder}/{symbol.Name}").Distinct();
    }

    /// <summary>The project is bound without its packages, so a name may have only candidates.</summary>
    private static bool Means(SymbolInfo name, ISymbol symbol) => name.CandidateSymbols.Append(name.Symbol)
        .Select(found => found switch
        {
            IMethodSymbol { MethodKind: MethodKind.Constructor } => found.ContainingType,
            IMethodSymbol { ReducedFrom: { } extension } => extension,
            _ => found,
        })
        .Any(found => SymbolEqualityComparer.Default.Equals(found?.OriginalDefinition, symbol));

    private static string FolderOf(SyntaxTree file) => file.FilePath.Split('/') is [var folder, _, ..] ? folder : Top;
}
