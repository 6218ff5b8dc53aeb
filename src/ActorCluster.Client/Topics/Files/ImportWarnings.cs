using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Files;

/// <summary>Finds the readers of a topic that need an operator after an import.</summary>
internal sealed class ImportWarnings(ClusterCalls calls, string topic)
{
    /// <param name="pendingFor">The groups that the input names.</param>
    /// <param name="hadLostEvents">Whether a deletion or retention had removed events before the import.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<List<string>> FindAsync(IEnumerable<string> pendingFor, bool hadLostEvents, CancellationToken cancellation)
    {
        List<string> warnings = [];
        if (await new TopicsClient(calls).GetAsync(topic, cancellation).ConfigureAwait(false) is not { } summary)
        {
            return warnings;
        }

        warnings.AddRange(pendingFor.Except(summary.Groups).Order(StringComparer.Ordinal).Select(OfMissingGroup));
        if (hadLostEvents)
        {
            warnings.AddRange(await OfProjectionsAsync(summary.FirstOffset, cancellation).ConfigureAwait(false));
            warnings.AddRange(await OfReadModelsAsync(cancellation).ConfigureAwait(false));
        }

        return warnings;
    }

    /// <summary>Call it before a longer input adds its new lines. The earlier lines keep their first <c>pendingFor</c>.</summary>
    public async Task<IEnumerable<string>> OfEarlierRunAsync(long imported, CancellationToken cancellation)
    {
        var groups = await new TopicsClient(calls).ListGroupsAsync(topic, cancellation).ConfigureAwait(false);
        return groups.Where(each => each.Lag > 0).Select(each =>
            $"group '{each.Group}' had {each.Lag} pending events before this run. Those among the first {imported} of the input stay "
            + "pending, even if the source has handled them since the earlier export");
    }

    private static string OfMissingGroup(string group) =>
        $"group '{group}' has pending events, but does not exist. It gets them only if you create it from the first event "
        + "(--from first), and before the topic removes them";

    /// <summary>An aggregate's table has a row for each stream, so it counts nothing twice.</summary>
    private async Task<IEnumerable<string>> OfProjectionsAsync(long firstOffset, CancellationToken cancellation)
    {
        var list = await calls.FindAsync(TableList.Path, cancellation).ConfigureAwait(false);
        var tables = list?.Read<TableList>().Tables ?? [];
        return tables.Where(table => table.Kind == "projection" && table.Topic == topic).Select(table => table.Name).Distinct()
            .Select(name => OfKeptRows($"projection '{name}'", $"call RebuildAsync(\"{name}\", from: {firstOffset}) in the application"));
    }

    private async Task<IEnumerable<string>> OfReadModelsAsync(CancellationToken cancellation)
    {
        var list = await calls.FindAsync(ReadModelsClient.ListPath, cancellation).ConfigureAwait(false);
        var models = list?.Read<ReadModelReports>().ReadModels ?? [];
        var space = calls.Space is null ? "" : $" --space {calls.Space}";
        return models.Where(model => model.Source == "topic" && model.From == topic).Select(model => model.Name).Distinct()
            .Select(name => OfKeptRows($"read model '{name}'", $"run 'actorcluster readmodel rebuild {name} --force{space}'"));
    }

    private string OfKeptRows(string reader, string remedy) =>
        $"{reader} keeps its rows of events that were deleted or removed from topic '{topic}'. "
        + $"If the import has brought those back, it stops until you {remedy}";
}
