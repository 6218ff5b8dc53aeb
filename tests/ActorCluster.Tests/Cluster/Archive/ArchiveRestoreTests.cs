using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.Archive.Standby;
using ActorCluster.Archive.Succession;
using ActorCluster.Archive.Writing;
using ActorCluster.Backups;
using ActorCluster.Core.Events;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.StateMachine.Archiving;
using ActorCluster.ObjectStores;
using ActorCluster.Operations;
using ActorCluster.Snapshots;
using ActorCluster.Tests.Snapshots;
using Xunit;
using static ActorCluster.Tests.Archive.ArchivedLog;

namespace ActorCluster.Tests.Archive;

public sealed class ArchiveRestoreTests : IDisposable
{
    private readonly SimulatedBucket _bucket = new(new(1));
    private readonly string _keyFile = Path.GetTempFileName();
    private readonly ArchivedLog _log;

    public ArchiveRestoreTests() => _log = new(new CheckedStore(_bucket, null));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restore_repeats_an_erasure_that_fell_into_a_gap(bool wasIndexed)
    {
        _log.Commit(wasIndexed ? Index("t") : Put("a", "b"));
        var before = await PublishSecretAsync();
        _log.Commit(Index("t"));
        _log.Live.DroppedThrough = _log.Commit(Erase("t", "ann"));
        await _log.UploadAsync();

        using var restored = await _log.RestoreAsync(new(before));

        Assert.False(HasSecret(restored));
        Assert.Contains(BackupWriter.BlocksOf(restored.State), block => block.Span.IndexOf("public"u8) >= 0);
        Assert.Contains("has a gap", (await Assert.ThrowsAsync<UnreachablePointException>(() => _log.RestoreAsync(new()))).Message);
        Assert.Equal(before, (await _log.RestoreAsync(new() { AllowsEarlier = true })).Index);
        Assert.Single(_log.Warnings);
    }

    [Fact]
    public async Task The_operator_says_whether_an_erasure_in_a_copy_counts()
    {
        await PublishSecretAsync();
        var copy = new ArchivedLog(_log.History.Store, "c2", "c1");
        copy.Commit(Index("t"));
        copy.Commit(Erase("t", "ann"));
        await copy.UploadAsync();

        Assert.Contains("--erasures-of", (await Assert.ThrowsAsync<FormatException>(() => _log.RestoreAsync(new()))).Message);
        Assert.True(HasSecret(await _log.RestoreAsync(new(), erasuresOf: ["none"])));
        Assert.False(HasSecret(await _log.RestoreAsync(new(), erasuresOf: ["c2"])));
    }

    [Fact]
    public async Task An_erasure_in_a_later_production_counts_without_a_question()
    {
        var successor = new ArchivedLog(_log, await PublishSecretAsync(), "c2", _log.NowUnixMs);
        successor.Commit(Index("t"));
        successor.Commit(Erase("t", "ann"));
        await successor.WriteBaseAsync();
        await ProductionSwitch.ToRunningAsync(await ArchiveCatalog.ReadAsync(_log.History.Store, "c2", default), default);

        Assert.False(HasSecret(await _log.RestoreAsync(new())));
    }

    [Fact]
    public async Task Production_repeats_its_record_under_a_new_key()
    {
        var log = new ArchivedLog(new CheckedStore(_bucket, _keyFile));
        var claim = new ProductionClaim(log.History.Store, "c1");
        await File.WriteAllTextAsync(_keyFile, new string('a', 64));
        await log.WriteBaseAsync();
        Assert.Equal(ClusterStanding.Production, await claim.CheckAsync(takeover: null, [], default));

        await File.WriteAllLinesAsync(_keyFile, [new string('b', 64), new string('a', 64)]);
        await claim.RenewAsync("b", default);

        await File.WriteAllTextAsync(_keyFile, new string('b', 64));
        Assert.Equal("c1", (await Production.ReadAsync(log.History.Store, default)).Cluster);
    }

    [Fact]
    public async Task No_cluster_names_itself_in_an_archive_that_has_several_and_no_record()
    {
        var drill = new ArchivedLog(_log, await PublishSecretAsync(), "c2", _log.NowUnixMs);
        await drill.WriteBaseAsync();

        foreach (var cluster in new[] { "c1", "c2" })
        {
            Assert.Equal(ClusterStanding.Undecided, await new ProductionClaim(_log.History.Store, cluster).CheckAsync(null, [], default));
        }
    }

    [Fact]
    public async Task An_erasure_after_a_second_restore_reaches_the_history_of_the_first()
    {
        var first = new ArchivedLog(_log.History.Store, "c2", "c1");
        first.Commit(Publish("t", "ann", "secret"));
        await first.WriteBaseAsync();
        var second = new ArchivedLog(_log.History.Store, "c3", "c1");
        await (second.History.History with { OpenedUnixMs = first.NowUnixMs }).RegisterAsync(_log.History.Store, second.KeyId, default);
        second.Commit(Index("t"));
        second.Commit(Erase("t", "ann"));
        await second.UploadAsync();

        Assert.True(HasSecret(await first.RestoreAsync(new(), erasuresOf: ["none"])));
        Assert.False(HasSecret(await first.RestoreAsync(new(), erasuresOf: ["c3"])));
    }

    [Fact]
    public async Task A_replay_does_not_collect_notifications()
    {
        _log.Commit(Index("t"));
        await _log.WriteBaseAsync();
        _log.Commit(Erase("t", "ann"));
        await _log.UploadAsync();

        using var restored = await _log.RestoreAsync(new());

        Assert.NotEmpty(_log.Live.State.Context.TakeNotices());
        Assert.Empty(restored.State.Context.TakeNotices());
    }

    [Fact]
    public async Task Erased_bytes_leave_the_store_with_the_window_of_the_second_base()
    {
        _log.Commit(Index("t"));
        _log.Commit(Publish("t", "cy", "in the same chunk".PadRight(70_000)));
        await PublishSecretAsync();
        _log.Commit(Erase("t", "ann"));
        Assert.True((await _log.WriteBaseAsync()).HasRemovedEvents);
        _log.Commit(Put("a", "b"));
        Assert.False((await _log.WriteBaseAsync()).HasRemovedEvents);

        await _log.PruneAsync(_log.NowUnixMs);

        Assert.DoesNotContain(_bucket.Objects, each => each.Value.Content.AsSpan().IndexOf("secret"u8) >= 0);
        Assert.Equal(_log.Hash, (await _log.VerifyAsync()).Hash);
    }

    [Fact]
    public async Task A_base_reads_only_new_batches_and_those_of_a_lost_chunk()
    {
        await PublishSecretAsync();
        await PublishSecretAsync();
        Assert.Equal(4, _log.Live.BatchesRead);

        _bucket.Objects.Keys.Where(name => name.Contains("/chunks/")).ToList().ForEach(name => _bucket.Objects.Remove(name));
        await PublishSecretAsync();

        Assert.Equal(_log.Hash, StateDigest.OfContent((await _log.RestoreAsync(new())).State));
    }

    [Fact]
    public async Task Verification_names_each_missing_or_altered_object()
    {
        _log.Commit(Index("t"));
        await PublishSecretAsync();
        await _log.PruneAsync(_log.NowUnixMs);
        foreach (var operation in new[] { Erase("t", "bob"), Put("a", "1"), Put("a", "2") })
        {
            _log.Commit(operation);
            await _log.UploadAsync();
        }

        // No restore needs the log before the base or the list of deletions, and nothing refers to the log's last object.
        var log = _bucket.Objects.Keys.Where(name => name.Contains("/log/")).ToList();
        foreach (var (name, stored) in _bucket.Objects.Where(each => each.Key != log[0] && !each.Key.Contains("/deletions/")).ToList())
        {
            stored.Content[^1] ^= 1;
            Assert.Contains(name, (await Assert.ThrowsAnyAsync<IOException>(_log.VerifyAsync)).Message);
            stored.Content[^1] ^= 1;
            if (name != log[^1])
            {
                _bucket.Objects.Remove(name);
                Assert.Contains("missing", (await Assert.ThrowsAnyAsync<IOException>(_log.VerifyAsync)).Message);
                _bucket.Objects[name] = stored;
            }
        }
    }

    [Fact]
    public async Task Verification_finds_a_base_that_differs_from_the_replay()
    {
        await _log.WriteBaseAsync();
        _log.Commit(Put("a", "1"));
        _log.Live.State.Context.Store.Put(new(254), "stray"u8, []);
        await _log.WriteBaseAsync();

        await Assert.ThrowsAsync<StateMismatchException>(_log.VerifyAsync);
    }

    [Fact]
    public async Task A_rotated_key_is_not_needed_after_the_window()
    {
        var log = new ArchivedLog(new CheckedStore(_bucket, _keyFile));
        foreach (var keys in new[] { "a", "ba" })
        {
            await File.WriteAllLinesAsync(_keyFile, keys.Select(digit => new string(digit, 64)));
            log.KeyId = keys;
            log.Commit(Publish("t", "k", new('x', 70_000)));
            await log.WriteBaseAsync();
        }

        await File.WriteAllTextAsync(_keyFile, new string('b', 64));
        Assert.Equal(ObjectStoreFault.WrongKey, (await Assert.ThrowsAsync<ObjectStoreException>(log.VerifyAsync)).Fault);
        await log.PruneAsync(log.NowUnixMs);
        Assert.Equal(log.Hash, (await log.VerifyAsync()).Hash);
    }

    [Fact]
    public async Task A_time_after_a_reset_of_the_clock_is_found_beyond_the_wrong_times()
    {
        await _log.WriteBaseAsync();
        _log.NowUnixMs += 1_000_000;
        _log.Commit(Put("a", "ahead"));
        _log.NowUnixMs -= 1_000_000;
        _log.Commit(TimeKinds.ToWire(new ResetTime(_log.NowUnixMs)));
        var wanted = _log.Commit(Put("a", "wanted"));
        _log.Commit(Put("a", "later"));
        await _log.UploadAsync();

        Assert.Equal(wanted, (await _log.RestoreAsync(new(UnixMs: _log.NowUnixMs - 1))).Index);
    }

    [Fact]
    public async Task A_cluster_on_copied_disks_does_not_continue_the_history()
    {
        var clone = new ArchivedLog(_log.History.Store);
        _log.Commit(Put("a", "original"));
        await _log.UploadAsync();

        Assert.Contains("has not applied", (await Assert.ThrowsAsync<IOException>(clone.UploadAsync)).Message);
        clone.Commit(Put("a", "clone"));
        Assert.Contains("differs", (await Assert.ThrowsAsync<IOException>(clone.UploadAsync)).Message);
    }

    [Fact]
    public async Task A_standby_keeps_reporting_a_missing_object_until_a_base_leads_past_it()
    {
        var standby = new HistoryMirror(_log.History, new(new SimulatedBucket(new(1)), _log.History.History));
        await _log.WriteBaseAsync();
        var lost = _log.Commit(Put("a", "1"));
        await _log.UploadAsync();
        _log.Commit(Put("a", "2"));
        await _log.UploadAsync();
        _bucket.Objects.Remove(_log.History.Log + HistoryStore.NameOf(lost));

        await Assert.ThrowsAsync<ObjectStoreException>(() => standby.FollowAsync(surveys: true, default));
        await Assert.ThrowsAsync<ObjectStoreException>(() => standby.FollowAsync(surveys: false, default));
        await _log.WriteBaseAsync();
        await standby.FollowAsync(surveys: true, default);
        Assert.Equal(_log.Live.Applied, standby.End!.Last);
    }

    [Fact]
    public async Task An_ended_history_stays_for_one_window()
    {
        await PublishSecretAsync();

        Assert.Equal(150, await Retention.ExpireAsync(_log.History, nowUnixMs: 100, keepMs: 50, default));
        Assert.Equal(150, await Retention.ExpireAsync(_log.History, nowUnixMs: 149, keepMs: 50, default));
        Assert.Equal(_log.Hash, (await _log.VerifyAsync()).Hash);
        Assert.Null(await Retention.ExpireAsync(_log.History, nowUnixMs: 150, keepMs: 50, default));
        Assert.Empty(_bucket.Objects);
    }

    [Fact]
    public async Task A_long_replay_moves_its_events_to_files()
    {
        await PublishSecretAsync();
        for (var i = 0; i < 20; i++)
        {
            _log.Commit(Publish("t", "k", new('x', 1 << 20)));
        }

        await _log.UploadAsync();
        using var restored = await _log.RestoreAsync(new());

        Assert.InRange(restored.State.EventArchive.InMemory().Count, 0, 5);
        Assert.Equal(_log.Hash, StateDigest.OfContent(restored.State));
    }

    [Fact]
    public async Task An_erased_event_that_had_only_a_key_of_one_byte_does_not_return()
    {
        _log.Commit(Index("t"));
        _log.Commit(Publish("t", "k", data: "", type: ""));
        await PublishSecretAsync();
        _log.Commit(Erase("t", "k"));
        Dictionary<EventChunk, ChunkPlace> places = [];
        new EventFiles(new SeededFolder("live")).Write(_log.Live.State.EventArchive.InMemory(), places);
        _log.Live.State.EventArchive.Moved(places);
        await _log.WriteBaseAsync();

        using var restored = await _log.RestoreAsync(new());

        Assert.True(restored.State.Context.Get<EventStore>().TopicOf("t").Log[1].IsErased);
    }

    [Theory]
    [InlineData(-1, false)]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public async Task A_time_after_the_last_archived_write_is_warned_of(int laterMs, bool isWarned)
    {
        await _log.WriteBaseAsync();
        _log.Commit(Put("a", "1"));
        await _log.UploadAsync();

        using var restored = await _log.RestoreAsync(new(UnixMs: _log.NowUnixMs + laterMs));

        Assert.Equal(isWarned, _log.Warnings.Exists(warning => warning.Contains("later writes are missing")));
    }

    public void Dispose() => File.Delete(_keyFile);

    private static bool HasSecret(ReplayedState restored) =>
        BackupWriter.BlocksOf(restored.State).Any(block => block.Span.IndexOf("secret"u8) >= 0);

    /// <summary>Each event is large enough for a batch of its own.</summary>
    private async Task<long> PublishSecretAsync()
    {
        _log.Commit(Publish("t", "ann", "secret".PadRight(70_000)));
        _log.Commit(Publish("t", "bob", "public".PadRight(70_000)));
        return (await _log.WriteBaseAsync()).Index;
    }
}
