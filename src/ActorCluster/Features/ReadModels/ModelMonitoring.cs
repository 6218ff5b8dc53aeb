using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;
using ActorCluster.Telemetry;
using static ActorCluster.Telemetry.Metric;

namespace ActorCluster.ReadModels;

/// <summary>The warnings and metrics of read models, and their lines in the dashboard.</summary>
internal sealed class ModelMonitoring(QueryService queries, ProjectionProgress progress, NodeView view)
{
    public IEnumerable<string> Warnings(bool withCauses) =>
    [
        .. from model in queries.Status()
           where model.Problem is not null
           select $"read model {model.Name} stands still{(withCauses ? $": {model.Problem}" : "")}",
        .. progress.Models.Select(state => state.Model).OfType<ProjectionClass>().SelectMany(model => model.Warnings()),
    ];

    public IEnumerable<Metric> Metrics() =>
    [
        Gauges("read_model.lag", "{event}", "Events, key revisions or log entries (for sagas) not yet projected.",
            () => Lags(Lane.Live), "read_model", "topic"),
        Gauges("read_model.rebuild.lag", "{event}", "Events that a rebuild at this node has yet to read.",
            () => Lags(Lane.Next), "read_model", "topic"),
        Gauges("read_model.skipped", "{event}", "Events that the tables of a read model lack.", Skips, "read_model"),
        Gauges("read_model.state", null, "1 for the state that a read model is in at this node, 0 for the others.",
            States, "read_model", "state"),
    ];

    public IEnumerable<Concern> Concerns() =>
    [
        .. from state in progress.Models
           where state.Control is { IsPaused: true }
           select new Concern($"read model {state.Model.Name} is paused", "models"),
        .. from model in queries.Status()
           where model.Skipped > 0
           let skipped = PlainText.Count(model.Skipped, "event", "events")
           select new Concern($"read model {model.Name} has skipped {skipped}", "models") { Kind = "skips" },
    ];

    private IEnumerable<Sample> Lags(Lane lane) => view.Counts is not { } counts ? [] :
        from state in progress.Models
        let tables = (lane == Lane.Live ? state.Live : state.Next).Record
        let source = tables?.Source ?? state.Model.Source
        let head = source.Kind == SourceKind.Topic ? counts.LastOffsetOf(source.Name).Value : state.Head
        let position = tables?.At.Position ?? (lane == Lane.Live ? 0 : head)
        select new Sample(Lag(head, position), new("read_model", state.Model.Name), new("topic", state.Topic));

    private IEnumerable<Sample> States() =>
        from state in progress.Models
        let now = state.Word
        from word in new[] { "starting", "running", "standby", "rebuilding", "paused", "failed" }
        select new Sample(now == word ? 1 : 0, new("read_model", state.Model.Name), new("state", word));

    /// <summary>Returns no samples until the tables are read, because a rise from 0 would look like new skips.</summary>
    private IEnumerable<Sample> Skips() => progress.Models.Select(state => state.Live.Record)
        .OfType<ModelRecord>().Select(tables => new Sample(tables.Skipped.Count, new Tag("read_model", tables.Name)));
}
