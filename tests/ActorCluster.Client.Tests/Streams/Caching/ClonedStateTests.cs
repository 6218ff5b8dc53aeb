using System.Collections.Immutable;
using System.Text;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Aggregates.Caching;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Caching;

public sealed class ClonedStateTests
{
    private static readonly Line s_outside = new();

    public static TheoryData<string, Func<object>> Uncopyable => new()
    {
        { "it holds a StringBuilder", () => new StringBuilder("a") },
        { "it holds a Func", () => new Func<int>(new Line().GetHashCode) },
        { "it holds a Handle", () => new Handle() },
        { "it holds a ImmutableList", () => ImmutableList.Create(new Line()) },
        { "depends on a mutable Line", () => new HashSet<Line> { new() } },
        { "depends on a mutable Line", () => new Dictionary<Line, int> { [new()] = 1 } },
        { "depends on a mutable Line", () => new Line[1, 1] { { new() } } },
        { "after a removal", WithGap },
    };

    [Fact]
    public void A_copy_has_its_own_mutable_parts_and_the_same_aliases()
    {
        var cloned = StateCopies.TryClone(new Cart(), new Cart(), out var problem);
        Assert.Equal("", problem);

        var (spoiled, other) = (cloned!.Make(), cloned.Make());
        Assert.Equal([1, 1, 1, 1, 1, 1, 1, 1], spoiled.Amounts());
        spoiled.Raise();

        Assert.Equal([2, 2, 2, 2, 2, 2, 2, 2], spoiled.Amounts());
        Assert.Same(spoiled, spoiled.Current.Owner);
        Assert.Same(s_outside, spoiled.Status);
        Assert.Null(new StateComparison().OfTwins(other, new Cart()));
        Assert.Null(new StateComparison().OfTwins(cloned.Make(), new Cart()));
    }

    [Fact]
    public void An_immutable_state_is_an_object_of_its_own()
    {
        var cloned = StateCopies.TryClone(new Box(1), new Box(1), out _)!;

        Assert.NotSame(cloned.Make(), cloned.Make());
    }

    [Fact]
    public void A_long_chain_needs_no_deep_stack()
    {
        var cloned = StateCopies.TryClone(Chain(), Chain(), out _);

        Assert.NotNull(cloned?.Make().Owner);

        static Line Chain() => Enumerable.Range(0, 50_000).Aggregate(new Line(), (owner, _) => new() { Owner = owner });
    }

    [Theory, MemberData(nameof(Uncopyable))]
    public void A_part_that_cannot_be_copied_is_named(string cause, Func<object> make)
    {
        ArgumentNullException.ThrowIfNull(make);

        Assert.Null(StateCopies.TryClone(new Box(make()), new Box(make()), out var problem));
        Assert.Contains(cause, problem);
    }

    private static Dictionary<int, int> WithGap()
    {
        Dictionary<int, int> map = new() { [1] = 1, [2] = 2 };
        map.Remove(1);
        return map;
    }

    private sealed record Box(object Part);

    private sealed class Line
    {
        public int Amount { get; set; } = 1;

        public object? Owner { get; init; }
    }

    private sealed class Handle : IDisposable
    {
        public bool IsClosed { get; private set; }

        public void Dispose() => IsClosed = true;
    }

    private sealed class Cart
    {
        private readonly List<Line> _lines;
        private readonly Dictionary<string, Line> _byName = new(StringComparer.OrdinalIgnoreCase) { ["a"] = new() };
        private readonly SortedDictionary<int, List<int>> _sorted = new() { [0] = [1] };
        private readonly Line[] _array = [new()];
        private readonly (int Number, Line Line) _pair = (1, new());
        private readonly HashSet<string> _tags = ["a"];
        private readonly Queue<int> _queue = new([1]);

        public Cart()
        {
            Current = new() { Owner = this };
            _lines = [Current];
        }

        public Line Current { get; }

        public Line Status { get; } = s_outside;

        public int[] Amounts() =>
        [
            Current.Amount, _lines[0].Amount, _byName["A"].Amount, _sorted[0][0], _array[0].Amount, _pair.Line.Amount, _tags.Count,
            _queue.Count,
        ];

        public void Raise()
        {
            Current.Amount++;
            _byName["A"].Amount++;
            _sorted[0][0]++;
            _array[0].Amount++;
            _pair.Line.Amount++;
            _tags.Add("b");
            _queue.Enqueue(2);
        }
    }
}
