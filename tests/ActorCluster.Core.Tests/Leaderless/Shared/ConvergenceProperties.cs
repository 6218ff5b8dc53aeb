using ActorCluster.Core.Shared;
using Xunit;

namespace ActorCluster.Core.Tests.Shared;

/// <summary>
/// Three nodes change shared data, crash, and hear each other's copies late, out of order, twice or never. A failure names its seed.
/// </summary>
public sealed class ConvergenceProperties
{
    private const int Steps = 60;

    public static TheoryData<int> Seeds => [.. Tier.Seeds(0, 300)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Counters_agree_on_the_sum_whatever_order_and_loss(int seed)
    {
        var sum = 0L;
        var nodes = Run(seed, CounterState.Zero, canCrash: false, (random, state, writer, _) =>
        {
            var amount = random.Next(-5, 10);
            sum += amount;
            return state.Add(writer, amount)!;
        });
        Assert.All(nodes, node => Assert.Equal(sum, node.State.Value));
        Assert.All(nodes, node => Assert.Equal(nodes[0].State, node.State));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_crash_loses_no_count_that_was_on_the_disk_and_counts_none_twice(int seed)
    {
        var nodes = Run(seed, CounterState.Zero, canCrash: true, (_, state, writer, _) => state.Add(writer, 1)!);
        Assert.All(nodes, node => Assert.Equal(nodes[0].State, node.State));
        Assert.InRange(nodes[0].State.Value, nodes.Sum(node => node.Acknowledged.Count), nodes.Sum(node => node.Tried));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Sets_hold_what_a_plain_list_of_all_changes_says(int seed)
    {
        var changes = new List<string>();
        var nodes = Run(seed, new Modelled(EntriesState.Empty, [], []), canCrash: false, (random, state, writer, _) =>
        {
            var member = $"{(char)('a' + random.Next(4))}";
            if (random.Next(3) == 0)
            {
                var known = state.Added.Where(change => changes[change] == member);
                return new Modelled(state.Entries.Remove(member), state.Added, [.. state.Removed, .. known]);
            }

            changes.Add(member);
            return new Modelled(state.Entries.Set(writer, member, "", 0), [.. state.Added, changes.Count - 1], state.Removed);
        });
        Assert.All(nodes, node => Assert.Equal(nodes[0].State.Entries, node.State.Entries));
        var expected = nodes[0].State.Added.Except(nodes[0].State.Removed).Select(change => changes[change]).Distinct().Order(StringComparer.Ordinal);
        Assert.Equal(expected, nodes[0].State.Entries.Values.Select(entry => entry.Key));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Maps_agree_after_crashes_and_keep_what_was_on_the_disk(int seed)
    {
        var nodes = Run(seed, EntriesState.Empty, canCrash: true, (random, state, writer, change) =>
            state.Set(writer, $"{change}", $"{random.Next()}", random.Next(1000)).Set(writer, "common", $"{change}", random.Next(1000)));
        Assert.All(nodes, node => Assert.Equal(nodes[0].State, node.State));
        var kept = nodes.SelectMany(node => node.Acknowledged.Select(change => $"{change}")).ToHashSet();
        Assert.Superset(kept, nodes[0].State.Values.Select(entry => entry.Key).ToHashSet());
    }

    [Fact]
    public void An_entry_survives_a_crash_that_loses_its_overwriting_at_the_writer_only()
    {
        var (first, second) = (new Writer(new ReplicaId(1), 1), new Writer(new ReplicaId(1), 2));
        var onDisk = EntriesState.Empty.Set(first, "ann", "1", 1);
        var atOthers = onDisk.Set(first, "ann", "2", 2);
        var merged = (EntriesState)onDisk.Set(second, "bob", "1", 3).Merge(atOthers);
        Assert.Equal([new("ann", "2"), new("bob", "1")], merged.Values);
    }

    /// <param name="seed">Decides what happens.</param>
    /// <param name="first">The state of all nodes at the beginning.</param>
    /// <param name="canCrash">Whether nodes lose what is not on their disks.</param>
    /// <param name="change">Changes a state; it is given the number of the step, too.</param>
    /// <returns>The nodes, after each has heard all others.</returns>
    private static Node<T>[] Run<T>(int seed, T first, bool canCrash, Func<Random, T, Writer, int, T> change)
        where T : class
    {
        var random = new Random(seed);
        Node<T>[] nodes = [.. Enumerable.Range(1, 3).Select(number => new Node<T>(new ReplicaId((ulong)number), first))];
        var sent = new List<T> { first };
        for (var step = 0; step < Steps; step++)
        {
            var node = nodes[random.Next(nodes.Length)];
            switch (random.Next(canCrash ? 8 : 7))
            {
                case < 3:
                    node.Change(step, state => change(random, state, node.Writer, step));
                    break;
                case 3:
                    node.Flush();
                    break;
                case 4:
                    // Perhaps before it is on the disk.
                    sent.Add(node.State);
                    break;
                case < 7:
                    node.Hear(sent[random.Next(sent.Count)]);
                    break;
                default:
                    node.Crash();
                    break;
            }
        }

        foreach (var _ in nodes)
        {
            foreach (var (one, other) in nodes.SelectMany(one => nodes.Select(other => (one, other))))
            {
                one.Hear(other.State);
            }
        }

        return nodes;
    }

    private sealed class Node<T>(ReplicaId id, T first)
        where T : class
    {
        private readonly List<int> _waiting = [];
        private T _onDisk = first;
        private long _start = 1;

        public Writer Writer => new(id, _start);

        public T State { get; private set; } = first;

        public int Tried { get; private set; }

        /// <summary>Its own changes that are on its disk.</summary>
        public List<int> Acknowledged { get; } = [];

        public void Change(int number, Func<T, T> change)
        {
            State = change(State);
            Tried++;
            _waiting.Add(number);
        }

        public void Flush()
        {
            _onDisk = State;
            Acknowledged.AddRange(_waiting);
            _waiting.Clear();
        }

        public void Hear(T other) => State = State switch
        {
            SharedState state => (T)(object)state.Merge((SharedState)(object)other),
            Modelled modelled => (T)(object)modelled.Merge((Modelled)(object)other),
            _ => throw new InvalidOperationException("neither a state nor a model"),
        };

        public void Crash()
        {
            State = _onDisk;
            _waiting.Clear();
            _start++;
        }
    }

    /// <summary>A set beside all changes that are known where it is.</summary>
    private sealed record Modelled(EntriesState Entries, IReadOnlyCollection<int> Added, IReadOnlyCollection<int> Removed)
    {
        public Modelled Merge(Modelled other) =>
            new((EntriesState)Entries.Merge(other.Entries), [.. Added.Union(other.Added)], [.. Removed.Union(other.Removed)]);
    }
}
