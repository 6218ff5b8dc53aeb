using System.Numerics;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>The values of a limit. Null leaves a value unset, and 0 for a count or a rate means no limit.</summary>
/// <param name="MaxConcurrent">How many attempts of the activity, or instances of the workflow, run at once.</param>
/// <param name="PerSecond">How many begin in a second.</param>
/// <param name="MaxConcurrentPerKey">How many run at once for each key.</param>
/// <param name="PerSecondPerKey">How many begin in a second for each key.</param>
/// <param name="KeyFrom">The member of the input that is the key of work without that tag.</param>
/// <param name="Priority">The priority of work without that tag.</param>
internal sealed record LimitSettings(
    int? MaxConcurrent = null, double? PerSecond = null, int? MaxConcurrentPerKey = null, double? PerSecondPerKey = null,
    string? KeyFrom = null, int? Priority = null)
{
    public static LimitSettings None { get; } = new();

    public static LimitSettings Read(ref CompactReader reader) => new(
        (int?)reader.OptionalNumber(), ReadRate(ref reader), (int?)reader.OptionalNumber(), ReadRate(ref reader), reader.OptionalText(),
        (int?)reader.OptionalNumber());

    /// <summary>The lower of each count and rate. The key and the priority are the newer ones, where those are set.</summary>
    public static LimitSettings Strictest(LimitSettings newer, LimitSettings older) => newer.Over(older) with
    {
        MaxConcurrent = Lower(newer.MaxConcurrent, older.MaxConcurrent),
        PerSecond = Lower(newer.PerSecond, older.PerSecond),
        MaxConcurrentPerKey = Lower(newer.MaxConcurrentPerKey, older.MaxConcurrentPerKey),
        PerSecondPerKey = Lower(newer.PerSecondPerKey, older.PerSecondPerKey),
    };

    /// <summary>These values, and the other's where these are unset.</summary>
    public LimitSettings Over(LimitSettings other) => new(
        MaxConcurrent ?? other.MaxConcurrent, PerSecond ?? other.PerSecond, MaxConcurrentPerKey ?? other.MaxConcurrentPerKey,
        PerSecondPerKey ?? other.PerSecondPerKey, KeyFrom ?? other.KeyFrom, Priority ?? other.Priority);

    public Rejection? Check()
    {
        if (MaxConcurrent < 0 || MaxConcurrentPerKey < 0)
        {
            return new(RejectionReason.Invalid, "a limit of concurrency must be positive, or 0 for no limit");
        }

        if (!IsRate(PerSecond) || !IsRate(PerSecondPerKey))
        {
            return new(RejectionReason.Invalid, "a rate must be from 0.000001 to 1000000 a second, or 0 for no limit");
        }

        if (Priority is < -FlowClass.MaxPriority or > FlowClass.MaxPriority)
        {
            return FlowClass.InvalidPriority;
        }

        return string.IsNullOrEmpty(KeyFrom) ? null : WorkflowNames.CheckName("member with the key", KeyFrom);
    }

    public void Write(RecordWriter writer)
    {
        writer.OptionalNumber(MaxConcurrent);
        WriteRate(writer, PerSecond);
        writer.OptionalNumber(MaxConcurrentPerKey);
        WriteRate(writer, PerSecondPerKey);
        writer.OptionalText(KeyFrom);
        writer.OptionalNumber(Priority);
    }

    private static T? Lower<T>(T? one, T? other)
        where T : struct, INumber<T> => new[] { one, other }.Where(value => value is { } set && !T.IsZero(set)).Min() ?? one ?? other;

    private static bool IsRate(double? rate) => rate is null or 0 or (>= 1e-6 and <= 1e6);

    private static double? ReadRate(ref CompactReader reader) =>
        reader.OptionalNumber() is { } bits ? BitConverter.Int64BitsToDouble(bits) : null;

    private static void WriteRate(RecordWriter writer, double? rate) =>
        writer.OptionalNumber(rate is { } value ? BitConverter.DoubleToInt64Bits(value) : null);
}
