using System.Diagnostics.Metrics;
using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Xunit;
using static ActorCluster.Tests.Client.Streams.Tills;

namespace ActorCluster.Tests.Client.Streams.Caching;

public sealed class AggregateCacheTests(StreamsHost fixture) : StreamsSuite(fixture)
{
    [Fact]
    public async Task A_warm_command_on_a_long_stream_does_the_work_of_one_on_a_short_stream()
    {
        await AssertSameWorkAsync<Immutable>();
        await AssertSameWorkAsync<Copyable>();

        async Task AssertSameWorkAsync<T>()
            where T : class, ITill
        {
            var onShort = await CountWorkAsync<T>(length: 10);
            Assert.Equal(onShort, await CountWorkAsync<T>(length: Tier.Pick(2_000, 10_000)));
            Assert.Equal("Commit", onShort.Requests);
            Assert.InRange(onShort.Applied, 1, 2);
        }
    }

    [Fact]
    public async Task A_warm_command_on_a_state_with_a_private_list_applies_only_recent_events()
    {
        var work = await CountWorkAsync<WithPrivateList>(length: 2_000);

        Assert.Equal("Commit", work.Requests);
        Assert.InRange(work.Applied, 1, 5);
    }

    [Fact]
    public async Task No_caller_sees_what_another_has_done_to_its_object()
    {
        await SpoilEverythingAsync<Copyable>();
        await SpoilEverythingAsync<Uncopyable>();
        await SpoilEverythingAsync<WithList>();
        await SpoilEverythingAsync<WithPrivateList>();

        Assert.Contains("it holds a Stack", Assert.Single(Fixture.Warnings, line => line.Contains(typeof(Uncopyable).ToString())));
        Assert.DoesNotContain(Fixture.Warnings, line => line.Contains(typeof(Copyable).ToString()) || line.Contains("Tills+With"));
    }

    [Fact]
    public async Task An_event_that_returns_the_same_record_leaves_the_version_of_an_earlier_result()
    {
        var tills = Cluster.Streams.Of<Immutable>(Topic);
        await AppendAsync(new Rung(5));
        var first = await tills.LoadAsync("k");

        var second = await tills.UpdateAsync("k", _ => [new Rung(0)]);

        Assert.Equal((1, 2), (first.State!.Version, second.State!.Version));
        Assert.Equal(1, (await tills.LoadAtAsync("k", 1)).State!.Version);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_state_is_not_trusted_after_another_instance_has_removed_its_events(bool erases)
    {
        var tills = Cluster.Streams.Of<Immutable>(Topic);
        await AppendAsync(new Rung(100), new Rung(100));
        await tills.LoadAsync("k");
        using var other = NewInstance();

        await (erases ? other.Streams.EraseAsync(Topic, "k") : other.Topics.DeleteAsync(Topic));
        await other.AppendUncheckedAsync(Topic, "k", null, [new Rung(1), new Rung(1)]);

        List<int?> seen = [];
        await tills.UpdateAsync("k", till =>
        {
            seen.Add(till?.Cash);
            return [];
        });
        Assert.Equal([2], seen);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_state_is_not_trusted_in_another_incarnation_of_its_space(bool isRestored)
    {
        await Cluster.Spaces.CreateAsync(Topic);
        var streams = Cluster.InSpace(Topic).Streams;
        using var backup = new MemoryStream();
        await Cluster.InSpace(Topic).Backups.SaveAsync(backup);
        await Cluster.InSpace(Topic).AppendUncheckedAsync("tills", "k", 0, [new Rung(100)]);
        await streams.Of<Immutable>("tills").LoadAsync("k");

        await Cluster.Spaces.DeleteAsync(Topic);
        backup.Position = 0;
        await (isRestored ? Cluster.Spaces.RestoreAsync(Topic, backup) : Cluster.Spaces.CreateAsync(Topic));
        await Cluster.InSpace(Topic).AppendUncheckedAsync("tills", "k", 0, [new Rung(1)]);

        Assert.Equal(1, (await streams.Of<Immutable>("tills").LoadAsync("k")).State!.Cash);
    }

    /// <summary>A restore founds a new cluster, which uses the same versions and offsets again.</summary>
    [Fact]
    public async Task A_client_that_outlives_its_cluster_neither_loads_nor_commits_the_old_state()
    {
        await using var successor = await ActorClusterTestHost.StartAsync();
        await AppendAsync(new Rung(100));
        using var route = new SwitchedRequests(Fixture.Host);
        using var client = route.NewClient();
        var tills = client.Streams.Of<Immutable>(Topic);
        var offset = (await Cluster.Streams.ReadAsync(Topic, "k").SingleAsync()).Offset;
        await tills.LoadAsync("k");
        Assert.Equal(offset, (await successor.Cluster.AppendUncheckedAsync(Topic, "k", 0, [new Rung(1)])).LastOffset);

        var midway = await Assert.ThrowsAsync<ActorClusterException>(() => tills.UpdateAsync("k", _ =>
        {
            route.SwitchTo(successor);
            return [new Rung(-50)];
        }));

        Assert.Contains("restored", midway.Message);
        Assert.Equal(ErrorCodes.Invalid, midway.Code);
        Assert.Equal(new Immutable("k", Cash: 1, Version: 1), (await tills.LoadAsync("k")).State);
    }

    [Fact]
    public async Task A_stream_whose_events_outgrow_the_cache_is_read_again()
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services.SetAggregateCacheSize(1 << 20));
        var tills = host.Cluster.Streams.Of<Uncopyable>(Topic);
        for (var i = 0; i < 6; i++)
        {
            await host.Cluster.AppendUncheckedAsync(Topic, "k", i, [new Rung(1, new('x', 1 << 20))]);
        }

        var updates = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => tills.UpdateAsync("k", till => [new Rung(till!.Cash)])));

        Assert.Equal([12, 24, 48], updates.Select(each => each.State!.Cash).Order());
        Assert.Equal(0, ((ActorClusterClient)host.Cluster).Calls.State.Get<AggregateCache>().Bytes);
    }

    [Fact, Long]
    public Task A_million_streams_pass_through_a_bounded_cache() => PassThroughAsync(streams: 1_000_000, cacheBytes: 32 << 20);

    [Fact]
    public Task The_cache_keeps_the_recently_used_streams_and_counts_its_hits() => PassThroughAsync(streams: 2000, cacheBytes: 600_000);

    private static async Task PassThroughAsync(int streams, long cacheBytes)
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services.SetAggregateCacheSize(cacheBytes));
        var calls = ((ActorClusterClient)host.Cluster).Calls;
        var tills = host.Cluster.Streams.Of<Counted>("tills");
        using var counts = new Counts();
        await tills.UpdateAsync("busy", _ => [new Rung(1)]);
        foreach (var keys in Enumerable.Range(0, streams).Select(number => $"{number}").Chunk(500))
        {
            NewEvent[] events = [.. keys.Select(key => NewEvent.For(key, new Rung(1)))];
            await host.Cluster.Topics.PublishAllAsync([new("tills", events) { IsUnchecked = true }]);
            await new TableLoads<Counted>(calls, "tills").LoadAsync([.. keys], isCached: true, CancellationToken.None);
            await tills.LoadAsync("busy");
            Assert.InRange(calls.State.Get<AggregateCache>().Bytes, 1, cacheBytes);
        }

        Assert.Equal(streams, counts.Of("cache.misses"));
        Assert.Equal(streams / 500, counts.Of("cache.hits"));
        Assert.InRange(counts.Of("cache.evictions"), streams - (cacheBytes / 320), streams);
    }

    private async Task<(int Applied, string Requests)> CountWorkAsync<T>(int length)
        where T : class, ITill
    {
        var key = $"{typeof(T).Name}-{length}";
        await Cluster.AppendUncheckedAsync(Topic, key, 0, Enumerable.Repeat(new Rung(1), length / 2));
        await Cluster.AppendUncheckedAsync(Topic, key, null, Enumerable.Repeat(new Rung(1), length / 2));
        var requests = new RecordedRequests(Fixture.Host);
        using var client = requests.NewClient();
        var tills = client.Streams.Of<T>(Topic);
        await tills.UpdateAsync(key, _ => [new Rung(1)]);
        requests.Names.Clear();

        var applied = AppliedEvents.StartCounting();
        Assert.Equal(length + 2, (await tills.UpdateAsync(key, _ => [new Rung(1)])).State!.Cash);
        return (applied.Value, string.Join(' ', requests.Names));
    }

    private async Task SpoilEverythingAsync<T>()
        where T : class, ITill
    {
        var key = typeof(T).Name;
        var tills = Cluster.Streams.Of<T>(Topic);
        for (var round = 0; round < 3; round++)
        {
            var updates = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => tills.UpdateAsync(key, till =>
            {
                till?.Spoil();
                return [new Rung(1)];
            })));
            foreach (var each in updates.Append(await tills.LoadAsync(key)).Append(await tills.UpdateAsync(key, _ => [])))
            {
                Assert.Equal(each.Version, each.State!.Cash);
                each.State.Spoil();
            }
        }
    }

    private sealed record Counted(int Cash)
    {
        public static Counted Create(Rung first) => new(first.Amount);
    }

    private sealed class Counts : IDisposable
    {
        private readonly MeterListener _listener = new();
        private readonly Dictionary<string, long> _sums = [];

        public Counts()
        {
            _listener.InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Name.StartsWith("actorcluster.aggregate.", StringComparison.Ordinal))
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            };
            _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
            {
                lock (_sums)
                {
                    _sums[instrument.Name] = _sums.GetValueOrDefault(instrument.Name) + (tags[0].Value is nameof(Counted) ? value : 0);
                }
            });
            _listener.Start();
        }

        public long Of(string name)
        {
            lock (_sums)
            {
                return _sums.GetValueOrDefault($"actorcluster.aggregate.{name}");
            }
        }

        public void Dispose() => _listener.Dispose();
    }
}
