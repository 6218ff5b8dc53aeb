using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;
using Xunit;
using static ActorCluster.Core.Tests.Kv.KvTranscript;

namespace ActorCluster.Core.Tests.Kv;

/// <summary>How many rows and bytes the keys take of the store, and what stays in memory.</summary>
public sealed class KeyCostTests
{
    private readonly MeteredStore _rows = new();
    private readonly KvTranscript _keys;

    public KeyCostTests() => _keys = new(_rows);

    [Fact]
    public void A_value_is_written_once()
    {
        Fill(100, valueBytes: 4096);
        Fill(100, valueBytes: 4096);
        Assert.InRange(_rows.WrittenBytes, 200 * 4096, 200 * (4096 + 100));
    }

    [Theory]
    [InlineData(true, SortOrder.None)]
    [InlineData(false, SortOrder.None)]
    [InlineData(false, SortOrder.Descending)]
    internal void Paging_with_counts_is_linear_while_keys_are_written(bool isPinned, SortOrder order)
    {
        Fill(4000);
        var (read, reads) = (Get("0", "9", isPinned ? 4001 : 0, limit: 100) with { SortOrder = order }, 0L);
        for (var left = 4000; left > 0; left -= 100)
        {
            RangeResult page = null!;
            _keys.Do(Put("03999", $"{left}"), Put($"x{left}", ""));
            reads += _rows.ReadsOf(() => page = _keys.Store.Read(read).Result!);
            Assert.Equal(left, page.Count);
            var last = Text(page.KeyValues[^1].Key);
            read = read with { Keys = order == SortOrder.None ? KvTranscript.Keys(last + "\0", "9") : KvTranscript.Keys("0", last) };
        }

        Assert.InRange(reads, 4000, 4 * 4000);
    }

    [Fact]
    public void An_old_range_does_not_step_over_all_versions_of_a_hot_key()
    {
        for (var i = 2; i < 500; i++)
        {
            _keys.Do(Put("a", $"{i}"));
        }

        Assert.All(Enumerable.Range(2, 498), at => Assert.InRange(
            _rows.ReadsOf(() => Assert.Equal($"[a={at}/2,{at},{at - 1}] of 1", _keys.Read(Get("a", "b", at)))), 1, 50));
    }

    [Fact]
    public void A_cold_read_is_deferred_and_warms_the_cache_unless_its_key_has_changed()
    {
        _keys.Store.Hot.MaxBytes = 2000;
        Fill(100);
        var (first, second) = (Assert.IsType<DeferredResult>(Begin("00000")), Assert.IsType<DeferredResult>(Begin("00001")));
        first.Run();
        _keys.Do(Put("00001", "new"));

        Assert.Equal(1, ((RangeQueryResult)second.Run().Result!).Range.KeyValues[0].Version);
        Assert.IsType<RangeQueryResult>(Begin("00000"));
        Assert.Equal("new", Assert.IsType<RangeQueryResult>(Begin("00001")).Range.KeyValues[0].Text);

        QueryResult? Begin(string key) => KeyQueries.Begin(_keys.Store, new RangeQuery(Get(key)), long.MaxValue).Result;
    }

    [Fact]
    public void A_large_deletion_is_neither_kept_in_memory_nor_read_by_a_watch_at_once()
    {
        Fill(300, valueBytes: 64 << 10);
        _keys.Do(Delete("0", "9"));
        var watch = new WatchCursor(KvTranscript.Keys("0", "9"), _keys.Store.Revision) { PreviousAfter = Revision.First };
        Assert.True(_keys.Store.Recent.Changes.IsEmpty);
        Assert.Null(watch.ReadRecent(_keys.Store.Recent));

        using var frozen = (FrozenKeys)_keys.Store.Ask(new FrozenKeysQuery(keys => keys)).Result!;
        var changes = watch.ReadStored(frozen, frozen.Revision)!;
        _keys.Store.Compact(frozen.Revision);

        Assert.IsNotType<List<KeyChange>>(changes);
        Assert.Equal(300 << 16, changes.Sum(change => change.Previous!.Value.Length));
    }

    [Fact]
    public void A_compaction_skips_a_bulk_load_and_removes_the_versions_around_it()
    {
        Fill(1);
        Fill(4100);
        Fill(10);
        var bytes = _keys.Store.Bytes;

        Assert.InRange(_rows.ReadsOf(() => _keys.Store.Compact(new(3000))), 1, 20);
        Assert.Equal(bytes / 4111 * 4110, _keys.Store.Bytes);
        Assert.InRange(_rows.ReadsOf(() => _keys.Store.Compact(_keys.Store.Revision)), 1, 50);
        Assert.Equal(bytes / 4111 * 4100, _keys.Store.Bytes);
        Assert.Equal(
            Enumerable.Range(0, 4100).Select(key => $"{key:D5}"),
            _keys.Store.Read(Get("0", "9")).Result!.KeyValues.Select(pair => Text(pair.Key)));
    }

    private void Fill(int keys, int valueBytes = 1)
    {
        for (var key = 0; key < keys; key++)
        {
            _keys.Do(new Put(Bytes($"{key:D5}"), new byte[valueBytes]));
        }
    }
}
