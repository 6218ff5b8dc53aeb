using System.Buffers.Binary;
using System.Text;

namespace ActorCluster.Schedules;

/// <summary>A compiled time zone (RFC 8536): a list of transitions, and a rule for the time after the last one.</summary>
/// <param name="transitions">When the clocks change, in order.</param>
/// <param name="offsets">The offset before each transition, and after the last.</param>
/// <param name="rule">Null if the last offset stays.</param>
internal sealed class ZoneFile(long[] transitions, long[] offsets, ZoneRule? rule) : ITimeZone
{
    private const int HeaderBytes = 44;
    private const int TypeBytes = 6;

    /// <returns>Null if this is another kind of file, or of the first version, which ends in 2037.</returns>
    /// <exception cref="FormatException">The file is damaged.</exception>
    public static ZoneFile? Read(ReadOnlySpan<byte> file)
    {
        if (!file.StartsWith("TZif"u8) || file[4..] is [0, ..])
        {
            return null;
        }

        try
        {
            // The data comes twice: with times of four bytes, and then of eight.
            return ReadData(file[LengthOf(file, sizeof(int))..]);
        }
        catch (Exception cause) when (cause is ArgumentOutOfRangeException or OverflowException)
        {
            throw new FormatException("it is damaged", cause);
        }
    }

    public ZonePeriod PeriodAt(long unixMs)
    {
        var found = Array.BinarySearch(transitions, unixMs);
        var passed = found >= 0 ? found + 1 : ~found;
        var start = passed == 0 ? ZonePeriod.DistantPast : transitions[passed - 1];
        if (passed < transitions.Length)
        {
            return new(start, transitions[passed], offsets[passed]);
        }

        var period = rule?.PeriodAt(unixMs) ?? new(start, ZonePeriod.DistantFuture, offsets[passed]);
        return period with { StartUnixMs = Math.Max(start, period.StartUnixMs) };
    }

    private static ZoneFile ReadData(ReadOnlySpan<byte> data)
    {
        var count = CountOf(data, Counted.Transitions);
        var times = data.Slice(HeaderBytes, checked(count * sizeof(long)));
        var typeNumbers = data.Slice(HeaderBytes + times.Length, count);
        var types = data.Slice(HeaderBytes + times.Length + count, CountOf(data, Counted.Types) * TypeBytes);
        var transitions = new long[count];
        var offsets = new long[count + 1];
        offsets[0] = BinaryPrimitives.ReadInt32BigEndian(types) * 1000L;
        for (var i = 0; i < count; i++)
        {
            var seconds = BinaryPrimitives.ReadInt64BigEndian(times[(i * sizeof(long))..]);
            transitions[i] = Math.Clamp(seconds, ZonePeriod.DistantPast / 1000, ZonePeriod.DistantFuture / 1000) * 1000;
            offsets[i + 1] = BinaryPrimitives.ReadInt32BigEndian(types[(typeNumbers[i] * TypeBytes)..]) * 1000L;
        }

        if (Encoding.ASCII.GetString(data[LengthOf(data, sizeof(long))..]).Split('\n') is not ["", var rule, _, ..])
        {
            throw new FormatException("it ends too early");
        }

        return new(transitions, offsets, rule.Length == 0 ? null : ZoneRule.Parse(rule));
    }

    /// <summary>The size of a header and its data (§3.2).</summary>
    private static int LengthOf(ReadOnlySpan<byte> header, int timeBytes) => HeaderBytes
        + (CountOf(header, Counted.Transitions) * (timeBytes + 1))
        + (CountOf(header, Counted.Types) * TypeBytes)
        + CountOf(header, Counted.NameBytes)
        + (CountOf(header, Counted.LeapSeconds) * (timeBytes + sizeof(int)))
        + CountOf(header, Counted.StandardFlags)
        + CountOf(header, Counted.UtcFlags);

    private static int CountOf(ReadOnlySpan<byte> header, Counted what) => BinaryPrimitives.ReadInt32BigEndian(header[(int)what..]);

    /// <summary>Where the header has each count (§3.1).</summary>
    private enum Counted
    {
        UtcFlags = 20,
        StandardFlags = 24,
        LeapSeconds = 28,
        Transitions = 32,
        Types = 36,
        NameBytes = 40,
    }
}
