using System.Text.Json.Serialization;
using ActorCluster.Client;

namespace ActorCluster.Tests.Client.Streams;

/// <summary>One aggregate for each way in which a state is kept.</summary>
internal static class Tills
{
    internal interface ITill
    {
        int Cash { get; }

        /// <summary>Changes the object, as a program may do with the one that it gets.</summary>
        void Spoil();
    }

    internal sealed record Rung(int Amount, string Note = "");

    internal sealed record Immutable(string Id, int Cash, long Version) : ITill
    {
        public static Immutable Create(Rung first) => new Immutable("", 0, 0).Apply(first);

        public Immutable Apply(Rung rung)
        {
            AppliedEvents.Count();
            return rung.Amount == 0 ? this : this with { Cash = Cash + rung.Amount };
        }

        public void Spoil()
        {
        }
    }

    internal sealed class Copyable : ITill
    {
        public int Cash { get; set; }

        public void Apply(Rung rung)
        {
            AppliedEvents.Count();
            Cash += rung.Amount;
        }

        public void Spoil() => Cash = -1_000_000;
    }

    internal sealed class WithPrivateList : ITill
    {
        private readonly List<int> _amounts = [];

        public int Cash => _amounts.Sum();

        public void Apply(Rung rung)
        {
            AppliedEvents.Count();
            _amounts.Add(rung.Amount);
        }

        public void Spoil() => _amounts.Clear();
    }

    internal sealed class Uncopyable : ITill
    {
        [JsonIgnore]
        public Stack<int> Amounts { get; } = [];

        public int Cash => Amounts.Sum();

        public void Apply(Rung rung) => Amounts.Push(rung.Amount);

        public void Spoil() => Amounts.Clear();
    }

    /// <summary>Its list can be changed, although the record looks immutable.</summary>
    internal sealed record WithList(List<int> Amounts) : ITill
    {
        public int Cash => Amounts.Sum();

        public static WithList Create(Rung first) => new([first.Amount]);

        public WithList Apply(Rung rung) => new([.. Amounts, rung.Amount]);

        public void Spoil() => Amounts.Clear();
    }

    internal sealed record WithOffset(int Cash, long Offset) : ITill
    {
        public static WithOffset Create(Rung first, StreamEvent stored) => new(first.Amount, stored.Offset);

        public WithOffset Apply(Rung rung, StreamEvent stored) => new(Cash + rung.Amount, stored.Offset);

        public void Spoil()
        {
        }
    }
}
