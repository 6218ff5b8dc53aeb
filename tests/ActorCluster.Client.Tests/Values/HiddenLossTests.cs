using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using ActorCluster.Client.Values.Serialization;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorCluster.Tests.Client.Values;

public sealed class HiddenLossTests
{
    private static readonly ValueSerializer s_values = ValueSerializer.Default;
    private static readonly StringComparer s_anyCase = StringComparer.OrdinalIgnoreCase;

    [Fact]
    public void A_state_that_would_lose_a_comparer_is_refused()
    {
        AssertRefused(new HashSet<string>(s_anyCase));
        AssertRefused<ICollection<string>>(new HashSet<string>(s_anyCase));
        AssertRefused(new Dictionary<string, int>(s_anyCase));
        AssertRefused(new Dictionary<string, int>(s_anyCase).AsReadOnly());
        AssertRefused(new SortedSet<string>(StringComparer.Ordinal));
        AssertRefused(ImmutableHashSet.Create<string>(s_anyCase));

        static void AssertRefused<T>(T items) =>
            Assert.Contains("$.Item: its comparer", Assert.Throws<JsonException>(() => s_values.WriteReadable(new Box<T>(items))).Message);
    }

    [Fact]
    public void A_comparer_that_comes_back_is_accepted()
    {
        Assert.Equal(s_anyCase, s_values.Read<Cart>(s_values.WriteReadable(new Cart(["A"])))!.Tags.Comparer);
        Assert.Equal("""{"item":[]}""", $"{s_values.WriteReadable(new Box<HashSet<string>>(new(StringComparer.Ordinal)))}");
    }

    [Fact]
    public void A_member_that_throws_is_named()
    {
        Assert.Equal("$.Item.ScopeId", RefusedPath(new Box<IPAddress>(new(1))));
        Assert.Equal("$[1].Item", RefusedPath(new Box<ImmutableArray<int>>[] { new([1]), new(default(ImmutableArray<int>)) }));
    }

    [Fact]
    public void Data_in_a_private_field_of_an_open_type_is_not_dropped() => Assert.All(
        [Holding<object>(new List<int> { 1 }), Holding<object>("a"), Holding<IComparable>(5), Holding<Shape>(new Circle { Radius = 1 })],
        value => Assert.Equal("$._held", RefusedPath(value)));

    [Fact]
    public void Locks_and_services_are_skipped() => Assert.All(
        [Holding(new object()), Holding(TimeProvider.System), Holding<object>(NullLogger.Instance), Holding<object?>(null)],
        value => Assert.Equal("{}", $"{s_values.Write(value)}"));

    private static string? RefusedPath(object value) => Assert.Throws<JsonException>(() => s_values.Write(value)).Path;

    private static object Holding<T>(T held) => new Holder<T>().Hold(held);

    private sealed record Box<T>(T Item);

    private sealed record Cart(HashSet<string> Tags)
    {
        public HashSet<string> Tags { get; init; } = new(Tags, s_anyCase);
    }

    private abstract class Shape;

    private sealed class Circle : Shape
    {
        public int Radius { get; init; }
    }

    private sealed class Holder<T>
    {
        private T? _held;

        public Holder<T> Hold(T held)
        {
            _held ??= held;
            return this;
        }
    }
}
