using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.Archive.Standby;
using ActorCluster.Archive.Writing;
using ActorCluster.Core.Events;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine.Archiving;
using ActorCluster.Hosting;
using ActorCluster.ObjectStores;
using Xunit;
using Xunit.Sdk;
using static ActorCluster.Tests.Archive.ArchivedLog;

namespace ActorCluster.Tests.Archive;

/// <summary>Two members that both act as leaders write one history into a faulty store, beside retention and a standby.</summary>
public sealed class ArchiveSimulationTests
{
    [Fact]
    public async Task A_restore_to_any_index_has_the_hash_of_the_live_state()
    {
        foreach (var seed in Tier.Seeds(0, Tier.Pick(4, 40)))
        {
            var failure = await Record.ExceptionAsync(new Run(seed, PlantedBug.None).CheckAsync);
            Assert.True(failure is null, $"seed {seed}: {failure}");
        }
    }

    [Theory]
    [InlineData(PlantedBug.UnconditionalWrites)]
    [InlineData(PlantedBug.LoserIgnoresWinner)]
    [InlineData(PlantedBug.FailureCountsAsSuccess)]
    [InlineData(PlantedBug.UncommittedEntries)]
    public async Task A_planted_bug_is_found(PlantedBug bug)
    {
        Exception? failure = null;
        for (var seed = 0; seed < 4 && failure is null; seed++)
        {
            failure = await Record.ExceptionAsync(new Run(seed, bug).CheckAsync);
        }

        Assert.True(failure is IOException or XunitException, $"{failure}");
    }

    private sealed class Run
    {
        private const int Steps = 150;
        private const int KeepMs = 60_000;

        private readonly Random _random;
        private readonly SimulatedBucket _bucket;
        private readonly ArchivedLog _log;
        private readonly Leader[] _leaders;
        private readonly HistoryStore _copy;
        private readonly HistoryMirror _standby;
        private readonly Dictionary<long, (string Hash, long UnixMs)> _live = [];
        private readonly HashSet<object> _busy = [];
        private readonly bool _dropsEntries;

        public Run(int seed, PlantedBug bug)
        {
            _random = new(seed);
            _dropsEntries = seed % 2 == 1;
            _bucket = new(_random, bug);
            _log = new(_bucket);
            _leaders = [new(_log, _random), new(_log, _random)];
            _copy = new(new SimulatedBucket(_random), _log.History.History);
            _standby = new(_log.History, _copy);
            if (bug == PlantedBug.UncommittedEntries)
            {
                _leaders[0].Member.Served = entry => _random.Next(10) == 0 ? new(entry.Id, EntryKind.NoOp, default) : entry;
            }
        }

        public async Task CheckAsync()
        {
            Commit();
            await _log.WriteBaseAsync();
            _bucket.IsFaulty = true;
            _bucket.Meanwhile = () => _random.Next(8) == 0 ? StepAsync() : Task.CompletedTask;
            for (var step = 0; step < Steps; step++)
            {
                await StepAsync();
            }

            _bucket.IsFaulty = false;
            _bucket.Meanwhile = () => Task.CompletedTask;
            _bucket.DeliverLateUploads();
            await _log.WriteBaseAsync();
            Commit();
            await _log.UploadAsync();
            await CheckRestoresAsync();
            await CheckPromotionAsync();
        }

        private async Task CheckRestoresAsync()
        {
            var reader = await HistoryReader.OpenAsync(_log.History, default);
            var ranges = await reader.RangesAsync(default);
            foreach (var (index, live) in _live)
            {
                var isInWindow = !_dropsEntries && live.UnixMs >= _log.NowUnixMs - KeepMs;
                var isListed = ranges.Any(range => range.FirstIndex <= index && index <= range.LastIndex);
                Assert.True(isListed || !isInWindow, $"entry {index} is in no range");
                try
                {
                    var point = isInWindow && index % 2 == 0 ? new RestorePoint(UnixMs: live.UnixMs + 500) : new(index);
                    using var restored = await reader.RestoreAsync(point, _log.Tools, default);
                    Assert.Equal(live.Hash, StateDigest.OfContent(restored.State));
                }
                catch (UnreachablePointException refusal)
                {
                    Assert.False(isListed, refusal.Message);
                }
            }

            Assert.Equal(_log.Hash, (await _log.VerifyAsync()).Hash);
        }

        /// <summary>The primary goes on while the seal is placed.</summary>
        private async Task CheckPromotionAsync()
        {
            var races = _random.Next(12);
            _bucket.Meanwhile = () => ActAsync(_log, async () =>
            {
                if (races-- > 0)
                {
                    Commit();
                    await _log.UploadAsync();
                }
            });
            var seal = await Promotion.SealAsync(_log.History, default);
            _bucket.Meanwhile = () => Task.CompletedTask;
            Commit();
            Assert.Equal(seal.Hash, (await _log.UploadAsync()).Hash);
            await _log.WriteBaseAsync();

            await _standby.FollowAsync(surveys: true, default);
            using var promoted = await (await HistoryReader.OpenAsync(_copy, default)).RestoreAsync(new(), _log.Tools, default);
            Assert.Equal(_live[seal.Last].Hash, StateDigest.OfContent(promoted.State));
        }

        private async Task StepAsync()
        {
            var leader = _leaders[_random.Next(2)];
            switch (_random.Next(20))
            {
                case < 4:
                    await ActAsync(leader.Log, leader.UploadAsync);
                    break;
                case 4:
                    await ActAsync(leader.Bases, leader.WriteBaseAsync);
                    break;
                case 5:
                    // The grace period outlasts any request.
                    _bucket.DeliverLateUploads();
                    await (_busy.Count == 0 ? ActAsync(leader.Bases, leader.PruneAsync) : Task.CompletedTask);
                    break;
                case 6:
                    leader.BeginTerm();
                    break;
                case 7:
                    leader.Member.CatchUp();
                    leader.Member.State.EventArchive.Plan(atLeastBytes: 1);
                    leader.Member.DroppedThrough = _dropsEntries && _random.Next(2) == 0 ? leader.Member.Applied : 0;
                    break;
                case 8:
                    await ActAsync(_standby, () => _standby.FollowAsync(_random.Next(2) == 0, default));
                    break;
                default:
                    Commit();
                    break;
            }
        }

        /// <summary>A task's runs never overlap. A lagging writer and a standby at a gap fail, and try again.</summary>
        private async Task ActAsync(object task, Func<Task> run)
        {
            if (_busy.Add(task))
            {
                var failure = await Record.ExceptionAsync(run);
                _busy.Remove(task);
                var isExpected = failure is null or ObjectStoreException { Fault: ObjectStoreFault.Unavailable }
                    || (failure is IOException && (task == _standby || failure.Message.Contains("has not applied")));
                Assert.True(isExpected, $"{failure}");
            }
        }

        private void Commit()
        {
            var topic = $"t{_random.Next(2)}";
            var key = $"k{_random.Next(4)}";
            var index = _log.Commit(_random.Next(20) switch
            {
                0 => [Change(new DeleteTopic(topic))],
                1 => [Index(topic)],
                2 => [Change(new ConfigureTopic(topic, new() { MaxEvents = 5 }))],
                3 => [Erase(topic, key)],
                < 6 => [new() { Fetch = new() { Topic = topic, Group = "g", Member = "m", MaxEvents = 2, RedeliverAfterMs = 5000 } }],
                < 9 => [Put(key, $"{_random.Next()}")],
                _ => [Put(key, "published"), Publish(topic, key, $"{_random.Next()}")],
            });
            _live[index] = (_log.Hash, _log.NowUnixMs);
        }

        private sealed class Leader(ArchivedLog log, Random random)
        {
            private LogUploader? _uploader;
            private long _advancedUnixMs;

            public SimulatedMember Member { get; } = new(log.Entries, random);

            public LogUploader Log => _uploader ??= new(log.History, Member, FeatureList.Operations);

            public BaseUploader Bases => field ??= new(log.History, Member);

            public void BeginTerm() => _uploader = null;

            public Task UploadAsync()
            {
                Member.CatchUp();
                if (log.NowUnixMs - _advancedUnixMs > KeepMs / 2)
                {
                    BeginTerm();
                }

                return Log.UploadAsync("plain", (_, _) => _advancedUnixMs = log.NowUnixMs, default);
            }

            public Task WriteBaseAsync()
            {
                Member.CatchUp();
                return Bases.UploadAsync([], "plain", log.NowUnixMs, default);
            }

            public Task PruneAsync() => Retention.PruneAsync(log.History, Log.End?.Last ?? 0, log.NowUnixMs - KeepMs - 5000, default);
        }
    }
}
