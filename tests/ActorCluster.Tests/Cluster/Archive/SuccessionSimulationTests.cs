using System.Text.Json;
using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.Archive.Standby;
using ActorCluster.Archive.Succession;
using ActorCluster.Core.StateMachine.Archiving;
using ActorCluster.ObjectStores;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.Tests.Archive;

/// <summary>
/// Restores, promotions, drills and a standby overlap on a faulty store, while earlier clusters keep running. Invariants:
/// <list type="number">
/// <item>The record never names a drill.</item>
/// <item>The named cluster can be restored, and has every write that a production has archived.</item>
/// <item>Once the faults end, one cluster is production, every former one has ended, and the standby has production's state.</item>
/// </list>
/// </summary>
public sealed class SuccessionSimulationTests
{
    public enum Bug
    {
        None,
        DrillGetsTakeover,
        RestoreBeforeSeal,
        ClaimBeforeBase,
    }

    [Fact]
    public async Task Production_keeps_every_archived_write_through_its_successors()
    {
        var successions = 0;
        foreach (var seed in Tier.Seeds(0, Tier.Pick(3, 100)))
        {
            var run = new Run(seed, Bug.None);
            var failure = await Record.ExceptionAsync(run.CheckAsync);
            Assert.True(failure is null, $"seed {seed}: {failure}");
            successions += run.Successions;
        }

        Assert.InRange(successions, Tier.Pick(6, 200), int.MaxValue);
    }

    [Theory]
    [InlineData(Bug.DrillGetsTakeover, "is a drill")]
    [InlineData(Bug.RestoreBeforeSeal, "lacks an archived write")]
    [InlineData(Bug.ClaimBeforeBase, "has no base")]
    public async Task A_planted_bug_is_found(Bug bug, string finding)
    {
        Exception? failure = null;
        for (var seed = 0; seed < 12 && failure is null; seed++)
        {
            failure = await Record.ExceptionAsync(new Run(seed, bug).CheckAsync);
        }

        Assert.Contains(finding, Assert.IsAssignableFrom<XunitException>(failure).Message);
    }

    private sealed class Run
    {
        private const int Steps = 100;

        private readonly Random _random;
        private readonly Bug _bug;
        private readonly SimulatedBucket _bucket;
        private readonly SimulatedBucket _folder;
        private readonly List<Site> _sites = [];
        private readonly HashSet<string> _archived = [];
        private readonly HashSet<object> _busy = [];
        private StandbyFollower? _standby;
        private Takeover? _lastTakeover;

        public Run(int seed, Bug bug)
        {
            _random = new(seed);
            _bug = bug;
            _bucket = new(_random);
            _folder = new(_random);
        }

        public int Successions => Named.Ended.Count;

        private Production Named => JsonSerializer.Deserialize<Production>(
            _bucket.Objects.Last(each => each.Key.StartsWith("production/", StringComparison.Ordinal)).Value.Content)!;

        private Site NamedSite => _sites.ToDictionary(site => site.Id)[Named.Cluster];

        public async Task CheckAsync()
        {
            _sites.Add(new(new(_bucket, "c000")));
            await BecomeProductionAsync(_sites[0]);
            _bucket.IsFaulty = true;
            _bucket.Meanwhile = () => _busy.Count < 4 && _random.Next(12) == 0 ? InterruptAsync() : Task.CompletedTask;
            for (var step = 0; step < Steps; step++)
            {
                await StepAsync();
            }

            _bucket.IsFaulty = false;
            _bucket.Meanwhile = () => Task.CompletedTask;
            _bucket.DeliverLateUploads();
            await TakeOverAsync(isPromotion: false);
            await BecomeProductionAsync(_sites[^1]);
            CheckRecord();
            await CheckEndAsync(_sites[^1]);
        }

        private static async Task<ReplayedState> RestoreAsync(ArchiveCatalog catalog, Site any) =>
            await new ArchiveRestore(catalog, any.Log.Tools, erasuresOf: [], default).SpaceAsync(catalog.Cluster(), RestorePoint.Latest);

        private static async Task BecomeProductionAsync(Site site)
        {
            await site.Log.WriteBaseAsync();
            await site.CheckAsync();
            Assert.Equal(ClusterStanding.Production, site.Standing);
        }

        private void CheckRecord()
        {
            var named = NamedSite;
            Assert.False(named.IsDrill, $"{named.Id} is a drill");
            Assert.True(_archived.IsSubsetOf(named.Writes.Values), $"{named.Id} lacks an archived write");
            var bases = named.Log.History.Bases;
            Assert.True(_bucket.Objects.Keys.Any(name => name.StartsWith(bases, StringComparison.Ordinal)), $"{named.Id} has no base");
        }

        private async Task CheckEndAsync(Site production)
        {
            foreach (var other in _sites.Where(site => site != production))
            {
                await other.CheckAsync();
                Assert.True(other.Standing == ClusterStanding.Ended || (other.Standing == ClusterStanding.Copy && !other.WasProduction));
            }

            for (var round = 0; round < 4; round++)
            {
                await FollowAsync();
            }

            Assert.Equal(production.Id, await StandbyFolder.FindClusterAsync(_folder, Named, default));
            foreach (var store in new[] { _bucket, _folder })
            {
                using var restored = await RestoreAsync(await ArchiveCatalog.ReadAsync(store, null, default), production);
                Assert.Equal(production.Log.Hash, StateDigest.OfContent(restored.State));
            }
        }

        /// <summary>Production often writes in the middle of a command.</summary>
        private Task InterruptAsync() =>
            _random.Next(2) == 0 && NamedSite is var site ? ActAsync(site, () => WriteAsync(site)) : StepAsync();

        private Task StepAsync()
        {
            // Mostly the newest clusters act, so that a successor often gets as far as its claim.
            var site = _random.Next(8) == 0 ? NamedSite : _sites[^Math.Min(_sites.Count, _random.Next(1, 3))];
            return _random.Next(40) switch
            {
                < 8 => ActAsync(site, () => WriteAsync(site)),
                < 18 => ActAsync(site, site.Log.WriteBaseAsync),
                < 30 => ActAsync(site.Claim, () => ClaimAsync(site)),
                < 34 => ActAsync(_folder, FollowAsync),
                < 37 => ActAsync(new(), () => TakeOverAsync(isPromotion: _random.Next(3) == 0)),
                < 39 => ActAsync(new(), StartDrillAsync),
                _ => ActAsync(_bucket, DeliverAsync),
            };
        }

        private Task DeliverAsync()
        {
            _bucket.DeliverLateUploads();
            return Task.CompletedTask;
        }

        private async Task WriteAsync(Site site)
        {
            var write = $"{site.Id}/{site.Log.Entries.Count}";
            site.Writes[site.Log.Commit(ArchivedLog.Put("last", write))] = write;
            var end = await site.Log.UploadAsync();
            if (site.WasProduction)
            {
                _archived.UnionWith(site.Writes.Where(each => each.Key <= end.Last).Select(each => each.Value));
            }
        }

        private async Task ClaimAsync(Site site)
        {
            await site.CheckAsync();
            if (_bug == Bug.ClaimBeforeBase && site.Standing == ClusterStanding.Pending)
            {
                await Production.ChangeAsync(_bucket, Claimed, default);
            }

            Production? Claimed(Production current) =>
                current.Cluster == site.Takeover!.Replaced ? current with { Cluster = site.Id } : null;
        }

        /// <summary>After a promotion, the standby is started again on its folder.</summary>
        private async Task FollowAsync()
        {
            if (_standby is null or { IsPromoted: true })
            {
                var cluster = await StandbyFolder.ClaimAsync(_folder, await ArchiveCatalog.ReadAsync(_bucket, null, default), default);
                _standby = new(_bucket, _folder, cluster, TimeProvider.System, _ => { }, _ => { });
            }

            await _standby.FollowOnceAsync(default);
        }

        private async Task TakeOverAsync(bool isPromotion)
        {
            var catalog = await ArchiveCatalog.ReadAsync(isPromotion ? new MirroredStore(_bucket, _folder) : _bucket, null, default);
            using var early = _bug == Bug.RestoreBeforeSeal ? await RestoreAsync(catalog, _sites[0]) : null;
            var takeover = await ProductionSwitch.ToRestoreAsync(catalog, isPromotion, default);
            using var restored = await RestoreAsync(await ArchiveCatalog.ReadAsync(catalog.Store, takeover.Source, default), _sites[0]);
            Found(takeover.Source, (early ?? restored).Index).Takeover = takeover with { IsAutomatic = _random.Next(2) == 0 };
            _lastTakeover = takeover;
        }

        private async Task StartDrillAsync()
        {
            var catalog = await ArchiveCatalog.ReadAsync(_bucket, null, default);
            using var restored = await RestoreAsync(catalog, _sites[0]);
            var drill = Found(catalog.Cluster().Id, restored.Index);
            drill.IsDrill = true;
            drill.Takeover = _bug == Bug.DrillGetsTakeover ? _lastTakeover : null;
        }

        private Site Found(string sourceId, long index)
        {
            var source = _sites.Single(site => site.Id == sourceId);
            var log = new ArchivedLog(source.Log, index, $"c{_sites.Count:D3}", _sites.Max(site => site.Log.NowUnixMs));
            _sites.Add(new(log) { Writes = source.Writes.Where(each => each.Key <= index).ToDictionary() });
            return _sites[^1];
        }

        /// <summary>A task's runs never overlap. A command that fails is not repeated.</summary>
        private async Task ActAsync(object task, Func<Task> run)
        {
            if (_busy.Add(task))
            {
                var failure = await Record.ExceptionAsync(run);
                _busy.Remove(task);
                CheckRecord();
                var isExpected = failure is null or ObjectStoreException { Fault: ObjectStoreFault.Unavailable }
                    || (failure is IOException && failure.Message.Contains("has become production meanwhile"));
                Assert.True(isExpected, $"{failure}");
            }
        }
    }

    /// <summary>A cluster. It goes on writing after its end, as one that has not read the record yet.</summary>
    private sealed class Site(ArchivedLog log)
    {
        public ArchivedLog Log => log;

        public string Id => log.History.History.Id;

        public ProductionClaim Claim { get; } = new(log.History.Store, log.History.History.Id);

        public Dictionary<long, string> Writes { get; init; } = [];

        public Takeover? Takeover { get; set; }

        public bool IsDrill { get; set; }

        public ClusterStanding Standing { get; private set; }

        public bool WasProduction { get; private set; }

        public async Task CheckAsync()
        {
            Standing = await Claim.CheckAsync(Takeover, spaces: [], default);
            WasProduction |= Standing == ClusterStanding.Production;
        }
    }
}
