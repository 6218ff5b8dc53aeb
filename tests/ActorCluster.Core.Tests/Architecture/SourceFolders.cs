using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>Finds where one folder of a project uses a type or an extension member of another, whatever their namespaces are.</summary>
/// <param name="files">Each file with its path within the folder. Files outside it only help to bind names.</param>
internal sealed class SourceFolders(List<(string Path, ParsedFile File)> files)
{
    /// <summary>The folder of the files at the top of a project.</summary>
    public const string Top = ".";

    private const string Legacy = "Legacy/";
    private const string Outside = "..";

    private readonly CSharpCompilation _project = CSharpCompilation.Create(
        "project",
        files.Select(file => file.File.Tree),
        [MetadataReference.CreateFromFile(typeof(object).Assembly.Location)]);

    private readonly Dictionary<SyntaxTree, string> _folders =
        files.ToDictionary(file => file.File.Tree, file => file.Path.Split('/') is [var folder, _, ..] ? folder : Top);

    public SourceFolders(params (string Path, string Code)[] samples)
        : this(samples.Select(file => (file.Path, new ParsedFile(file.Path, file.Code))).ToList())
    {
    }

    public IEnumerable<string> Names => _project.SyntaxTrees.Select(FolderOf).Except([Outside]);

    public static SourceFolders Of(string project, string folder = Top) => new(files:
    [
        .. from file in ParsedFile.AllIn(project)
           let path = Path.GetRelativePath(project, file.Tree.FilePath).Replace('\\', '/')
           let mirrored = path.StartsWith(Legacy, StringComparison.Ordinal) ? path[Legacy.Length..] : path
           select (Path.GetRelativePath(folder, mirrored).Replace('\\', '/'), file),
    ]);

    /// <summary>The uses that a rule forbids. Binding is slow, so only names that a forbidden folder declares are bound.</summary>
    /// <param name="mayUse">Whether the first folder may use the second.</param>
    public IEnumerable<string> ForbiddenUses(Func<string, string, bool> mayUse)
    {
        var declared = _project.GetSymbolsWithName(_ => true, SymbolFilter.Type).Cast<INamedTypeSymbol>()
            .Where(type => type.ContainingType is null)
            .SelectMany(type => ExtensionsOf(type).Append(type))
            .ToLookup(symbol => symbol.Name);
        return (from each in files
                let file = each.File.Tree
                where FolderOf(file) != Outside
                let model = _project.GetSemanticModel(file)
                from names in each.File.Names
                from symbol in declared[names.Key]
                from folder in symbol.Locations.Select(place => FolderOf(place.SourceTree!))
                where folder != Outside && folder != FolderOf(file) && !mayUse(FolderOf(file), folder)
                where names.Any(name => Means(model.GetSymbolInfo(name), symbol))
                select $"{each.Path} uses {folder}/{symbol.Name}").Distinct();
    }

    private static IEnumerable<ISymbol> ExtensionsOf(INamedTypeSymbol type) => type.GetMembers()
        .Where(member => member is IMethodSymbol { IsExtensionMethod: true })
        .Concat(type.GetTypeMembers().Where(block => block.IsExtension).SelectMany(block => block.GetMembers()));

    /// <summary>The project is bound without its packages, so a name may have only candidates.</summary>
    private static bool Means(SymbolInfo name, ISymbol symbol) => name.CandidateSymbols.Append(name.Symbol)
        .Select(found => found switch
        {
            IMethodSymbol { MethodKind: MethodKind.Constructor } => found.ContainingType,
            IMethodSymbol { ReducedFrom: { } extension } => extension,
            _ => found,
        })
        .Any(found => SymbolEqualityComparer.Default.Equals(found?.OriginalDefinition, symbol));

    private string FolderOf(SyntaxTree file) => _folders[file];
}
