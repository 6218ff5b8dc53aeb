using ActorCluster.Core.Sagas;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Stores;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>
/// After every step, each table equals a plain fold of its source through its position. A seed mixes writes with steps of lanes, crashes,
/// takeovers, failed commits, rebuilds, compactions, snapshots and crashes of PostgreSQL. READ_MODEL_SEEDS says how many seeds run.
/// </summary>
[Collection(PostgresCollection.Name)]
public sealed class FoldPropertyTests(PostgresServer server)
{
    private const string Models = """
        events {
          topic = t, table = events, key = id, delete.types = closed
          columns {
            id { path = "$.id", type = TEXT }, n.count = on, total { sum = "$.amount", type = DECIMAL, subtract.types = out }
          }
        }
        lines {
          topic = t, table = lines, key = [id, line], each = "$.lines", replace-list = on, delete.types = closed
          columns { id { path = "$.id", type = TEXT }, line { path = "@index", type = INTEGER }, item { path = "@item", type = INTEGER } }
        }
        keys {
          keys = "k/", table = keys, key = id
          columns { id { path = "$.id", type = TEXT }, n.count = on, total { sum = "$.amount", type = DECIMAL } }
        }
        sagas {
          sagas = order, table = sagas, key = id
          columns { id { path = "$.status", type = TEXT }, n.count = on, total { sum = "$.input", type = DECIMAL } }
        }
        """;

    private static readonly string[] Names = ["events", "lines", "keys", "sagas"];

    private readonly List<(string Type, string? Id, decimal Amount, int[] Lines)> _events = [];
    private readonly Dictionary<string, (string Id, decimal Amount)> _keys = [];
    private readonly Dictionary<string, (string Id, decimal Amount)> _sagas = [];
    private readonly Dictionary<(string Model, long Position), string> _states = [];

    [Theory, BothDatabases]
    public async Task A_table_equals_the_fold_of_its_source_whatever_fails(string database)
    {
        var seeds = int.TryParse(Environment.GetEnvironmentVariable("READ_MODEL_SEEDS"), out var many) ? many
            : database == "sqlite" ? Tier.Pick(1, 4) : 1;
        foreach (var seed in Tier.Seeds(1, seeds))
        {
            using var bench = server.Bench(database);
            await new FoldPropertyTests(server).RunAsync(bench, database != "sqlite", seed);
        }
    }

    private static string Totals(IEnumerable<(string Id, decimal Amount)> all) => SteppedNode.Text(
        all.GroupBy(each => each.Id).Select(same => new object[] { same.Key, same.Count(), same.Sum(each => each.Amount) }));

    private async Task RunAsync(ModelBench bench, bool isShared, int seed)
    {
        var (random, models) = (new Random(seed), ModelBench.Declare(Models));
        SteppedNode[] nodes = isShared ? [bench.Start(models), bench.Start(models)] : [bench.Start(models)];
        Remember(bench);
        await nodes[0].SettleAsync();
        for (int step = 0, crashAt = random.Next(50, 250); step < 300; step++)
        {
            var (at, lane) = (random.Next(nodes.Length), random.Next(nodes[0].Lanes.Count));
            var model = nodes[at].Parts.Progress.Models[lane / 2].Model.Name;
            Write(bench, random);
            Remember(bench);
            switch (random.Next(30))
            {
                case var _ when isShared && step == crashAt:
                    server.Stop("QUIT");
                    await nodes[at].Lanes[lane].StepAsync(looks: true);
                    server.Start();
                    await Task.WhenAll(nodes.Select(node => node.Lanes[0].StepAsync(looks: true)));
                    break;
                case 0:
                    nodes[at].Dispose();
                    nodes[at] = bench.Start(models);
                    break;
                case 1:
                    await nodes[at].MoveAsync(ModelMove.Rebuild, model);
                    break;
                case 2:
                    bench.CompactAndReload();
                    Remember(bench);
                    break;
                case 3 or 4:
                    await FailAtLastWriteAsync(nodes[at], lane, isShared);
                    break;
                default:
                    await nodes[at].Lanes[lane].StepAsync(looks: random.Next(3) > 0);
                    break;
            }

            Check(nodes[at], model, $"seed {seed}, step {step}");
        }

        Array.ForEach(nodes[1..], node => node.Dispose());
        await nodes[0].SettleAsync();
        long[] ends = [_events.Count, _events.Count, bench.State.Revision.Value, bench.State.Applied.Index.Value];
        foreach (var (model, end) in Names.Zip(ends))
        {
            Assert.Equal((seed, Fold(model, end)), (seed, await nodes[0].RowsAsync($"select * from {model}")));
        }

        Assert.Equal((seed, _events.Count(each => each.Id is null)), (seed, nodes[0].State.Live.Record!.Skipped.Count));
    }

    /// <summary>A batch counts its skipped events after it has written its position and its rows.</summary>
    private static async Task FailAtLastWriteAsync(SteppedNode node, int lane, bool isShared)
    {
        node.Execute(isShared
            ? "CREATE FUNCTION fault() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE disk_full; END'; "
                + "CREATE TRIGGER fault BEFORE INSERT ON _skipped EXECUTE FUNCTION fault()"
            : "CREATE TRIGGER fault BEFORE INSERT ON _skipped BEGIN SELECT RAISE(ABORT, 'the disk is full'); END");
        await node.Lanes[lane].StepAsync(looks: true);
        node.Execute(isShared ? "DROP FUNCTION fault CASCADE" : "DROP TRIGGER fault");
    }

    private void Write(ModelBench bench, Random random)
    {
        var (id, name, amount) = ($"a{random.Next(4)}", $"{random.Next(12)}", random.Next(-500, 5000) / 100m);
        int[] lines = [.. Enumerable.Range(random.Next(9), random.Next(4))];
        var json = $"{{'id':'{id}','amount':{amount},'lines':[{string.Join(',', lines)}]}}";
        switch (random.Next(12))
        {
            case < 5 and var kind:
                _events.Add((random.GetItems(["in", "in", "in", "out", "closed"], 1)[0], kind == 0 ? null : id, amount, lines));
                bench.Publish(_events[^1].Type, kind == 0 ? "no JSON" : json);
                break;
            case 5 or 6:
                bench.Put($"k/{name}", json);
                _keys[name] = (id, amount);
                break;
            case 7:
                bench.Put($"k/{name}", "no JSON");
                _keys.Remove(name);
                break;
            case 8:
                bench.Delete($"k/{name}");
                _keys.Keys.Where(key => key.StartsWith(name, StringComparison.Ordinal)).ToList().ForEach(key => _keys.Remove(key));
                break;
            case var _ when _sagas.TryAdd(name, ("running", amount)):
                bench.StartSaga(name, "order", $"{amount}");
                break;
            case var _ when _sagas[name].Id == "running":
                bench.CompleteSaga(name);
                _sagas[name] = ("completed", _sagas[name].Amount);
                break;
            default:
                bench.Apply(new DeleteSaga(name));
                _sagas.Remove(name);
                break;
        }
    }

    private void Remember(ModelBench bench)
    {
        _states[("keys", bench.State.Revision.Value)] = Totals(_keys.Values);
        _states[("sagas", bench.State.Applied.Index.Value)] = Totals(_sagas.Values);
    }

    private string Fold(string model, long position)
    {
        var open = _events.Take((int)position).Where(each => each.Id is not null).GroupBy(each => each.Id)
            .SelectMany(same => same.Reverse().TakeWhile(each => each.Type != "closed"));
        return model switch
        {
            "events" => Totals(open.Select(each => (each.Id!, each.Type == "out" ? -each.Amount : each.Amount))),
            "lines" => SteppedNode.Text(
                open.DistinctBy(each => each.Id).SelectMany(last => last.Lines.Select((item, i) => new object?[] { last.Id, i, item }))),
            _ => position == 0 ? "" : _states[(model, position)],
        };
    }

    private void Check(SteppedNode node, string model, string when)
    {
        var (position, rows) = node.Parts.Store.Use(database => ModelRecord.Find(database, model) is { } record
            ? (record.At.Position, SteppedNode.Text(database.Rows($"SELECT * FROM {model}")))
            : (0, ""));
        Assert.True(rows == Fold(model, position), $"{when}: {model} at {position} has [{rows}], not [{Fold(model, position)}]");
    }
}
