using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace ActorCluster.Tests.Client.Values;

/// <summary>Makes random types by nesting the ways in which C# holds data, and values of them.</summary>
internal static class Shapes
{
    private static readonly Shape[] s_leaves =
    [
        Of(r => r.Next()), Of(r => ulong.MaxValue - (ulong)r.Next(9)), Of(r => r.NextInt64() / 1000m), Of(r => r.Next(2) == 0),
        Of(r => Pick(r, double.NaN, double.NegativeInfinity, 0.1, 1e300)), Of(r => r.NextSingle()), Of(r => Pick<int?>(r, null, 7)),
        Of(r => Pick(r, null, "", "чай 🍵", """{"total":5}""")), Of(r => BigInteger.Pow(r.Next(), 5)), Of(r => (DayOfWeek)r.Next(9)),
        Of(r => new DateTime(2030, 1, 2, 3, 4, 5, (DateTimeKind)r.Next(3)).AddTicks(r.Next())), Of(r => TimeSpan.FromTicks(r.Next())),
        Of(r => new DateTimeOffset(2030, 1, 2, 3, 4, 5, TimeSpan.FromHours(r.Next(-9, 9)))), Of(r => (FileAccess?)r.Next(4)),
        Of(r => new Guid(r.Next(), 1, 2, new byte[8])), Of(r => BitConverter.GetBytes(r.Next())), Of(r => new Vector2(r.Next(9), 1)),
        Of(r => new HashSet<int> { r.Next(), -1 }), Of<IReadOnlySet<int>>(r => new HashSet<int> { r.Next() }),
        Of(r => Pick<Payment>(r, new Payment(), new Card(r.Next()))), Of(r => Pick<(int, char)?>(r, null, (r.Next(), 'x'))),
    ];

    private interface IBox
    {
        object? Content { get; }
    }

    public static Shape Draw(Random random, int depth) =>
        depth == 0 ? Pick(random, s_leaves) : Pick(random, Around(Draw(random, depth - 1)));

    /// <summary>Each leaf, and each way to hold a value.</summary>
    public static IEnumerable<Shape> All() => s_leaves.Concat(Around(s_leaves[0]));

    /// <summary>All data of a value as text, found without JSON.</summary>
    public static string Describe(object? value) => value switch
    {
        null => "null",
        string text => $"'{text}'",
        IBox box => $"{value.GetType().Name}({Describe(box.Content)})",
        ITuple tuple => Describe(Enumerable.Range(0, tuple.Length).Select(index => tuple[index])),
        IDictionary pairs => Describe(pairs.Keys.Cast<object>().Select(key => Describe((key, pairs[key]))).Order(StringComparer.Ordinal)),
        IEnumerable items => $"[{string.Join(", ", items.Cast<object?>().Select(Describe))}]",
        DateTime or DateTimeOffset => $"{value:O}",
        _ => string.Create(CultureInfo.InvariantCulture, $"{value}"),
    };

    private static T Pick<T>(Random random, params T[] choices) => choices[random.Next(choices.Length)];

    private static Shape Of<T>(Func<Random, T> make) => new(typeof(T), random => make(random));

    private static Shape[] Around(Shape inner) => (Shape[])typeof(Shapes)
        .GetMethod(nameof(Holding), BindingFlags.Static | BindingFlags.NonPublic)!.MakeGenericMethod(inner.Type).Invoke(null, [inner])!;

    private static Shape[] Holding<T>(Shape inner)
    {
        return
        [
            Of(r => new Positional<T>(One(r))), Of(r => new Field<T> { Item = One(r) }), Of(r => new Init<T> { Item = One(r) }),
            Of(r => PrivateSetter<T>.With(One(r))), Of(r => new Mismatched<T>(One(r))), Of(r => new ReadOnlyStruct<T>(One(r))),
            Of(r => new GetOnlyList<T> { Items = { One(r) } }), Of(r => new Encapsulated<T>().Add(One(r))),
            Of(r => (One(r), 1)), Of(r => Tuple.Create(One(r), "a")), Of(Two), Of(r => new Stack<T>(Two(r))),
            Of(r => new Queue<T>(Two(r))), Of(r => new ConcurrentStack<T>(Two(r))), Of(r => ImmutableStack.CreateRange(Two(r))),
            Of(r => Two(r).ToImmutableArray()), Of(r => new ReadOnlyCollection<T>(Two(r))), Of<IEnumerable<T>>(r => Two(r).Skip(1)),
            Of(r => new Dictionary<string, T> { ["a"] = One(r), ["A"] = One(r), ["$type"] = One(r) }),
            Of(r => new ConcurrentDictionary<DayOfWeek, T> { [DayOfWeek.Friday] = One(r), [DayOfWeek.Monday] = One(r) }),
            Of(r => new Dictionary<decimal, T> { [1.5m] = One(r) }.AsReadOnly()),
        ];

        T One(Random random) => (T)inner.Make(random)!;

        T[] Two(Random random) => [One(random), One(random)];
    }

    internal sealed record Shape(Type Type, Func<Random, object?> Make);

    [JsonDerivedType(typeof(Card), "card")]
    private record Payment;

    private sealed record Card(int Number) : Payment;

    private sealed record Positional<T>(T Item) : IBox
    {
        object? IBox.Content => Item;
    }

    private sealed class Field<T> : IBox
    {
        public T? Item;

        object? IBox.Content => Item;
    }

    private sealed class Init<T> : IBox
    {
        public required T Item { get; init; }

        object? IBox.Content => Item;
    }

    private sealed class PrivateSetter<T> : IBox
    {
        private PrivateSetter()
        {
        }

        public T? Item { get; private set; }

        object? IBox.Content => Item;

        public static PrivateSetter<T> With(T item) => new() { Item = item };
    }

    private sealed class Mismatched<T>(T other) : IBox
    {
        public T Item { get; } = other;

        object? IBox.Content => Item;
    }

    private readonly struct ReadOnlyStruct<T>(T item) : IBox
    {
        public readonly T Twin = item;

        public T Item { get; } = item;

        object? IBox.Content => (Item, Twin);
    }

    private sealed class GetOnlyList<T> : IBox
    {
        public List<T> Items { get; } = [];

        object? IBox.Content => Items;
    }

    private sealed class Encapsulated<T> : IBox
    {
        private readonly List<T> _items = [];
        private int _changes;

        public ReadOnlyCollection<T> Items => _items.AsReadOnly();

        public int Changes => _changes;

        public bool IsEmpty => _items.Count == 0;

        object? IBox.Content => (_items, _changes);

        public Encapsulated<T> Add(T item)
        {
            _items.Add(item);
            _changes++;
            return this;
        }
    }
}
