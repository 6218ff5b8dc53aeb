using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>Readers and rules for old data stay in each project's Legacy folder. Each test lists the exceptions by file.</summary>
public sealed partial class HistoryTests
{
    private static BoundSource Source => BoundSource.Product;

    [Fact]
    public void Only_the_table_and_a_released_constant_name_a_particular_format()
    {
        var formats = Type("LogFormat").GetMembers().OfType<IFieldSymbol>().Where(field => field.Name is not ("Known" or "Minimum"));
        Assert.Equal(["AgreeOnFormat", "LogFormat"], FilesUsing([.. formats, Member("AgreeOnFormat", "CheckedOutcomes")]));
    }

    [Fact]
    public void Only_the_state_and_admission_read_the_agreed_format()
    {
        string[] expected = ["EventStore", "ReplicatedState", "StateCounts", "StateLoader", "TopicReader"];
        Assert.Equal(expected, FilesUsing([Member("EventStore", "Format")]));
        Assert.Single(FilesUsing([Member("StateCounts", "AgreedFormat")]));
    }

    [Fact]
    public void No_rule_reads_the_stored_defaults_of_an_instance_itself() =>
        Assert.Equal(["Instance", "LeasedWorkQuery", "Turn", "WorkflowQueries"], FilesUsing([Member("Instance", "Defaults")]));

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
        var historic = Source.Members.Concat(Source.Types).Where(symbol => Historic().IsMatch(symbol.Name))
            .Where(symbol => !IsLegacy(symbol.Locations[0].SourceTree!.FilePath) && symbol.ContainingType?.Name != "LogKind")
            .Where(symbol => symbol is not IMethodSymbol { AssociatedSymbol: not null } && !symbol.IsImplicitlyDeclared);
        Assert.Equal(["IsFromFormat6", "IsFromFormat7"], historic.Select(symbol => symbol.Name));
    }

    [Fact]
    public void Only_the_listed_files_use_a_type_of_Legacy()
    {
        string[] expected =
        [
            "AliasRecords: InboxTable",
            "ChecksumMark: SqliteDatabase TablesCheck",
            "EarlierCanceledRun: HistoryReplay WorkflowRuns",
            "EarlierColumns: AggregateTable DbContextServices",
            "EarlierCommits: WorkflowExtensions",
            "EarlierContracts: Contract ContractHistory",
            "EarlierDefaults: ActivityRunner AppendGuard CommitSteps HeldItem MistakeException NamedWorker OpenStream Refusals "
                + "ServiceIdentity TurnDecisions WorkerStream",
            "EarlierInstanceRules: CurrentVersion Instance LeasedWorkQuery",
            "EarlierRequestSearch: EventsFeature TopicsService",
            "EarlierRules: EventStore RuleContext",
            "EarlierStepInputs: StepCommits",
            "FiledSegments: ActorLoader",
            "FirstManifests: BackupManifest",
            "FirstReleaseTables: SqliteDatabase",
            "Format11Commit: EventCoding",
            "Format6Workflows: WorkflowStore",
            "Format7Workflows: WorkflowStore",
            "Format8Workflows: WorkflowStore",
            "IndexRequests: TopicKinds",
            "LeaselessLog: KvStore",
            "RetiredCommitKinds: CommitsFeature",
            "RetiredEventKinds: KafkaKinds TopicKinds",
            "RetiredWorkflowKinds: WorkflowKinds",
            "SecondRegistration: WorkerOperations",
            "UncheckedTables: TableAdoption TablesFile",
            "UnmarkedEntries: EntryCodec",
            "UnreadableStates: StoredState",
        ];
        var types = Source.Types.Where(type => IsLegacy(type.Locations[0].SourceTree!.FilePath));
        var found = UsesOf(types).GroupBy(use => use.Name, use => use.File, (type, files) => $"{type}: {string.Join(' ', files)}");
        Assert.Equal(expected, found.Order(StringComparer.Ordinal));
    }

    private static bool IsLegacy(string file) => file.Split('/') is ["src", _, "Legacy", ..];

    private static INamedTypeSymbol Type(string name) =>
        Source.Types.Single(type => type.Name == name && type.ToDisplayString().StartsWith("ActorCluster.Core.", StringComparison.Ordinal));

    private static ISymbol Member(string type, string name) => Type(type).GetMembers(name).Single();

    private static List<string> FilesUsing(IEnumerable<ISymbol> symbols) => [.. UsesOf(symbols).Select(use => use.File).Distinct()];

    /// <summary>The uses outside Legacy.</summary>
    private static IEnumerable<(string Name, string File)> UsesOf(IEnumerable<ISymbol> symbols) => Source.UsesOf(symbols)
        .Where(use => !IsLegacy(use.File))
        .Select(use => (use.Symbol.Name, File: Path.GetFileNameWithoutExtension(use.File)))
        .Distinct()
        .OrderBy(use => use.File, StringComparer.Ordinal);

    [GeneratedRegex(@"Revised|Legacy|Format\d")]
    private static partial Regex Historic();
}
