using System.ComponentModel;
using System.Globalization;
using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Streams;

public sealed class AggregateIdTests(StreamsHost fixture) : StreamsSuite(fixture)
{
    private readonly Guid _guid = Guid.NewGuid();

    [Fact]
    public void An_ID_has_one_spelling_or_none()
    {
        var guid = new Guid("0A0B0C0D-0001-0002-0304-0506070809AB");
        string[] keys =
        [
            StreamKey.Of(guid), StreamKey.Of(new LockerId(guid)), StreamKey.Of(-7L), StreamKey.Of(new Login("Ann")),
            StreamKey.Of(new Seat(3, 'b')),
        ];

        Assert.Equal(["0a0b0c0d-0001-0002-0304-0506070809ab", "0a0b0c0d-0001-0002-0304-0506070809ab", "-7", "Ann", "3b"], keys);
        Assert.All(new object[] { 1.0m, "", default(Login), Guid.Empty, default(LockerId), (1, 2), new Rented(1m) }, id =>
            Assert.Throws<ArgumentException>(() => StreamKey.Of(id)));
    }

    [Fact]
    public async Task A_typed_ID_its_Guid_and_their_key_reach_one_stream_whose_state_has_the_ID()
    {
        var store = Cluster.Streams.Of<Locker>();
        var id = new LockerId(_guid);
        await store.UpdateAsync(id, _ => [new Rented(1)]);
        await store.UpdateAsync(_guid, "request", _ => [new Rented(2)]);
        await store.UpdateAsync(id, "request", async _ => [new Rented(await Task.FromResult(2))]);
        await store.UpdateAsync(id, async _ => [new Rented(await Task.FromResult(4))]);

        Assert.Equal(new Locker(id, 7), (await store.LoadAsync($"{_guid}")).State);
        Assert.Equal(new Locker(id, 7), (await store.LoadAtAsync(id, DateTimeOffset.MaxValue)).State);
        Assert.Equal(new Locker(id, 3), (await store.LoadAtAsync(_guid, version: 2)).State);
        Assert.Equal(3, await store.EraseAsync(id));
        Assert.Null((await store.LoadAsync(id)).State);
    }

    [Fact]
    public async Task A_typed_ID_that_the_application_sets_stays_whatever_the_key_is()
    {
        var stored = await Cluster.Streams.Of<OwnId>().UpdateAsync($"locker-{_guid}", _ => [new Rented(1)]);

        Assert.Equal(new Login("own"), stored.State!.Id);
        Assert.DoesNotContain(Fixture.Warnings, line => line.Contains("OwnId.Id"));
    }

    [Fact]
    public async Task A_typed_ID_that_can_be_null_waits_for_the_application()
    {
        await Cluster.AppendUncheckedAsync("lockers", $"{_guid}", null, [new Rented(1)]);

        Assert.Null((await Cluster.Streams.Of<Draft>().LoadAsync(_guid)).State!.Id);
        Assert.Null((await Cluster.Streams.Of<With<Login?>>().LoadAsync(_guid)).State!.Id);
        Assert.DoesNotContain(Fixture.Warnings, line => line.Contains("Draft.Id"));
    }

    [Fact]
    public async Task A_typed_IDs_constructor_does_not_change_the_key_a_second_time()
    {
        var id = new Prefixed($"{_guid}");
        var stored = await Cluster.Streams.Of<With<Prefixed>>().UpdateAsync(id, _ => [new Rented(1)]);

        Assert.Equal(id, stored.State!.Id);
    }

    [Fact]
    public async Task An_ID_that_does_not_lead_back_to_its_stream_is_reported_once()
    {
        await AssertReportedAsync<WithoutSetter>($"{_guid}", "a property with a setter");
        await AssertReportedAsync<With<Pair>>($"{_guid}", "give it a TypeConverter");
        await AssertReportedAsync<With<LockerId>>($"locker-{_guid}", "use StreamKey.Of(id) as the key");
        await AssertReportedAsync<With<Guid>>($"{_guid:N}", $"has the key '{_guid}'");

        async Task AssertReportedAsync<T>(string key, string advice)
            where T : class
        {
            await Cluster.AppendUncheckedAsync("lockers", key, null, [new Rented(1)]);
            await Cluster.Streams.Of<T>().LoadAtAsync(key, version: 1);
            await Cluster.Streams.Of<T>().LoadAtAsync(key, version: 1);
            Assert.Single(Fixture.Warnings, line => line.Contains($"{typeof(T).Name}.Id") && line.Contains(advice));
        }
    }

    [Topic("lockers")]
    private sealed record Rented(decimal Days);

    private readonly record struct LockerId(Guid Value);

    private readonly record struct Login(string Name);

    private readonly record struct Pair(int One, int Other);

    private readonly struct Prefixed(string number)
    {
        public string Value { get; } = $"locker-{number}";
    }

    private sealed record InvoiceNo(string Value);

    private sealed record Draft(InvoiceNo? Id)
    {
        public static Draft Create(Rented rented) => new(Id: null);
    }

    [TypeConverter(typeof(SeatConverter))]
    private sealed record Seat(int Row, char Letter);

    private sealed record Locker(LockerId Id, decimal Days)
    {
        public static Locker Create(Rented rented) => new(default, rented.Days);

        public Locker Apply(Rented rented) => this with { Days = Days + rented.Days };
    }

    private sealed record OwnId(Login Id)
    {
        public static OwnId Create(Rented rented) => new(new Login("own"));
    }

    private sealed record With<TId>(TId Id)
    {
        public static With<TId> Create(Rented rented) => new(default(TId)!);
    }

    private sealed class WithoutSetter
    {
        public Guid Id { get; }

        public static WithoutSetter Create(Rented rented) => new();
    }

    private sealed class SeatConverter : TypeConverter
    {
        public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) => sourceType == typeof(string);

        public override object ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
            new Seat(int.Parse(((string)value)[..^1], culture), ((string)value)[^1]);

        public override object ConvertTo(ITypeDescriptorContext? context, CultureInfo? culture, object? value, Type destinationType) =>
            $"{((Seat)value!).Row}{((Seat)value).Letter}";
    }
}
