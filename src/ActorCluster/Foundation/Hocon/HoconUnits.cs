using System.Globalization;

namespace ActorCluster.Hocon;

/// <summary>Durations and sizes: a number and a unit, with or without a space between them.</summary>
internal static class HoconUnits
{
    /// <summary>Reads <c>20ms</c>, <c>5 seconds</c> or <c>1.5 h</c>; a number alone counts milliseconds.</summary>
    public static TimeSpan? Duration(string text)
    {
        var (number, unit) = Split(text);
        decimal? ticks = unit switch
        {
            "ns" or "nano" or "nanos" or "nanosecond" or "nanoseconds" => 0.01m,
            "us" or "micro" or "micros" or "microsecond" or "microseconds" => TimeSpan.TicksPerMicrosecond,
            "" or "ms" or "milli" or "millis" or "millisecond" or "milliseconds" => TimeSpan.TicksPerMillisecond,
            "s" or "second" or "seconds" => TimeSpan.TicksPerSecond,
            "m" or "minute" or "minutes" => TimeSpan.TicksPerMinute,
            "h" or "hour" or "hours" => TimeSpan.TicksPerHour,
            "d" or "day" or "days" => TimeSpan.TicksPerDay,
            _ => null,
        };
        return Product(number, ticks) is { } product ? TimeSpan.FromTicks(product) : null;
    }

    /// <summary>
    /// Reads a size in bytes. One letter and the units with an i are powers of 1024, <c>1M</c> and <c>1MiB</c>; the others are powers of
    /// 1000, <c>1MB</c>. Upper and lower case are the same.
    /// </summary>
    public static long? Bytes(string text)
    {
        var (number, unit) = Split(text);
        decimal? factor = unit.ToLowerInvariant() switch
        {
            "" or "b" or "byte" or "bytes" => 1,
            "kb" or "kilobyte" or "kilobytes" => 1e3m,
            "mb" or "megabyte" or "megabytes" => 1e6m,
            "gb" or "gigabyte" or "gigabytes" => 1e9m,
            "tb" or "terabyte" or "terabytes" => 1e12m,
            "pb" or "petabyte" or "petabytes" => 1e15m,
            "eb" or "exabyte" or "exabytes" => 1e18m,
            "k" or "ki" or "kib" or "kibibyte" or "kibibytes" => 1L << 10,
            "m" or "mi" or "mib" or "mebibyte" or "mebibytes" => 1L << 20,
            "g" or "gi" or "gib" or "gibibyte" or "gibibytes" => 1L << 30,
            "t" or "ti" or "tib" or "tebibyte" or "tebibytes" => 1L << 40,
            "p" or "pi" or "pib" or "pebibyte" or "pebibytes" => 1L << 50,
            "e" or "ei" or "eib" or "exbibyte" or "exbibytes" => 1L << 60,
            _ => null,
        };
        return Product(number, factor);
    }

    /// <summary>The product without its fraction; null where a factor is missing or it is too large.</summary>
    private static long? Product(decimal? number, decimal? factor) =>
        number is { } n && factor is { } f && n <= long.MaxValue / f ? (long)(n * f) : null;

    private static (decimal? Number, string Unit) Split(string text)
    {
        var number = text.AsSpan().Trim();
        var end = number.Length;
        while (end > 0 && char.IsLetter(number[end - 1]))
        {
            end--;
        }

        var unit = number[end..].ToString();
        number = number[..end].TrimEnd();
        return (decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value) ? value : null, unit);
    }
}
