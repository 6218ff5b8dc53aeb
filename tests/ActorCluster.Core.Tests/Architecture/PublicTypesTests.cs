using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>A type is public only if the manual shows it, a shown type's signatures have it, or another library needs it.</summary>
public sealed partial class PublicTypesTests
{
    private const int MostTypes = 300;

    private static readonly Dictionary<string, string> NeededBy = new()
    {
        ["BytesConverter EmbeddedJsonConverter TopicStartConverter"] = "the code that System.Text.Json generates in an application",
        ["InboxRow OutboxRow OutboxIdentityRow ProjectionRow IdColumn JsonColumn TimeColumn"] = "EF Core's compiled models and proxies",
    };

    [Fact]
    public void Each_public_type_is_shown_or_needed()
    {
        var needed = NeededBy.Keys.SelectMany(names => names.Split(' ')).ToList();
        var types = PublicTypesOf(BoundSource.Product);

        BoundSource.AssertNone(Unneeded(types, Manual(), needed), "Make these types internal, or show them in the manual");
        Assert.Empty(needed.Except(types.Select(type => type.Name)));
        Assert.InRange(types.Count, 1, MostTypes);
    }

    [Theory]
    [InlineData("public class Other;", "N.Other")]
    [InlineData("internal class Other;", "")]
    [InlineData("public class Other; public partial class Shown { public List<Other[]>? Get() => null; }", "")]
    [InlineData("public class Other; public partial class Shown { internal Other? Get() => null; }", "N.Other")]
    [InlineData("public interface IOther; public partial class Shown : IOther;", "")]
    [InlineData("public static class Other { public static void Use(this Shown shown) { } }", "")]
    [InlineData("public static class Other { public static void Hide(this Shown shown) { } }", "N.Other")]
    public void A_needless_public_type_is_found(string code, string expected)
    {
        var source = new BoundSource(("Sample.cs", $"namespace N; public partial class Shown; {code}"));
        Assert.Equal(expected, string.Join(' ', Unneeded(PublicTypesOf(source), "using N; new Shown().Use();", [])));
    }

    /// <summary>The examples, and the code in the pages for users.</summary>
    private static string Manual()
    {
        var pages = Directory.EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.md", SearchOption.AllDirectories)
            .Where(page => !NotForUsers().IsMatch(Path.GetRelativePath(Repository.Root, page)))
            .Append(Path.Combine(Repository.Root, "README.md"));
        var code = pages.SelectMany(page => Code().Matches(File.ReadAllText(page))).Select(match => match.Value);
        return string.Join('\n', code.Concat(Repository.SourcesOf("src/examples").Select(File.ReadAllText)));
    }

    /// <summary>The program is a tool, which no application references.</summary>
    private static List<INamedTypeSymbol> PublicTypesOf(BoundSource source) =>
    [
        .. source.Types.Where(type => IsVisible(type) && type.Name.Length > 0)
            .Where(type => !BoundSource.FilesOf(type).Any(file => file.StartsWith("src/ActorCluster.Server/", StringComparison.Ordinal))),
    ];

    private static IEnumerable<string> Unneeded(List<INamedTypeSymbol> types, string manual, List<string> needed)
    {
        var words = Word().Matches(manual).Select(match => match.Value).ToHashSet();
        var waiting = new Stack<INamedTypeSymbol>(types.Where(type => needed.Contains(type.Name) || IsShown(type)));
        var unreached = types.ToHashSet<ISymbol>(SymbolEqualityComparer.Default);
        while (waiting.TryPop(out var type))
        {
            if (unreached.Remove(type))
            {
                SignaturesOf(type).SelectMany(PartsOf).ToList().ForEach(waiting.Push);
            }
        }

        return unreached.Select(type => type.ToDisplayString()).Order();

        bool IsShown(INamedTypeSymbol type) => NamesOf(type).Any(words.Contains) && IsImported($"{type.ContainingNamespace}", type.Name);

        // Several namespaces have a type named Event, so the manual must name the namespace too. Aspire's SDK imports its own.
        bool IsImported(string space, string name) =>
            space == "Aspire.Hosting" || Regex.IsMatch(manual, $@"{Regex.Escape(space)}(;|`|\.{name}\b)");
    }

    /// <summary>Code names an attribute without its suffix, and a class of extensions by one of its methods.</summary>
    private static IEnumerable<string> NamesOf(INamedTypeSymbol type) =>
    [
        type.Name,
        type.Name.Replace("Attribute", "", StringComparison.Ordinal),
        .. type.GetMembers().OfType<IMethodSymbol>().Where(each => each.IsExtensionMethod && IsVisible(each)).Select(each => each.Name),
    ];

    private static IEnumerable<ITypeSymbol?> SignaturesOf(INamedTypeSymbol type) =>
    [
        type.BaseType,
        .. type.Interfaces,
        .. type.GetMembers().Where(IsVisible).SelectMany(IEnumerable<ITypeSymbol> (member) => member switch
        {
            IMethodSymbol method => [method.ReturnType, .. method.Parameters.Select(parameter => parameter.Type)],
            IFieldSymbol value => [value.Type],
            _ => [],
        }),
    ];

    private static IEnumerable<INamedTypeSymbol> PartsOf(ITypeSymbol? type) => type switch
    {
        IArrayTypeSymbol array => PartsOf(array.ElementType),
        INamedTypeSymbol named => [named.OriginalDefinition, .. named.TypeArguments.SelectMany(PartsOf)],
        _ => [],
    };

    private static bool IsVisible(ISymbol symbol) =>
        symbol.DeclaredAccessibility is Accessibility.Public or Accessibility.Protected or Accessibility.ProtectedOrInternal
        && (symbol.ContainingType is null || IsVisible(symbol.ContainingType));

    [GeneratedRegex(@"[/\\](internals|bin|obj)[/\\]|changelog\.md")]
    private static partial Regex NotForUsers();

    [GeneratedRegex("```.*?```|`[^`\n]+`", RegexOptions.Singleline)]
    private static partial Regex Code();

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();
}
