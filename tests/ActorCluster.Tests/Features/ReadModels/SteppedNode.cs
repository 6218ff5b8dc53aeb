using System.Diagnostics;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Queries;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using Akka.Event;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>The read models of one node, without actors: the test says which lane takes the next step. A query never waits.</summary>
internal sealed class SteppedNode : IDisposable
{
    public const string Dispatcher = "akka.actor.read-model-dispatcher.type = PinnedDispatcher";

    public SteppedNode(ModelBench bench, IModelStore store, IReadModel[] models)
    {
        var cluster = bench.ClusterId;
        Parts = PartsOf(bench, store, new ProjectionProgress(models, TimeSpan.Zero, new HastyClock())) with { ClusterId = () => cluster };
        Lanes = [.. Parts.Progress.Models.SelectMany(
            _ => Enum.GetValues<Lane>(), (state, lane) => new ProjectionLane(state, lane, Parts, NoLogger.Instance))];
    }

    public ReadModelParts Parts { get; }

    /// <summary>The live and the next lane of each read model.</summary>
    public List<ProjectionLane> Lanes { get; }

    public ModelState State => Parts.Progress.Models[0];

    public TimeSpan QueryTimeout { get; set; } = TimeSpan.FromSeconds(30);

    public static ReadModelParts PartsOf(IReplica replica, string file, ProjectionProgress progress) =>
        PartsOf(replica, new SqliteStore(file, [.. progress.Models.Select(state => state.Model)]), progress);

    public async Task StepUntilAsync(Func<Task<bool>> holds, Lane? only = null)
    {
        var time = Stopwatch.StartNew();
        do
        {
            Assert.True(time.Elapsed.TotalSeconds < 20, string.Join("; ", Parts.Progress.Status()));
            foreach (var lane in Lanes.Where((_, i) => only is null || i % 2 == (int)only))
            {
                await lane.StepAsync(looks: true);
            }
        }
        while (!await holds());
    }

    public Task StepUntilAsync(Func<bool> holds, Lane? only = null) => StepUntilAsync(() => Task.FromResult(holds()), only);

    /// <summary>Steps until all read models have taken everything.</summary>
    public Task SettleAsync() =>
        StepUntilAsync(async () => (await new LocalControls(Parts).AnswerAsync(new(0, ModelMove.None, null, false)))
        .Models.All(model => model is { Lag: 0, State: "running" or "standby" }));

    /// <returns>Null, or why it is refused.</returns>
    public async Task<string?> MoveAsync(ModelMove move, string model = "m")
    {
        var (controls, question) = (new LocalControls(Parts), new ModelQuestion(0, ModelMove.None, model, false));
        var failed = move == ModelMove.Skip ? (await controls.AnswerAsync(question)).Failed : null;
        return (await controls.AnswerAsync(question with { Move = move, ChangeId = failed?.Id })).Error;
    }

    public Task<QueryTable> QueryAsync(
        string sql, ReadDemand level = default, QueryRights rights = default, int maxRows = 1000,
        Dictionary<string, object?>? values = null) =>
        new FreshQuery(Parts, new SqlRequest(sql, values ?? [], maxRows, 1 << 20, QueryTimeout, default), level, rights).RunAsync();

    public async Task<string> RowsAsync(string sql, QueryRights rights = default) => Text((await QueryAsync(sql, rights: rights)).Rows);

    public async Task<string> SettledAsync(string sql)
    {
        await SettleAsync();
        return await RowsAsync(sql);
    }

    public async Task<string> WhyUnavailableAsync(string sql) =>
        (await Assert.ThrowsAsync<ReadUnavailableException>(() => QueryAsync(sql))).Message;

    /// <summary>The rows, sorted.</summary>
    public static string Text(IEnumerable<IEnumerable<object?>> rows) => string.Join("; ", rows
        .Select(row => string.Join(' ', row.Select(value => value is decimal exact ? $"{exact:0.##########}" : value ?? "null")))
        .Order(StringComparer.Ordinal));

    public void Execute(string sql) => Parts.Store.Use(database => database.Execute(sql));

    public void Dispose()
    {
        Lanes.ForEach(lane => lane.Dispose());
        Parts.Store.Dispose();
    }

    private static ReadModelParts PartsOf(IReplica replica, IModelStore store, ProjectionProgress progress) => new(replica, store, progress)
    {
        WatchKeys = (_, _, _) => () => { },
        JsonOfSaga = SagaJson.Of,
        ClusterId = () => 1,
        Peers = FakePeers.Silent(),
    };

    /// <summary>Every pause is over at once.</summary>
    internal sealed class HastyClock : TimeProvider
    {
        private long _now;

        public override long GetTimestamp() => Interlocked.Add(ref _now, 60 * TimestampFrequency);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
