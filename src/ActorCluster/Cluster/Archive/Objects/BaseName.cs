using System.Globalization;

namespace ActorCluster.Archive.Objects;

/// <summary>The name of a base's manifest. It has all that is needed to choose among bases, so one listing is enough.</summary>
/// <param name="Index">The state's last entry.</param>
/// <param name="WrittenUnixMs">When the writer began.</param>
/// <param name="ClockUnixMs">The state's clock.</param>
/// <param name="SideHash">Of the registers, the shared data and the key's ID, which change without an entry.</param>
/// <param name="HasRemovedEvents">Whether its chunks also hold events that the state has dropped.</param>
internal sealed record BaseName(long Index, long WrittenUnixMs, long ClockUnixMs, long SideHash, bool HasRemovedEvents)
{
    public static BaseName Parse(string name) => HistoryStore.NumbersIn(name) is [var index, var written, var clock, var side, var removed]
        ? new(index, written, clock, side, removed != 0)
        : throw new FormatException($"{name} is not the name of a base in this release");

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"{Index:D19}-{WrittenUnixMs:D15}-{ClockUnixMs}-{SideHash}-{(HasRemovedEvents ? 1 : 0)}");
}
