using System.Reflection;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using Xunit;
using static ActorCluster.Tests.Client.Streams.StateParts;

namespace ActorCluster.Tests.Client.Streams;

public sealed class SnapshotTests(StreamsHost fixture) : StreamsSuite(fixture)
{
    [Fact]
    public Task Generated_aggregates_load_alike_with_and_without_snapshots() =>
        Assert.AllAsync(Tier.Seeds(1, Tier.Pick(12, 400)), async seed =>
        {
            var random = new Random(seed);
            var isStorable = seed % 3 == 0;
            var shape = Draw(random, isStorable ? Storable : [.. Storable, .. Others], depth: 1 + random.Next(3));
            var usedSnapshot = await CompareAsync(shape, [.. Enumerable.Range(0, 12).Select(_ => random.Next(10))], $"seed {seed}");
            Assert.True(usedSnapshot || !isStorable, $"seed {seed}: no snapshot of {shape}: {Fixture.Warnings.LastOrDefault()}");
        });

    [Fact]
    public Task Each_kind_of_member_loads_alike_with_and_without_snapshots() => Assert.AllAsync(Storable.Concat(Others), async kind =>
    {
        var shape = kind.IsGenericType ? kind.MakeGenericType([.. kind.GetGenericArguments().Select(_ => typeof(Lifo))]) : kind;
        var usedSnapshot = await CompareAsync(shape, [7, 1, 2, 8, 4, 3, 5], kind.Name);
        Assert.True(usedSnapshot || Others.Contains(kind), $"no snapshot of {shape}: {Fixture.Warnings.LastOrDefault()}");
    });

    [Fact]
    public async Task A_payment_in_an_ignored_member_is_not_credited_twice_and_one_warning_names_the_member()
    {
        foreach (var id in "a b c d e a".Split(' '))
        {
            await UpdateAsync<Wallet>(wallet => wallet?.Payments.Contains(id) == true ? [] : [new Paid(id, 10)]);
        }

        Assert.Equal(50, (await LoadAsync<Wallet>()).State!.Balance);
        Assert.Contains("$.Payments", Assert.Single(Fixture.Warnings, line => line.Contains("No snapshot") && line.Contains("+Wallet")));
    }

    [Fact]
    public async Task A_blocked_card_stays_blocked()
    {
        await AppendAsync(new Paid("a", 50), new Paid("b", 50), new Blocked());
        for (var i = 0; i < 3; i++)
        {
            await UpdateAsync<Card>(card => card?.Status == Status.Blocked ? [] : [new Paid("c", -10)]);
        }

        Assert.Equal(100, (await LoadAsync<Card>()).State!.Balance);
        Assert.Contains("$.Status", Assert.Single(Fixture.Warnings, line => line.Contains("No snapshot") && line.Contains("+Card")));
    }

    [Fact]
    public async Task A_snapshot_remembers_requests_and_is_not_used_for_an_earlier_version_or_time()
    {
        List<DateTimeOffset> times = [];
        for (var n = 1; n <= 5; n++)
        {
            await Cluster.Streams.Of<Snapshotted<Lifo>>(Topic).UpdateAsync("k", $"r{n}", _ => [new Tick(n)]);
            times.Add((await Cluster.Streams.ReadAsync(Topic, "k").LastAsync()).At);
            await Fixture.Host.Clock.AdvanceAsync(TimeSpan.FromSeconds(1));
        }

        using var other = NewInstance();
        var applied = AppliedEvents.StartCounting();
        var again = await other.Streams.Of<Snapshotted<Lifo>>(Topic)
            .UpdateAsync("k", "r1", IEnumerable<object> (_) => throw new InvalidOperationException());
        Assert.Equal((5, "[5,4,3,2,1]", 2), (again.Version, again.State!.Part.Show(), applied.Value));
        for (var version = 0; version <= 5; version++)
        {
            var time = version == 0 ? times[0].AddMilliseconds(-1) : times[version - 1];
            var byTime = await Cluster.Streams.Of<Snapshotted<Lifo>>(Topic).LoadAtAsync("k", time);
            var byVersion = await Cluster.Streams.Of<Snapshotted<Lifo>>(Topic).LoadAtAsync("k", version);
            Assert.Equal(Enumerable.Range(1, version).Reverse(), byTime.State?.Part.Items ?? []);
            Assert.Equal((version, version, byTime.State?.Part.Show()), (byTime.Version, byVersion.Version, byVersion.State?.Part.Show()));
        }

        var beyond = await Assert.ThrowsAsync<ActorClusterException>(
            () => Cluster.Streams.Of<Snapshotted<Lifo>>(Topic).LoadAtAsync("k", 6));
        Assert.Equal(ErrorCodes.NotFound, beyond.Code);
    }

    [Fact]
    public async Task A_snapshot_that_an_earlier_release_stored_is_not_used()
    {
        await AppendAsync(new Paid("a", 10));
        var body = $$"""
            {"name": "{{typeof(Wallet)}}", "tag": "{{typeof(Wallet).Module.ModuleVersionId:N}}", "version": 1, "offset": 1,
             "data": "{{Convert.ToBase64String("""{"balance":99}"""u8)}}"}
            """;
        var request = new ActorCluster.Client.Wire.ApiRequest(
            HttpMethod.Put, StreamPages.PathOf(Topic, "k", "/snapshot"), System.Text.Encoding.UTF8.GetBytes(body));
        await ((ActorClusterClient)Cluster).Calls.SendAsync(request, ActorCluster.Client.Wire.Repetition.Idempotent, default);
        Assert.Equal(10, (await LoadAsync<Wallet>()).State!.Balance);
    }

    /// <returns>Whether the last load used a snapshot.</returns>
    private Task<bool> CompareAsync(Type shape, int[] steps, string key) =>
        (Task<bool>)GetType().GetMethod(nameof(CompareShapeAsync), BindingFlags.Instance | BindingFlags.NonPublic)!
            .MakeGenericMethod(shape).Invoke(this, [steps, key])!;

    private async Task<bool> CompareShapeAsync<T>(int[] steps, string key)
        where T : IPart, new()
    {
        var model = new T();
        foreach (var chunk in steps.Chunk(2))
        {
            var updated = await Cluster.Streams.Of<Snapshotted<T>>(Topic).UpdateAsync(key, decidedOn =>
            {
                Assert.Equal((key, typeof(T), model.Show()), (key, typeof(T), (decidedOn ?? new()).Part.Show()));
                return chunk.Select(n => new Tick(n));
            });
            Array.ForEach(chunk, model.Step);
            Assert.Equal((key, typeof(T), model.Show()), (key, typeof(T), updated.State!.Part.Show()));
        }

        var plain = await Cluster.Streams.Of<Plain<T>>(Topic).LoadAsync(key);
        var applied = AppliedEvents.StartCounting();

        // A load at a version folds each event once, because it keeps nothing.
        using var other = NewInstance();
        var loaded = await other.Streams.Of<Snapshotted<T>>(Topic).LoadAtAsync(key, plain.Version);
        Assert.Equal((key, plain.Version, plain.State!.Part.Show()), (key, loaded.Version, loaded.State!.Part.Show()));
        return applied.Value < steps.Length;
    }

    private sealed record Tick(int N);

    private sealed record Paid(string Id, decimal Amount);

    private sealed record Blocked;

    private class Plain<T>
        where T : IPart, new()
    {
        public T Part { get; } = new();

        public void Apply(Tick tick)
        {
            AppliedEvents.Count();
            Part.Step(tick.N);
        }
    }

    [Aggregate(SnapshotEvery = 2)]
    private sealed class Snapshotted<T> : Plain<T>
        where T : IPart, new();

    [Aggregate(SnapshotEvery = 3)]
    private sealed class Wallet
    {
        public decimal Balance { get; set; }

        [JsonIgnore]
        public HashSet<string> Payments { get; } = [];

        public void Apply(Paid paid)
        {
            Balance += paid.Amount;
            Payments.Add(paid.Id);
        }
    }

    [Aggregate(SnapshotEvery = 3)]
    private sealed class Card
    {
        public Status Status { get; private set; } = Status.Active;

        public decimal Balance { get; private set; }

        public void Apply(Blocked blocked) => Status = Status.Blocked;

        public void Apply(Paid paid) => Balance += paid.Amount;
    }
}
