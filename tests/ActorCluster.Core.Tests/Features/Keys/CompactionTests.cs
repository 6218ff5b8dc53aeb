using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;
using Xunit;
using static ActorCluster.Core.Tests.Kv.KvTranscript;

namespace ActorCluster.Core.Tests.Kv;

public sealed class CompactionTests
{
    private const int Keys = 2_000;

    [Fact]
    public void Compacting_a_few_changes_leaves_the_other_keys_alone()
    {
        var rows = new MeteredStore();
        var store = Filled(rows: rows);
        store.Do(Put("00001", "new"));
        store.Do(Delete("00002"));
        store.Do(Put("00003", "new"));

        Assert.InRange(rows.ReadsOf(() => store.Store.Compact(store.Store.Revision)), 1, 20);
        Assert.Equal(Keys - 1, store.StoredKeys);
    }

    [Fact]
    public void Compacting_a_large_deletion_lets_go_of_the_deleted_values()
    {
        var store = Filled(valueBytes: 10 << 10);
        store.Do(Delete("0", "9"));

        store.Store.Compact(store.Store.Revision);

        var kept = store.Store.Changes.Changes.ToArray();
        Assert.Equal((Keys, 0), (kept.Length, kept.Count(change => change.Previous is not null)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Small_compactions_forget_what_one_large_one_does(int seed)
    {
        var (random, often, once) = (new Random(seed), Filled(), Filled());
        IDisposable? snapshot = null;
        for (var round = 0; round < Tier.Pick(100, 400); round++)
        {
            var first = random.Next(Keys);
            DoInBoth(Delete($"{first:D5}", $"{first + random.Next(30):D5}"));
            for (var i = 0; i < 20; i++)
            {
                DoInBoth(Put($"{first + random.Next(30):D5}", $"{round}"));
            }

            often.Store.Compact(new Revision(often.Store.Revision.Value - random.Next(40)));
            if (random.Next(5) == 0)
            {
                snapshot?.Dispose();
                snapshot = snapshot is null ? often.Store.BeginSnapshot() : null;
            }

            var page = Get($"{random.Next(Keys):D5}", "\0", limit: 70);
            var backwards = page with { SortOrder = SortOrder.Descending };
            Assert.Equal((once.Read(page), once.Read(backwards)), (often.Read(page), often.Read(backwards)));
        }

        snapshot?.Dispose();
        Assert.Null(once.Store.Compact(often.Store.CompactedRevision));
        Assert.Equal(Versions(once), Versions(often));
        Assert.Equal(once.StoredKeys, often.StoredKeys);
        Assert.Equal(often.Store.Rows.ScanVersions().Sum(version => version.Bytes), often.Store.Bytes);

        void DoInBoth(KvOperation operation) => Assert.Equal(once.Do(operation), often.Do(operation));
    }

    [Fact]
    public void A_queue_of_keys_leaves_no_rows_behind()
    {
        var store = Filled();
        for (var key = Keys; key < 2 * Keys; key++)
        {
            store.Do(Put($"{key:D5}", ""), Delete($"{key - Keys:D5}"));
            if (key % 500 == 0)
            {
                store.Store.Compact(store.Store.Revision);
                Assert.Equal(Keys + 1, store.Store.Rows.ScanVersions().Count());
                Assert.Equal(Keys + 1, store.Store.Rows.ScanChanges(default, store.Store.Revision, null).Count());
                Assert.Single(store.Store.Rows.Rows(KeyTables.Unordered, [], []));
            }
        }
    }

    private static KvTranscript Filled(int valueBytes = 1, IStore? rows = null)
    {
        var (store, value) = (new KvTranscript(rows), new byte[valueBytes]);
        for (var key = 0; key < Keys; key++)
        {
            store.Do(new Put(Bytes($"{key:D5}"), value));
        }

        store.Store.Compact(store.Store.Revision);
        return store;
    }

    private static List<string> Versions(KvTranscript store) =>
        [.. store.Store.Rows.ScanVersions().Select(version => Show(store.Store.Rows.LoadValue(version)))];
}
