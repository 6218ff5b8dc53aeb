using ActorCluster.Client;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>An aggregate with every kind of member. The number in its event decides all values.</summary>
internal static class Carts
{
    public static readonly DateTimeOffset Noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);

    /// <summary>Their texts have another order than their values.</summary>
    public static readonly int[] Numbers = [2, 9, 20, 21, 100];

    public static Guid GuidOf(int number) => new(number * 0x0A0B0C0D, 1, 2, [3, 4, 5, 6, 7, 8, 9, 0xAB]);

    [Topic("carts")]
    internal sealed record Filled(int Number);

    internal readonly record struct CartId(Guid Value);

    internal readonly record struct Shelf(int Number);

    internal sealed record Sku(string Code);

    internal readonly record struct Money(decimal Amount, string Currency)
    {
        public static bool operator >(Money one, Money other) => one.Amount > other.Amount;

        public static bool operator <(Money one, Money other) => one.Amount < other.Amount;
    }

    internal readonly record struct Place(double Latitude, double Longitude);

    internal sealed record Address(string City, string? Street, Place Place);

    internal sealed record Discount(decimal Percent, DateTime Until);

    internal sealed record Line(Sku Sku, int Count, Money Price, Discount? Discount, List<string> Options, HashSet<int> Sizes);

    internal sealed record Note(string Text, Guid Author);

    internal sealed record Cart(
        CartId Id, int Number, Shelf Shelf, Sku? Gift, Money Total, Money? Tip, Address? Address, List<Line> Lines, List<Shelf> Seen,
        string[] Tags, List<DateTime> Visits, TimeSpan Window, DateTimeOffset Placed, DayOfWeek Day, HashSet<string> Labels,
        List<Money> Payments, Note[] Remarks)
    {
        private readonly List<Note> _notes = [];

        public IReadOnlyList<Note> Notes => _notes;

        public int Twice => 2 * Number;

        public static Cart Create(Filled filled)
        {
            var number = filled.Number;
            var isEven = number % 2 == 0;
            var cart = new Cart(
                default, number, new(number), isEven ? new($"g{number}") : null, new(number * 1.00m, isEven ? "EUR" : "USD"),
                number > 10 ? new Money(number / 8m, "EUR") : null,
                number > 2 ? new(isEven ? "Köln" : "Oslo", null, new(number, 7)) : null,
                [.. Enumerable.Range(0, number % 4).Select(index => LineOf(number, index))], [new(number), new(1)], [$"t{number}", "web"],
                [Noon.UtcDateTime.AddDays(number)], TimeSpan.FromHours(number), Noon.AddHours(number), (DayOfWeek)(number % 7),
                [$"l{number}"], [new(number, "EUR")], [new($"r{number}", GuidOf(number))]);
            cart._notes.AddRange(Enumerable.Repeat(new Note($"n{number}", GuidOf(number)), number % 3));
            return cart;
        }

        private static Line LineOf(int number, int index) => new(
            new($"s{index}"), number + index, new(number + (index * 98.5m), "EUR"),
            index == 1 ? new(12.5m, Noon.UtcDateTime.AddDays(number)) : null, [$"o{number}"], [number]);
    }
}
