using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Tests.Client.Streams;

/// <summary>A part of an aggregate's state. Leaves and wrappers combine into many shapes.</summary>
public interface IPart
{
    void Step(int n);

    /// <summary>All that code could observe.</summary>
    string Show();
}

public static class StateParts
{
    /// <summary>Snapshots must be used for shapes of only these.</summary>
    public static readonly Type[] Storable =
    [
        typeof(Thirds), typeof(Lifo), typeof(Fifo), typeof(SeededList), typeof(Nulled), typeof(Cased), typeof(Timed), typeof(Sorted),
        typeof(Immutable), typeof(Polymorphic), typeof(Both<,>), typeof(Many<>), typeof(Keyed<>),
    ];

    public static readonly Type[] Others =
    [
        typeof(Heap), typeof(Boxed), typeof(Phased), typeof(Singleton), typeof(SingletonRecord), typeof(Tupled), typeof(Removing),
        typeof(Narrowed), typeof(ChangedKey), typeof(CountingGetter), typeof(CopyOnWrite), typeof(Hidden<>), typeof(Ignored<>),
        typeof(Aliased<>),
    ];

    public static Type Draw(Random random, Type[] kinds, int depth)
    {
        var fitting = Array.FindAll(kinds, kind => kind.IsGenericType == depth > 0);
        var chosen = fitting[random.Next(fitting.Length)];
        return depth == 0
            ? chosen
            : chosen.MakeGenericType([.. chosen.GetGenericArguments().Select(_ => Draw(random, kinds, random.Next(depth)))]);
    }

    private static string Json(object? value) => JsonSerializer.Serialize(value);

    public sealed class Thirds : IPart
    {
        public decimal Sum { get; private set; }

        public double Root { get; set; }

        public void Step(int n)
        {
            Sum += 1.10m * n / 3;
            Root += Math.Sqrt(n);
        }

        public string Show() => $"{Sum} {Root:R}";
    }

    public sealed class Lifo : IPart
    {
        public Stack<int> Items { get; } = [];

        public void Step(int n) => Items.Push(n);

        public string Show() => Json(Items);
    }

    public sealed class Fifo : IPart
    {
        public Queue<int> Items { get; } = [];

        public void Step(int n) => Items.Enqueue(Items.Count > 2 ? Items.Dequeue() + n : n);

        public string Show() => Json(Items);
    }

    public sealed class SeededList : IPart
    {
        private readonly List<int> _free = [1, 2, 3, 4, 5, 6, 7, 8, 9];

        public IReadOnlyList<int> Free => _free;

        public void Step(int n) => _free.Remove(n);

        public string Show() => Json(Free);
    }

    public sealed class Nulled : IPart
    {
        public string? Note { get; set; } = "new";

        public void Step(int n) => Note = n % 3 == 0 ? null : Note;

        public string Show() => Json(Note);
    }

    public sealed class Cased : IPart
    {
        public HashSet<string> Tags { get; set; } = new(StringComparer.OrdinalIgnoreCase);

        public void Step(int n) => Tags.Add(n < 5 ? $"a{n % 2}" : $"A{n % 2}");

        public string Show() => Json(Tags);
    }

    public sealed class Timed : IPart
    {
        public DateTime At { get; set; } = new(2026, 3, 29, 2, 30, 0);

        public DateTimeOffset Zoned { get; set; } = DateTimeOffset.UnixEpoch;

        public void Step(int n)
        {
            At = DateTime.SpecifyKind(At.AddTicks(n), (DateTimeKind)(n % 2));
            Zoned = Zoned.ToOffset(TimeSpan.FromMinutes(30 * n));
        }

        public string Show() => $"{At:O} {Zoned:O}";
    }

    public sealed class Sorted : IPart
    {
        public SortedDictionary<int, Guid> Open { get; } = [];

        public void Step(int n) => _ = Open.Remove(n % 4) || Open.TryAdd(n % 4, new(n, 0, 0, new byte[8]));

        public string Show() => Json(Open);
    }

    public sealed class Immutable : IPart
    {
        public ImmutableList<int> Odd { get; set; } = [];

        public ImmutableArray<int> Large { get; set; } = [];

        public int[] Small { get; set; } = [];

        public void Step(int n)
        {
            Odd = n % 2 == 1 ? Odd.Add(n) : Odd.Remove(n - 1);
            Large = n > 7 ? Large.Add(n) : Large;
            Small = n < 2 ? [.. Small, n] : Small;
        }

        public string Show() => Json(this);
    }

    [JsonDerivedType(typeof(Draft), "draft")]
    [JsonDerivedType(typeof(Frozen), "frozen")]
    public abstract record Stage;

    public sealed record Draft : Stage;

    public sealed record Frozen(int By) : Stage;

    public sealed class Polymorphic : IPart
    {
        public Stage Stage { get; set; } = new Draft();

        public void Step(int n) => Stage = n > 6 && Stage is Draft ? new Frozen(n) : Stage;

        public string Show() => $"{Stage}";
    }

    public sealed class Heap : IPart
    {
        public PriorityQueue<int, int> Items { get; } = new();

        public void Step(int n) => Items.Enqueue(n, n);

        public string Show() => $"{Items.Count}";
    }

    public sealed class Boxed : IPart
    {
        public Dictionary<string, object> Facts { get; } = [];

        public void Step(int n) => Facts["n"] = (Facts.GetValueOrDefault("n") is int sum ? sum : 0) + n;

        public string Show() => Json(Facts);
    }

    public sealed class Phased : IPart
    {
        private object _phase = new Draft();

        public void Step(int n) => _phase = n > 6 && _phase is Draft ? new Frozen(n) : _phase;

        public string Show() => $"{_phase}";
    }

    public sealed class Status
    {
        public static readonly Status Active = new("active");
        public static readonly Status Blocked = new("blocked");

        private Status(string name) => Name = name;

        public string Name { get; }
    }

    public sealed class Singleton : IPart
    {
        public Status Status { get; private set; } = Status.Active;

        public void Step(int n) => Status = n > 6 ? Status.Blocked : Status;

        public string Show() => $"{Status == Status.Active} {Status == Status.Blocked}";
    }

    public sealed class SingletonRecord : IPart
    {
        private static readonly Frozen s_byBank = new(0);

        public Frozen? Frozen { get; set; }

        public void Step(int n) => Frozen ??= n > 4 ? s_byBank : new(0);

        public string Show() => $"{ReferenceEquals(Frozen, s_byBank)}";
    }

    public sealed class Tupled : IPart
    {
        public Dictionary<(int, int), int> Seats { get; } = [];

        public void Step(int n) => Seats[(n, 1)] = n;

        public string Show() => string.Join(' ', Seats);
    }

    public sealed class Removing : IPart
    {
        public Dictionary<int, int> Open { get; } = new() { [1] = 0, [2] = 0, [3] = 0 };

        public void Step(int n) => _ = Open.Remove(n) || Open.TryAdd(n, n);

        public string Show() => Json(Open);
    }

    public sealed class Narrowed : IPart
    {
        public ICollection<int> Seen { get; set; } = new HashSet<int>();

        public void Step(int n) => Seen.Add(n % 3);

        public string Show() => Json(Seen);
    }

    public sealed record Cell
    {
        public int Value { get; set; }
    }

    public sealed class ChangedKey : IPart
    {
        public HashSet<Cell> Cells { get; } = [];

        public void Step(int n)
        {
            Cells.FirstOrDefault()?.Value = 1;
            Cells.Add(new() { Value = Math.Sign(Cells.Count) });
        }

        public string Show() => Json(Cells);
    }

    public sealed class CountingGetter : IPart
    {
        public int Count { get; set; }

        public int Next => ++Count;

        public void Step(int n) => Count += n;

        public string Show() => $"{Count}";
    }

    public sealed class CopyOnWrite : IPart
    {
        private static readonly List<int> s_defaults = [1];

        [JsonIgnore]
        public List<int> Limits { get; private set; } = s_defaults;

        public void Step(int n) => Limits = n > 6 ? [.. Limits] : Limits;

        public string Show() => $"{Limits == s_defaults}";
    }

    public sealed class Both<TLeft, TRight> : IPart
        where TLeft : IPart, new()
        where TRight : IPart, new()
    {
        public readonly TRight Right = new();

        public TLeft Left { get; init; } = new();

        public void Step(int n)
        {
            Left.Step(n);
            Right.Step(9 - n);
        }

        public string Show() => $"({Left.Show()}, {Right.Show()})";
    }

    public sealed class Many<T> : IPart
        where T : IPart, new()
    {
        public List<T> Items { get; } = [];

        public void Step(int n)
        {
            Items.Insert(n % (Items.Count + 1), new());
            Items.ForEach(item => item.Step(n));
        }

        public string Show() => string.Join(';', Items.Select(item => item.Show()));
    }

    public sealed class Keyed<T> : IPart
        where T : IPart, new()
    {
        public Dictionary<string, T> Items { get; } = [];

        public void Step(int n)
        {
            Items.TryAdd($"k{n % 2}", new());
            Items[$"k{n % 2}"].Step(n);
        }

        public string Show() => string.Join(';', Items.Select(item => $"{item.Key}={item.Value.Show()}"));
    }

    public sealed class Hidden<T> : IPart
        where T : IPart, new()
    {
        private readonly T _inner = new();

        public void Step(int n) => _inner.Step(n);

        public string Show() => _inner.Show();
    }

    public sealed class Ignored<T> : IPart
        where T : IPart, new()
    {
        [JsonIgnore]
        public T Inner { get; } = new();

        public void Step(int n) => Inner.Step(n);

        public string Show() => Inner.Show();
    }

    public sealed class Aliased<T> : IPart
        where T : class, IPart, new()
    {
        public List<T> All { get; } = [];

        public T? Current { get; set; }

        public void Step(int n)
        {
            if (Current is null || n == 0)
            {
                All.Add(Current = new());
            }

            Current.Step(n);
        }

        public string Show() => string.Join(';', All.Select(item => item.Show()));
    }
}
