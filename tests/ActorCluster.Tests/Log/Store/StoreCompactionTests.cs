using ActorCluster.Core.Storage;
using ActorCluster.Store;
using Xunit;

namespace ActorCluster.Tests.Storage;

public sealed class StoreCompactionTests : IDisposable
{
    private static readonly Table Middle = new(5);

    private readonly StoreFolder _stores = StoreFolder.TemporaryIn(Path.GetTempPath(), Assert.Fail)!;
    private readonly byte[] _secret = new byte[20_000];

    public StoreCompactionTests() => new Random(1).NextBytes(_secret);

    public void Dispose() => _stores.Dispose();

    [Fact]
    public void The_blocks_of_replaced_files_leave_the_cache()
    {
        var store = _stores.Open();
        for (var round = 0; round < 20; round++)
        {
            store.Put(Middle, "a"u8, _secret);
            store.WritePending();
            store.Database.Compact([RowRange.All(Middle)]);
            Assert.Equal(_secret, store.Get(Middle, "a"u8));
        }

        Assert.InRange(store.Database.Property(RocksDatabase.Others, "rocksdb.block-cache-usage"), _secret.Length, 5 * _secret.Length);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_compaction_that_has_failed_throws(bool isOfRange)
    {
        var store = _stores.Open();
        store.Put(Middle, "a"u8, _secret);
        store.Checkpoint().Dispose();
        store.Delete(Middle, "a"u8);
        store.WritePending();
        using (var table = File.OpenHandle(Tables(store).Single(), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            RandomAccess.Write(table, new byte[100], fileOffset: 5000);
        }

        Action compact = isOfRange
            ? () => store.Database.Compact([RowRange.All(Middle)])
            : () => store.Database.Compact(RocksDatabase.Others);

        Assert.Contains("cannot be compacted", Assert.Throws<IOException>(compact).Message);
    }

    [Fact]
    public void A_compaction_replaces_every_file_that_overlaps_its_range_at_any_level()
    {
        var store = _stores.Open();
        var random = new Random(1);
        for (var round = 0; round < 12; round++)
        {
            store.Put(Middle, "secret"u8, _secret);
            store.Checkpoint().Dispose();
            store.Delete(Middle, "secret"u8);

            // Some of these files span the range without a key in it.
            for (var files = random.Next(4); files > 0; files--)
            {
                store.Put(new Table((byte)random.Next(1, 10)), [(byte)round], "other"u8);
                store.Checkpoint().Dispose();
            }

            store.WritePending();
            Assert.NotEmpty(store.Database.Compact([RowRange.All(Middle)]));
            store.Put(new Table(9), "later"u8, "other"u8);
            store.Checkpoint().Dispose();
            store.Database.Compact([RowRange.All(Middle)]);
        }

        store.Database.Compact(RocksDatabase.Others);
        store.Database.Compact(RocksDatabase.Values);
        Assert.InRange(store.Database.Sum(RocksDatabase.FileBytes), 1, _secret.Length / 2);
    }

    [Fact]
    [Long]
    public void A_compaction_of_two_rows_leaves_the_files_between_them_alone()
    {
        const int Rows = 20_000;
        var store = _stores.Open();
        var random = new Random(1);
        var value = new byte[5000];
        for (var number = 0; number < Rows; number++)
        {
            random.NextBytes(value);
            store.Put(Middle, new StoreKey().Number(number), value);
        }

        store.Checkpoint().Dispose();
        store.Database.Compact(RocksDatabase.Others);
        var before = Tables(store);
        RowRange[] ends = [.. new[] { 0, Rows - 1 }.Select(number => RowRange.WithPrefix(Middle, new StoreKey().Number(number)))];
        Array.ForEach(ends, range => store.Delete(Middle, range.From));
        store.WritePending();

        store.Database.Compact(ends);

        Assert.InRange(before.Length, 6, 20);
        Assert.Equal(2, before.Except(Tables(store)).Count());
    }

    [Fact]
    public void A_compaction_of_several_ranges_keeps_every_other_row()
    {
        var store = _stores.Open();
        string[] keys = ["an", "ann", "anna"];
        Array.ForEach(keys, key => store.Put(Middle, new StoreKey().Text(key).Raw([0]), key == "ann" ? _secret : [1]));
        store.Checkpoint().Dispose();
        store.DeletePrefix(Middle, new StoreKey().Text("ann"));
        store.Put(Middle, new StoreKey().Text("ann"), [2]);
        store.WritePending();

        store.Database.Compact(keys.Select(key => RowRange.WithPrefix(Middle, new StoreKey().Text(key))));

        Assert.Equal([1, 2, 1], store.Rows(Middle, [], []).Select(row => (int)row.Value[0]));
        Assert.InRange(store.Database.Sum(RocksDatabase.FileBytes), 1, _secret.Length / 2);
    }

    private static string[] Tables(RocksStore store) => Directory.GetFiles(store.Database.Folder, "*.sst");
}
