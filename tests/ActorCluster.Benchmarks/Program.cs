using System.CommandLine;
using ActorCluster.Benchmarks;
using ActorCluster.Benchmarks.Archive;
using ActorCluster.Benchmarks.Commands;
using ActorCluster.Benchmarks.Comparing;
using ActorCluster.Benchmarks.Events;
using ActorCluster.Benchmarks.Overload;
using ActorCluster.Benchmarks.ReadModels;
using ActorCluster.Benchmarks.Sizes;
using ActorCluster.Benchmarks.Tables;
using ActorCluster.Benchmarks.Upgrade;

// Nodes of another build, for a comparison under the same load.
if (Environment.GetEnvironmentVariable("ACTORCLUSTER_BENCH_PROGRAM") is { Length: > 0 } program)
{
    AppContext.SetData("ActorCluster.Server.Program", program);
}

var commands = new RootCommand("Measures ActorCluster.")
{
    CompareCommand.Create(),
    ShopComparisons.CreatePeer(),
    LoadCommand.Create(),
    EventsCommand.Create(),
    HandlersCommand.Create(),
    CommandsCommand.Create(),
    StreamsCommand.Create(),
    TablesCommand.Create(),
    FillCommand.Create(),
    SearchCommand.Create(),
    OutboxCommand.Create(),
    ReadModelsCommand.Create(),
    BesideEtcdCommand.Create(),
    SimulateCommand.Create(),
    FailoverCommand.Create(),
    RegistersCommand.Create(),
    RecoveryCommand.Create(),
    ChaosCommand.Create(),
    SizesCommand.Create(),
    LargeStateCommand.Create(),
    SteadyCommand.Create(),
    UpgradeCommand.Create(),
    CatchUpCommand.Create(),
    ArchiveCommand.Create(),
    IdleCommand.Create(),
    SpacesCommand.Create(),
    OverloadCommand.Create(),
    JournalCommand.Create(),
    BreakersCommand.Create(),
    SagasCommand.Create(),
    WorkflowsCommand.Create(),
    GrowthCommand.Create(),
    ActorCluster.Benchmarks.Features.FeaturesCommand.Create(),
    ActorCluster.Benchmarks.AkkaPlugins.PluginsCommand.Create(),
};
AddSeeded(commands);

// After a signal, these end their round and remove their nodes and networks. By default the process would end after two seconds.
var parsed = commands.Parse(args);
return await parsed.InvokeAsync(
    parsed.CommandResult.Command.Name is "chaos" or "steady" ? new() { ProcessTerminationTimeout = TimeSpan.FromMinutes(2) } : null);

internal static partial class Program
{
    /// <summary>What needs the engine of our own adds itself; the official packages have no such thing.</summary>
    static partial void AddSeeded(RootCommand commands);
}
