using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Streams;

public sealed class FoldingTests(StreamsHost fixture) : StreamsSuite(fixture)
{
    private interface IMovement
    {
        decimal Change { get; }
    }

    private interface IUnused;

    private interface IApplies<in T>
    {
        void Apply(T data);
    }

    [Fact]
    public async Task Each_form_of_Apply_gets_its_events()
    {
        await AppendAsync(new CashIn(100), new CashOut(30), new BonusIn(5));
        Assert.Equal(75, (await LoadAsync<ByInterface>()).State!.Balance);
        Assert.Equal(75, (await LoadAsync<ByObject>()).State!.Balance);
        Assert.Equal(75, (await LoadAsync<Static>()).State!.Balance);
        Assert.Equal(105, (await LoadAsync<Explicit>()).State!.Balance);
        Assert.Equal(["base", "interface", "base"], (await LoadAsync<MostSpecific>()).State!.Calls);
        Assert.Equal(74, (await UpdateAsync<ByInterface>(_ => [new CashOut(1)])).State!.Balance);
    }

    [Fact]
    public async Task An_Apply_that_can_never_be_called_is_an_error_even_for_an_empty_stream()
    {
        await AssertInvalidAsync("Apply(IUnused) can never be called", LoadAsync<Never<IUnused>>);
        await AssertInvalidAsync("Apply(List`1) can never be called", LoadAsync<Never<List<int>>>);
        await AssertInvalidAsync("Apply(StreamEvent) can never be called", LoadAsync<Never<StreamEvent>>);
        await AssertInvalidAsync("Apply(TEvent) can never be called", LoadAsync<Generic>);
        await AssertInvalidAsync("Apply(CashOut) can never be called", LoadAsync<Stateless>);
        await AssertInvalidAsync("takes the same events", LoadAsync<Twice>);
    }

    [Fact]
    public async Task A_method_named_Apply_that_the_aggregate_calls_itself_is_no_error()
    {
        await AppendAsync(new CashIn(100));
        Assert.Equal(100, (await LoadAsync<WithHelpers>()).State!.Balance);
    }

    [Fact]
    public async Task A_dynamic_dispatcher_is_not_given_the_events_that_no_other_method_takes()
    {
        await AppendAsync(new CashIn(100), new CashOut(30));
        Assert.Equal(100, (await LoadAsync<Dispatching>()).State!.Balance);
    }

    [Fact]
    public async Task A_general_method_is_told_from_a_dispatcher_whatever_else_the_class_has()
    {
        await AppendAsync(new CashIn(100), new CashOut(30));
        Assert.Equal(70, (await LoadAsync<Raising>()).State!.Balance);
        Assert.Equal(70, (await LoadAsync<RaisingWithMetadata>()).State!.Balance);
        Assert.Equal(70, (await LoadAsync<Delegating>()).State!.Balance);
        Assert.Equal(100, (await LoadAsync<Commanded<object>>()).State!.Balance);
        Assert.Equal(100, (await LoadAsync<Commanded<IMovement>>()).State!.Balance);
    }

    [Fact]
    public async Task A_method_for_a_base_class_is_refused_only_if_trying_it_tells_nothing()
    {
        await AppendAsync(new GearUp(), new GearStuck());
        Assert.Equal(1, (await LoadAsync<DispatchingGears>()).State!.Gear);
        Assert.Equal(0, (await LoadAsync<ResettingGears>()).State!.Gear);
        await AssertInvalidAsync("give it a StreamEvent parameter", LoadAsync<ReadingGears>);
    }

    [Fact]
    public async Task An_aggregate_that_skips_other_types_may_have_helpers_that_take_one_value()
    {
        await AppendAsync(new CashIn(100), new CashOut(30));
        Assert.Equal(100, (await LoadAsync<SkippingWithHelpers>()).State!.Balance);
    }

    [Fact]
    public async Task Two_classes_with_one_name_are_refused()
    {
        const string problem = "two classes for events of type 'Charged'";
        await AssertInvalidAsync(problem, () => UpdateAsync<Never<Card.Charged>>(_ => [new Fee.Charged(5)]));
        await AssertInvalidAsync(problem, () => AppendAsync(new Card.Charged(5), new Fee.Charged(5)));
        await AssertInvalidAsync(problem, LoadAsync<Never<ICharge>>);
        Assert.Equal(0, (await LoadAsync<Never<Card.Charged>>()).Version);
    }

    [Fact]
    public async Task Apply_gets_the_metadata_that_is_stored_also_in_the_result_of_an_update()
    {
        await Cluster.AppendUncheckedAsync(Topic, "other", 0, [new CashIn(1)]);
        var headers = new Dictionary<string, string> { ["user"] = "ann" };
        var updated = await UpdateAsync<Audited>(_ => [NewEvent.Of(nameof(CashIn), "", new CashIn(1)) with { Headers = headers }]);
        var stored = await Cluster.Streams.ReadAsync(Topic, "k").SingleAsync();
        Assert.Equal($"k 1 at offset 2 by ann, {stored.At:O}", updated.State!.Last);
        Assert.Equal(updated.State!.Last, (await LoadAsync<Audited>()).State!.Last);
    }

    private static async Task AssertInvalidAsync(string problem, Func<Task> call) =>
        Assert.Contains(problem, (await Assert.ThrowsAsync<InvalidOperationException>(call)).Message);

    private record CashIn(decimal Amount) : IMovement
    {
        public decimal Change => Amount;
    }

    private sealed record BonusIn(decimal Amount) : CashIn(Amount);

    private sealed record CashOut(decimal Amount) : IMovement
    {
        public decimal Change => -Amount;
    }

    private interface ICharge;

    private static class Fee
    {
        public sealed record Charged(decimal Amount) : ICharge;
    }

    private static class Card
    {
        public sealed record Charged(decimal Amount) : ICharge;
    }

    private sealed class ByInterface
    {
        public decimal Balance { get; set; }

        public void Apply(IMovement movement) => Balance += movement.Change;
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed class ByObject
    {
        public decimal Balance { get; set; }

        public void Apply(object data) => Balance += (data as IMovement)?.Change ?? 0;
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed record Static(decimal Balance)
    {
        public Static()
            : this(0)
        {
        }

        public static Static Apply(CashOut cash, Static state) => new(state.Balance - cash.Amount);

        public Static Apply(CashIn cash) => new(Balance + cash.Amount);
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed class Explicit : IApplies<CashIn>
    {
        public decimal Balance { get; set; }

        void IApplies<CashIn>.Apply(CashIn data) => Balance += data.Amount;
    }

    private sealed class MostSpecific
    {
        public List<string> Calls { get; } = [];

        public void Apply(object data) => Calls.Add("object");

        public void Apply(IMovement data) => Calls.Add("interface");

        public void Apply(CashIn data) => Calls.Add("base");
    }

    [Aggregate(SkipOtherTypes = true)]
    private class Never<T>
    {
        public void Apply(T data) => Assert.Fail($"{data} was applied");
    }

    private sealed class Generic : Never<CashIn>
    {
        public void Apply<TEvent>(TEvent data) => Assert.Fail($"{data} was applied");
    }

    private sealed class Stateless : Never<CashIn>
    {
        public static void Apply(CashOut data) => Assert.Fail($"{data} was applied");
    }

    private sealed class Twice
    {
        public void Apply(CashIn data) => Assert.Fail($"{data} was applied");

        public void Apply(CashIn data, StreamEvent stored) => Assert.Fail($"{data} was applied at {stored.At}");
    }

    private sealed class WithHelpers
    {
        public decimal Balance { get; set; }

        public void Apply(CashIn data) => Apply(data, times: 1);

        private static decimal Apply(decimal balance, decimal change) => balance + change;

        private void Apply<TEvent>(TEvent data, int times)
            where TEvent : IMovement => Balance = Apply(Balance, data.Change * times);
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed class Dispatching
    {
        public decimal Balance { get; set; }

        public void Apply(object data) => Apply((dynamic)data);

        public void Apply(CashIn data) => Balance += data.Amount;
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed class Raising
    {
        public decimal Balance { get; set; }

        public void Raise(object data) => Apply((dynamic)data);

        public void Apply(IMovement data) => Balance += data.Change;

        public void Apply(CashIn data) => Balance += data.Amount;
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed class RaisingWithMetadata
    {
        public decimal Balance { get; set; }

        public void Raise(object data) => Apply((dynamic)data);

        public void Apply(IMovement data, StreamEvent stored) => Balance += data.Change;

        public void Apply(CashIn data) => Balance += data.Amount;
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed class Commanded<TBase>
    {
        public decimal Balance { get; set; }

        public void Raise(TBase data) => Apply(data);

        public void Apply(TBase data)
        {
            ArgumentNullException.ThrowIfNull(data);
            Apply((dynamic)data);
        }

        public void Apply(CashIn data) => Balance += data.Amount;
    }

    private sealed class Delegating
    {
        public decimal Balance { get; set; }

        public void Apply(object data) => When((dynamic)data);

        public void Apply(CashIn data) => Balance += data.Amount;

        public void When(CashOut data) => Balance -= data.Amount;
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed class SkippingWithHelpers
    {
        public decimal Balance { get; set; }

        public void Apply(CashIn data) => Apply<CashIn>(data);

        public void Apply<TEvent>(TEvent data)
            where TEvent : IMovement => Balance += Apply(data.Change).Balance;

        private static SkippingWithHelpers Apply(decimal change) => new() { Balance = change };
    }

    private abstract record GearEvent(int Steps = 0);

    private sealed record GearUp : GearEvent;

    private sealed record GearDown : GearEvent;

    private sealed record GearStuck : GearEvent;

    [Aggregate(SkipOtherTypes = true)]
    private sealed class DispatchingGears
    {
        public int Gear { get; set; }

        public void Raise(GearEvent data) => Apply(data);

        public void Apply(GearEvent data) => Apply((dynamic)data);

        public void Apply(GearUp data) => Gear++;

        public void Apply(GearDown data) => Gear--;
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed class ResettingGears
    {
        public int Gear { get; set; }

        public void Raise(GearEvent data) => Apply((dynamic)data);

        public void Apply(GearEvent data) => Gear = 0;

        public void Apply(GearUp data) => Gear++;

        public void Apply(GearDown data) => Gear--;
    }

    [Aggregate(SkipOtherTypes = true)]
    private sealed class ReadingGears
    {
        public int Gear { get; set; }

        public void Raise(GearEvent data) => Apply((dynamic)data);

        public void Apply(GearEvent data) => Gear += data.Steps;

        public void Apply(GearUp data) => Gear++;

        public void Apply(GearDown data) => Gear--;
    }

    private sealed class Audited
    {
        public string Last { get; set; } = "";

        public void Apply(CashIn data, StreamEvent stored) =>
            Last = $"{stored.Key} {stored.Version} at offset {stored.Offset} by {stored.Headers["user"]}, {stored.At:O}";
    }
}
