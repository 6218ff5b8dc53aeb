using ActorCluster.Core.Storage;
using ActorCluster.Store;
using Xunit;

namespace ActorCluster.Tests.Storage;

public sealed class StoreTests : IDisposable
{
    private static readonly byte[] Octets = [0, 1, 0x7f, 0xff];
    private static readonly byte[] TableNumbers = [1, 5, 6];

    private readonly StoreFolder _stores = StoreFolder.TemporaryIn(Path.GetTempPath(), Assert.Fail)!;
    private readonly Random _random = new(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_store_and_its_snapshots_read_like_a_sorted_dictionary(bool isOnDisk)
    {
        IStore store = isOnDisk ? _stores.Open() : new MemoryStore();
        (store as RocksStore)?.BeginMeasuring();
        SortedDictionary<string, string> model = new(StringComparer.Ordinal), frozen = new(StringComparer.Ordinal);
        var snapshot = store.Snapshot();
        for (var step = 0; step < Tier.Pick(3000, 50_000); step++)
        {
            var (table, key, other) = (new Table(TableNumbers[_random.Next(3)]), Key(), Key());
            switch (_random.Next(200))
            {
                case < 60 when model.TryAdd(Name(table, key), Convert.ToHexString(other)):
                    store.Insert(table, key, other);
                    break;
                case < 90:
                    store.Put(table, key, other);
                    model[Name(table, key)] = Convert.ToHexString(other);
                    break;
                case < 120:
                    store.Delete(table, key);
                    model.Remove(Name(table, key));
                    break;
                case < 124:
                    store.DeleteRange(table, key, other);
                    Between(model, table, key, other).ForEach(row => model.Remove(row.Key));
                    break;
                case 124:
                    snapshot.Dispose();
                    (snapshot, frozen) = (store.Snapshot(), new(model, StringComparer.Ordinal));
                    (store as RocksStore)?.Checkpoint().Dispose();
                    break;
                default:
                    AssertSame(model, store, table, key, other);
                    AssertSame(frozen, snapshot, table, key, other);
                    break;
            }
        }

        snapshot.Dispose();
        Assert.NotEqual(0, store.Bytes);
        Assert.Equal(RowSizes.Measure(store, new(5), [], []) + RowSizes.Measure(store, new(6), [], []), store.Bytes);
    }

    [Theory]
    [InlineData("insert put delete", 0)]
    [InlineData("insert delete put delete", 0)]
    [InlineData("insert flush delete", 1)]
    [InlineData("put flush delete insert delete", 1)]
    [InlineData("get put delete", 0)]
    [InlineData("get put flush delete", 1)]
    [InlineData("put flush get delete", 1)]
    public void A_deletion_reaches_the_disk_only_if_its_row_may_be_there(string steps, int deletions)
    {
        var store = _stores.Open();
        Dictionary<string, Action> actions = new()
        {
            ["insert"] = () => store.Insert(new(5), "k"u8, "new"u8),
            ["put"] = () => store.Put(new(5), "k"u8, "any"u8),
            ["delete"] = () => store.Delete(new(5), "k"u8),
            ["get"] = () => store.Get(new(5), "k"u8),
            ["flush"] = store.WritePending,
        };

        Array.ForEach(steps.Split(' '), step => actions[step]());
        store.WritePending();

        Assert.Null(store.Get(new(5), "k"u8));
        Assert.Equal(deletions, store.Deletions);
    }

    [Fact]
    public void A_read_only_store_scans_a_table_after_it_has_missed_a_row()
    {
        var written = _stores.Open();
        written.Put(new(5), "k"u8, "v"u8);
        using var checkpoint = written.Checkpoint();
        var files = new DirectoryInfo(written.Database.Folder).GetFiles().Where(file => file.Name != "LOCK");
        var store = _stores.OpenLent(folder => files.Sum(file => file.CopyTo(Path.Combine(folder, file.Name)).Length));

        Assert.Null(store.Get(new(5), "other"u8));

        using var rows = store.Scan(new(5), [], []);
        Assert.True(rows.MoveNext());
    }

    [Fact]
    public void The_store_in_memory_refuses_to_insert_a_key_that_has_a_row()
    {
        var store = new MemoryStore();
        store.Insert(new(5), "k"u8, []);

        Assert.Throws<InvalidOperationException>(() => store.Insert(new(5), "k"u8, []));
    }

    [Fact]
    public void A_store_whose_checkpoint_has_no_size_measures_its_rows()
    {
        var store = _stores.Open();
        store.Put(new(254), "k"u8, new byte[1000]);
        store.Checkpoint().Dispose();

        store.BeginMeasuring();

        Assert.InRange(store.Bytes, 1001, 1100);
    }

    [Fact]
    public void A_cursor_outlives_its_snapshot_and_store_and_then_frees_the_files()
    {
        var store = _stores.Open();
        store.Put(new(2), "k"u8, "v"u8);
        var snapshot = store.Snapshot();
        var cursor = snapshot.Scan(new(2), [], []);
        snapshot.Dispose();
        store.Dispose();

        Assert.True(cursor.MoveNext() && cursor.Value.SequenceEqual("v"u8));
        cursor.Dispose();

        Assert.False(Directory.Exists(store.Database.Folder));
        Assert.Throws<ObjectDisposedException>(() => snapshot.Get(new(2), "k"u8));
        Assert.Throws<ObjectDisposedException>(() => store.Get(new(2), "k"u8));
        Assert.Throws<ObjectDisposedException>(() => store.Put(new(2), "k"u8, []));
    }

    [Fact]
    public void Keys_sort_part_by_part_and_give_their_parts_back()
    {
        var parts = Enumerable.Range(0, 500).Select(_ => (Text: Convert.ToHexString(Key()), Number: _random.NextInt64(-9, 9))).ToList();

        var read = parts.Select(each => new StoreKey().Bytes(Convert.FromHexString(each.Text)).Number(each.Number).Span.ToArray())
            .OrderBy(key => Convert.ToHexString(key), StringComparer.Ordinal).Select(key =>
            {
                var reader = new StoreKeyReader(key);
                return (Convert.ToHexString(reader.Bytes()), reader.Number());
            });

        Assert.Equal(parts.OrderBy(each => each.Text, StringComparer.Ordinal).ThenBy(each => each.Number), read);
    }

    [Fact]
    public void A_timer_that_is_added_before_the_earliest_one_comes_first()
    {
        var timers = new TimerQueue(new MemoryStore(), new(2));
        timers.Add(50, "a"u8);
        Assert.Empty(timers.Due(49, 10));

        timers.Add(20, "b"u8);
        Assert.Equal([20, 50], timers.Due(50, 10).Select(timer => timer.DueUnixMs));
        timers.Remove(20, "b"u8);

        Assert.Equal(50, timers.NextDueUnixMs);
    }

    public void Dispose() => _stores.Dispose();

    private static string Name(Table table, byte[] key) => $"{table.Number}{Convert.ToHexString(key)}";

    private static List<(string Key, string Value)> Between(SortedDictionary<string, string> model, Table table, byte[] from, byte[] to) =>
    [
        .. model.SkipWhile(row => string.CompareOrdinal(row.Key, Name(table, from)) < 0)
            .TakeWhile(row => string.CompareOrdinal(row.Key, to.Length == 0 ? $"{table.Number + 1}" : Name(table, to)) < 0)
            .Select(row => (row.Key, row.Value)),
    ];

    private static void AssertSame(SortedDictionary<string, string> model, IStoreReader store, Table table, byte[] from, byte[] to)
    {
        Assert.Equal(model.GetValueOrDefault(Name(table, from)), store.Get(table, from) is { } value ? Convert.ToHexString(value) : null);
        foreach (var rows in new[] { store.Rows(table, from, to), store.Rows(table, from, to, isDescending: true).Reverse() })
        {
            Assert.Equal(Between(model, table, from, to), rows.Select(row => (Name(table, row.Key), Convert.ToHexString(row.Value))));
        }
    }

    private byte[] Key() => _random.GetItems(Octets, _random.Next(4));
}
