using System.Text.Json;
using ActorCluster.Core.Sagas;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Sources;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Versions of sagas and keys that an operator skips, and IDs that are used again.</summary>
[Collection(PostgresCollection.Name)]
public sealed class SkippedVersionsTests(PostgresServer server)
{
    private const string Totals = "select present, deleted from totals";

    [Theory, BothDatabases]
    public async Task Two_sagas_are_skipped_one_after_the_other_and_count_once(string database)
    {
        using var bench = server.Bench(database);
        Array.ForEach(["bad1", "bad2", "good"], id => bench.StartSaga(id, "a", "1"));
        using (var first = bench.Start(Model(ProjectionSource.Sagas, "a")))
        {
            await SkipAsync(first, "bad1");
            await SkipAsync(first, "bad2");
            await first.SettleAsync();
        }

        bench.CompleteSaga("bad1");
        bench.Apply(new DeleteSaga("bad1"));
        var node = bench.Start(Model(ProjectionSource.Sagas, "a"));
        Assert.Equal(("1 0", 2), (await node.SettledAsync(Totals), node.State.Live.Record!.Skipped.Count));
    }

    [Theory, BothDatabases]
    public async Task A_skipped_deletion_of_a_key_does_not_come_back_after_a_compaction(string database)
    {
        using var bench = server.Bench(database);
        bench.Put("kept", "1");
        bench.Delete("kept");
        using (var first = bench.Start(Model(ProjectionSource.Keys, "k")))
        {
            await SkipAsync(first, "kept");
            await first.SettleAsync();
        }

        bench.Put("k2", "1");
        bench.CompactAndReload();
        Assert.Equal("2 0", await bench.Start(Model(ProjectionSource.Keys, "k")).SettledAsync(Totals));
    }

    [Fact]
    public async Task The_skip_of_a_deletion_does_not_hold_for_a_later_saga_of_that_ID()
    {
        using var bench = server.Bench("sqlite");
        var node = bench.Start(Model(ProjectionSource.Sagas, "a"));
        for (var life = 1; life <= 2; life++)
        {
            bench.StartSaga("kept", "a", "1");
            bench.CompleteSaga("kept");
            await node.SettleAsync();
            bench.Apply(new DeleteSaga("kept"));
            await SkipAsync(node, "kept");
            Assert.Equal(("1 0", life), (await node.SettledAsync(Totals), node.State.Live.Record!.Skipped.Count));
        }
    }

    [Theory, BothDatabases]
    public async Task A_class_hears_of_a_deletion_although_the_ID_is_used_again(string database)
    {
        using var bench = server.Bench(database);
        var node = bench.Start(Model(ProjectionSource.Sagas, "a"));
        bench.StartSaga("s", "a", "{'startedUnixMs':1,'b':2}");
        await node.SettleAsync();
        bench.CompleteSaga("s");
        Assert.Equal("1 0", await node.SettledAsync(Totals));

        bench.Apply(new DeleteSaga("s"));
        bench.StartSaga("s", "a", "{'startedUnixMs':1,'b':2}");

        Assert.Equal(("1 1", SagaSource.HasDeletions), (await node.SettledAsync(Totals), node.State.Live.Record!.At.Mark));
    }

    private static async Task SkipAsync(SteppedNode node, string key)
    {
        await node.StepUntilAsync(() => node.State.Problem?.Text.Contains($"'{key}'", StringComparison.Ordinal) == true);
        Assert.Null(await node.MoveAsync(ModelMove.Skip));
    }

    private static ProjectionClass Model(ProjectionSource source, string name) => new(new("m", source, name), work => work(new Counts()));

    /// <summary>Throws for each version of "bad…", and for the deletion of "kept".</summary>
    private sealed class Counts : Projection<JsonElement>
    {
        protected override void Create(ProjectionTables tables) =>
            tables.Execute("CREATE TABLE totals (present BIGINT, deleted BIGINT); INSERT INTO totals VALUES (0, 0)");

        protected override void Apply(ProjectedEvent<JsonElement> next, ProjectionTables tables)
        {
            Assert.DoesNotContain("bad", next.Key);
            tables.Execute("UPDATE totals SET present = present + 1");
        }

        protected override void Retract(ProjectedEvent<JsonElement> previous, ProjectionTables tables)
        {
            Assert.False(previous is { Key: "kept", IsDeleted: true });
            tables.Execute("UPDATE totals SET present = present - 1, deleted = deleted + $0", previous.IsDeleted ? 1L : 0L);
        }
    }
}
