using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Text;
using ActorCluster.Client.Aggregates.Caching;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Caching;

public sealed class ImmutableValuesTests
{
    private interface ICounter
    {
        void Raise();
    }

    [Fact]
    public void Read_only_fields_with_simple_values_and_immutable_collections_are_shared() => Assert.All<object>(
        [
            new Holder<(string?, decimal?, DayOfWeek)>((null, 1m, DayOfWeek.Monday)),
            new Holder<Money>(new(5, "EUR")),
            new Holder<Line>(new("tea")),
            new Holder<ImmutableArray<Line>>(default),
            new Holder<ImmutableList<Line>>([new("tea")]),
            new Holder<IReadOnlyList<Line>>(ImmutableArray.Create(new Line("tea"))),
            new Holder<ImmutableDictionary<Guid, Line>>(ImmutableDictionary<Guid, Line>.Empty.Add(Guid.Empty, new("tea"))),
            new Holder<FrozenSet<string>>(FrozenSet.Create("tea")),
            new Loop(),
        ],
        value => Assert.NotNull(ImmutableValues.SizeOf(value)));

    [Fact]
    public void An_object_with_any_part_that_can_change_is_not_shared() => Assert.All<object>(
        [
            new Tills.Copyable(),
            new Holder<int[]>([]),
            new Holder<List<int>?>(null),
            new Holder<IReadOnlyList<int>>([1, 2]),
            new Holder<StringBuilder>(new()),
            new Holder<Func<int>>(() => 1),
            new Holder<ReadOnlyMemory<byte>>(new byte[1]),
            new Holder<Line>(new NotedLine()),
            new Holder<ImmutableList<Line>>([new("tea"), new NotedLine()]),
            new Holder<ImmutableDictionary<int, object>>(ImmutableDictionary<int, object>.Empty.Add(1, new List<int>())),
            new Holder<(int, List<int>)>((1, [])),
            new Holder<ICounter>(default(Counter)),
        ],
        value => Assert.Null(ImmutableValues.SizeOf(value)));

    [Fact]
    public void The_size_follows_the_contents() =>
        Assert.InRange(ImmutableValues.SizeOf(new Holder<ImmutableList<Line>>([new(new string('x', 50_000))]))!.Value, 100_000, 101_000);

    private record struct Money(decimal Amount, string Currency);

    private struct Counter : ICounter
    {
        public int Count { get; private set; }

        public void Raise() => Count++;
    }

    private sealed record Holder<T>(T Value);

    private record Line(string Item);

    private sealed record NotedLine() : Line("tea")
    {
        public string Note { get; set; } = "";
    }

    private sealed class Loop
    {
        public Loop() => Self = this;

        public Loop Self { get; }
    }
}
