using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace ActorCluster.Server.Cli;

/// <summary>Options and arguments that take a number or a length of time. What is none, or too small or large, is refused in one line that names them.</summary>
internal static class NumberOptions
{
    public static Option<int> Between(this Option<int> option, int min, int max)
    {
        option.CustomParser = result => (int)Number(result, option.Name, min, max);
        return option;
    }

    public static Option<long> AtLeast(this Option<long> option, long min)
    {
        option.CustomParser = result => Number(result, option.Name, min, long.MaxValue);
        return option;
    }

    public static Option<long?> AtLeast(this Option<long?> option, long min)
    {
        option.CustomParser = result => Number(result, option.Name, min, long.MaxValue);
        return option;
    }

    public static Argument<long> AtLeast(this Argument<long> argument, long min)
    {
        argument.CustomParser = result => Number(result, argument.Name, min, long.MaxValue);
        return argument;
    }

    /// <summary>Takes a time with a unit, or a bare number of seconds.</summary>
    public static Func<ArgumentResult, TimeSpan> Seconds(string name, string shortest, string? longest = null) => result =>
    {
        var text = result.Tokens.Count == 1 ? result.Tokens[0].Value : "";
        var time = DurationText.Parse(text.All(each => each is '.' or (>= '0' and <= '9')) ? $"{text}s" : text);
        if (time >= DurationText.Parse(shortest) && (longest is null || time <= DurationText.Parse(longest)))
        {
            return time.Value;
        }

        var range = longest is null ? $"{shortest} or more" : $"from {shortest} to {longest}";
        result.AddError($"{name}: give seconds or a time like 30s or 5m, {range}, not '{text}'");
        return TimeSpan.Zero;
    };

    /// <summary>Refuses what is no length of time.</summary>
    public static Option<string?> Duration(this Option<string?> option)
    {
        option.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<string?>() is { } text && ReadHeaders.Duration(text) is null)
            {
                result.AddError($"{option.Name}: give a time like 500ms or 2s, not '{text}'");
            }
        });
        return option;
    }

    private static long Number(ArgumentResult result, string name, long min, long max)
    {
        var text = result.Tokens.Count == 1 ? result.Tokens[0].Value : "";
        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max)
        {
            return number;
        }

        result.AddError($"{name}: give a {(max == long.MaxValue ? $"whole number, {min} or more" : $"number from {min} to {max}")}, not '{text}'");
        return min;
    }
}
