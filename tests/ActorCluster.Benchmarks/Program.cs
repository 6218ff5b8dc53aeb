using System.CommandLine;
using ActorCluster.Benchmarks;
using ActorCluster.Benchmarks.Events;
using ActorCluster.Benchmarks.ReadModels;
using ActorCluster.Benchmarks.Sizes;

var commands = new RootCommand("Measures ActorCluster.")
{
    LoadCommand.Create(),
    EventsCommand.Create(),
    ReadModelsCommand.Create(),
    BesideEtcdCommand.Create(),
    SimulateCommand.Create(),
    FailoverCommand.Create(),
    RegistersCommand.Create(),
    RecoveryCommand.Create(),
    ChaosCommand.Create(),
    SizesCommand.Create(),
    SteadyCommand.Create(),
    UpgradeCommand.Create(),
    CatchUpCommand.Create(),
    IdleCommand.Create(),
    ManyLogsCommand.Create(),
    BreakersCommand.Create(),
    SagasCommand.Create(),
    ActorCluster.Benchmarks.AkkaPlugins.PluginsCommand.Create(),
};
AddSeeded(commands);
return await commands.Parse(args).InvokeAsync();

internal static partial class Program
{
    /// <summary>What needs the engine of our own adds itself; the official packages have no such thing.</summary>
    static partial void AddSeeded(RootCommand commands);
}
