using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>Readers and rules for old data stay in each project's Legacy folder. Each test lists the exceptions by file.</summary>
public sealed partial class HistoryTests
{
    private static readonly CSharpCompilation Source = CSharpCompilation.Create(
        "source",
        Repository.SourcesOf("src")
            .Select(file => CSharpSyntaxTree.ParseText(File.ReadAllText(file), path: Path.GetRelativePath(Repository.Root, file)))
            .Append(CSharpSyntaxTree.ParseText("global using System; global using System.Collections.Generic;")),
        [MetadataReference.CreateFromFile(typeof(object).Assembly.Location)]);

    [Fact]
    public void Only_the_table_and_a_released_constant_name_a_particular_format()
    {
        var formats = Type("LogFormat").GetMembers().OfType<IFieldSymbol>().Where(field => field.Name is not ("Known" or "Minimum"));
        Assert.Equal(["AgreeOnFormat", "LogFormat"], FilesUsing([.. formats, Member("AgreeOnFormat", "CheckedOutcomes")]));
    }

    [Fact]
    public void Only_the_state_and_admission_read_the_agreed_format()
    {
        Assert.Equal(["EventStore", "ReplicatedState", "StateCounts", "StateLoader"], FilesUsing([Member("EventStore", "Format")]));
        Assert.Single(FilesUsing([Member("StateCounts", "AgreedFormat")]));
    }

    [Fact]
    public void No_code_outside_Legacy_uses_a_retired_kind() =>
        Assert.Equal(["LogFormat"], FilesUsing(Type("LogKind").GetMembers().Where(kind => Historic().IsMatch(kind.Name))));

    [Fact]
    public void One_decision_picks_the_earlier_rules_of_workflows()
    {
        Assert.Equal(["WorkflowStore"], FilesUsing([Member("EarlierRules", "HasFormat6Workflows")]));
        Assert.Equal(["Instance"], FilesUsing([Member("Instance", "IsFromFormat6")]));
    }

    [Fact]
    public void No_name_outside_Legacy_refers_to_a_revision_or_a_format()
    {
        var historic = Source.GetSymbolsWithName(Historic().IsMatch, SymbolFilter.TypeAndMember)
            .Where(symbol => !IsLegacy(symbol.Locations[0].SourceTree!) && symbol.ContainingType?.Name != "LogKind")
            .Where(symbol => symbol is not IMethodSymbol { AssociatedSymbol: not null } && !symbol.IsImplicitlyDeclared);
        Assert.Equal(["IsFromFormat6"], historic.Select(symbol => symbol.Name));
    }

    [Fact]
    public void Only_the_listed_files_use_a_type_of_Legacy()
    {
        string[] expected =
        [
            "AliasRecords: InboxTable",
            "ChecksumMark: SqliteDatabase TablesCheck",
            "EarlierRules: EventStore RuleContext",
            "FiledSegments: ActorLoader",
            "FirstReleaseTables: SqliteDatabase",
            "Format6Workflows: WorkflowStore",
            "LeaselessLog: KvStore",
            "RetiredEventKinds: KafkaKinds TopicKinds",
            "RetiredWorkflowKinds: WorkflowKinds",
            "SecondRegistration: WorkerOperations",
            "UnagreedLog: FormatGate",
            "UncheckedTables: TableAdoption TablesFile",
            "UnmarkedEntries: EntryCodec",
            "UnreadableStates: StoredState",
        ];
        var types = Source.GetSymbolsWithName(_ => true, SymbolFilter.Type).Where(type => IsLegacy(type.Locations[0].SourceTree!));
        var found = UsesOf(types).GroupBy(use => use.Name, use => use.File, (type, files) => $"{type}: {string.Join(' ', files)}");
        Assert.Equal(expected, found.Order(StringComparer.Ordinal));
    }

    private static bool IsLegacy(SyntaxTree file) => file.FilePath.Split(Path.DirectorySeparatorChar) is ["src", _, "Legacy", ..];

    private static INamedTypeSymbol Type(string name) => (INamedTypeSymbol)Source.GetSymbolsWithName(name, SymbolFilter.Type)
        .Single(type => type.ToDisplayString().StartsWith("ActorCluster.Core.", StringComparison.Ordinal));

    private static ISymbol Member(string type, string name) => Type(type).GetMembers(name).Single();

    private static List<string> FilesUsing(IEnumerable<ISymbol> symbols) => [.. UsesOf(symbols).Select(use => use.File).Distinct()];

    /// <summary>The uses outside Legacy. The source is bound without its packages, so a name may have only candidates.</summary>
    private static IEnumerable<(string Name, string File)> UsesOf(IEnumerable<ISymbol> symbols)
    {
        var byName = symbols.ToLookup(symbol => symbol.Name);
        var uses = from file in Source.SyntaxTrees
                   where !IsLegacy(file)
                   from name in file.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
                   from symbol in byName[name.Identifier.Text]
                   let bound = Source.GetSemanticModel(file).GetSymbolInfo(name)
                   where bound.CandidateSymbols.Append(bound.Symbol).Contains(symbol, SymbolEqualityComparer.Default)
                   select (symbol.Name, File: Path.GetFileNameWithoutExtension(file.FilePath));
        return uses.Distinct().OrderBy(use => use.File, StringComparer.Ordinal);
    }

    [GeneratedRegex(@"Revised|Legacy|Format\d")]
    private static partial Regex Historic();
}
