using ActorCluster.Core.Events;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Projecting;

/// <summary>What this node knows of its read models, for queries, operators and metrics. Safe for use by many threads at once.</summary>
/// <param name="models">What is declared.</param>
/// <param name="timeout">How long a query waits for them.</param>
/// <param name="time">By which clock.</param>
internal sealed class ProjectionProgress(IReadOnlyList<IReadModel> models, TimeSpan timeout, TimeProvider time)
{
    public IReadOnlyList<ModelState> Models { get; } = [.. models.Select(model => new ModelState(model))];

    /// <summary>Raised with a read model's name when its state has changed.</summary>
    public Signals News { get; } = new();

    public TimeSpan Timeout => timeout;

    public TimeProvider Time => time;

    public ModelState? Find(string name) => Models.FirstOrDefault(state => state.Model.Name == name);

    public void LookAtAll() => Models.ToList().ForEach(state => state.Live.Look());

    public IEnumerable<ReadModelStatus> Status() =>
        from state in Models
        let record = state.Live.Record
        select new ReadModelStatus(state.Model.Name, state.Topic, new Offset(record?.At.Position ?? 0))
        {
            Skipped = record?.Skipped.Count ?? 0,
            LastSkipped = record?.LastSkipped,
            Problem = state.Problem?.Text,
        };
}
