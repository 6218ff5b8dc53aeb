using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Topics.Declarations;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Hosting.Checks;

/// <summary>The build under check, beside what the cluster remembers of its predecessors.</summary>
/// <param name="Service">Null if the host is no named service.</param>
/// <param name="Names">The names that the build serves.</param>
/// <param name="Contract">Its contract.</param>
internal sealed record CheckedBuild(ServiceIdentity? Service, IReadOnlyList<ServedName> Names, Contract Contract)
{
    private const string Subject = "contract";

    /// <summary>Null if nothing is recorded, or if the host is no named service.</summary>
    public ContractHistory? History { get; private set; }

    /// <inheritdoc cref="History"/>
    public NewGroups? NewGroups => History is null ? null : new(Service!.Name, History, Contract);

    public bool ComparesContracts => Service is not null;

    private IReadOnlyCollection<DeclaredTopic> Topics { get; init; } = [];

    public static async Task<CheckedBuild> OfAsync(IServiceProvider host, ActorClusterClient cluster)
    {
        var builder = await ContractBuilder.OfAsync(host, cluster.Calls.Values).ConfigureAwait(false);
        ServedName[] names = [.. builder.Names, .. builder.Schedules.Select(name => new ServedName(ServedName.Schedule, name))];
        return new(host.GetService<ServiceIdentity>(), names, builder.Build()) { Topics = builder.Topics };
    }

    /// <summary>Fails the check until the intent is declared. It is a note for a build that has run.</summary>
    public (CheckOutcome Outcome, string Advice) Judge(string intent) =>
        ComparesContracts && !Service!.Options.Changes.Contains(intent) && History?.HasAccepted(Contract) != true
            ? (CheckOutcome.Break, $". If that is intended, declare {MeaningChange.DeclarationOf(intent)}")
            : (CheckOutcome.Note, "");

    public async Task CompareAsync(CheckRun run)
    {
        var stored = await new ContractCalls(run.Cluster.Calls, Service!).ReadAsync(run.Cancellation).ConfigureAwait(false);
        CompareWithOthers(run, stored.ReadersOf(Contract));
        var history = stored.History;
        if (history.Accepted.Length == 0)
        {
            run.Add(Subject, CheckOutcome.Note, $"no class was compared, because service '{Service!.Name}' has recorded no contract yet");
            return;
        }

        History = history;
        var changes = ContractRules.ChangesOf(Contract, history).ToLookup(each => Service!.Options.Changes.Contains(each.Intent));
        foreach (var change in changes[false])
        {
            run.Add(Subject, CheckOutcome.Break, $"the service would not start: {change}");
        }

        foreach (var change in changes[true])
        {
            run.Add(Subject, CheckOutcome.Note, $"a declared change: {change.Intent}");
        }

        if (!changes.Contains(false))
        {
            DeclaredChanges.Apply(Contract, Topics, history.After(Contract, Service!.Options.Changes).Last.Roots, run.Cluster.Calls.Values);
        }

        if (changes.Count == 0)
        {
            // The input or result of a task that has none is opaque too.
            var opaque = Contract.AllShapes().Count(each => each.Shape.Kind == Shape.Opaque && each.Path.IndexOfAny(['.', '/']) >= 0);
            var unseen = opaque == 0 ? "" : $", apart from {CheckRun.Number(opaque)} whose converters hide them";
            run.Add(Subject, CheckOutcome.Ok, $"stored members keep their meanings{unseen}");
        }
    }

    private void CompareWithOthers(CheckRun run, ReaderRules rules)
    {
        if (rules.FindBrokenReaders(Service!.Options.Changes) is [_, ..] broken)
        {
            run.Add("readers", CheckOutcome.Break, $"the service would not start: {string.Join("; ", broken)}. {ReaderRules.Steps}");
        }

        foreach (var unpublished in rules.FindUnpublished())
        {
            run.Add("publishers", CheckOutcome.Note, unpublished);
        }
    }
}
