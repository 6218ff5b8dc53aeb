using System.Globalization;
using System.Text.RegularExpressions;
using ActorCluster.Hocon;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorCluster.Settings;

/// <summary>
/// Reads one section of the settings and remembers what it was asked for, so that <see cref="RefuseUnknown"/> can tell what is not known.
/// It never throws for a bad value: the error is noted, and a harmless value stands in so that reading goes on.
/// </summary>
internal sealed partial class SettingsReader(Config config, string path, List<SettingsError> errors)
{
    private readonly SortedSet<string> _known = new(StringComparer.Ordinal);

    public string Path => path;

    private Config Config => config;

    /// <summary>The keys that stand in this section, sorted.</summary>
    public IEnumerable<string> Keys => config.AsEnumerable().Select(pair => pair.Key).Order(StringComparer.Ordinal);

    /// <summary>Notes an error. Errors end up in logs, so a value that may be a secret is left out.</summary>
    public void Refuse(string key, string? value, string rule)
    {
        var isSecret = value is not null && (SecretKey().IsMatch(Full(key)) || SecretValue().IsMatch(value));
        errors.Add(new SettingsError(Full(key), isSecret ? "…" : value, rule));
    }

    /// <summary>A section of this section; an empty one where it is missing.</summary>
    public SettingsReader Section(string key)
    {
        _known.Add(key);
        var inner = Value(key);
        if (inner is not null && !inner.IsObject())
        {
            // What is missing in it is not worth a line each.
            Refuse(key, inner.ToString(), "must be a section: { … }");
            return new SettingsReader(Config.Empty, Full(key), []);
        }

        return new SettingsReader(inner is null ? Config.Empty : inner.ToConfig(), Full(key), errors);
    }

    /// <summary>Reads a section, and refuses the keys in it that <paramref name="read"/> has not asked for.</summary>
    public T Section<T>(string key, Func<SettingsReader, T> read)
    {
        var section = Section(key);
        var settings = read(section);
        section.RefuseUnknown();
        return settings;
    }

    /// <summary>A section in which what is missing is taken from the section <paramref name="standard"/>.</summary>
    public SettingsReader SectionOver(string standard, string key)
    {
        var own = Section(key);
        return new SettingsReader(own.Config.WithFallback(Section(standard).Config), own.Path, errors);
    }

    /// <summary>The sections in this section, whose names the deployment chooses.</summary>
    public IEnumerable<(string Name, SettingsReader Reader)> Sections() => Keys.Select(key => (key, Section(key))).ToList();

    /// <summary>As <see cref="Sections"/>, but in the order in which the settings have them.</summary>
    public IEnumerable<(string Name, SettingsReader Reader)> SectionsInOrder() =>
        config.AsEnumerable().Select(pair => (pair.Key, Section(pair.Key))).ToList();

    public string Text(string key, string rule, Func<string, bool> holds)
    {
        var text = Raw(key);
        if (text is null || !holds(text))
        {
            Refuse(key, text, rule);
            return "";
        }

        return text;
    }

    /// <summary>A file or a folder, with its full path.</summary>
    public string FullPath(string key) => Text(key, "must be a path", IsPath) is { Length: > 0 } text ? System.IO.Path.GetFullPath(text) : "";

    /// <summary>Whether a text can name a file or a folder.</summary>
    public static bool IsPath(string text) => text.Length > 0 && !text.Contains('\0');

    public string? OptionalText(string key) => Raw(key) is { Length: > 0 } text ? text : null;

    /// <summary>One of these words, however its letters are written; the result is the word as it stands here.</summary>
    public string OneOf(string key, params string[] choices)
    {
        var text = Text(key, $"must be one of {string.Join(", ", choices)}", text => choices.Contains(text, StringComparer.OrdinalIgnoreCase));
        return Array.Find(choices, choice => choice.Equals(text, StringComparison.OrdinalIgnoreCase)) ?? "";
    }

    public int Integer(string key, int min, int max) =>
        (int)Number(key, min, max, $"must be a whole number from {min} to {max}", text =>
            decimal.TryParse(text, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value)
                && decimal.IsInteger(value) && value >= min && value <= max ? (long)value : null);

    /// <summary>A number that may be missing.</summary>
    public int? OptionalInteger(string key, int min, int max) => Raw(key) is null ? null : Integer(key, min, max);

    /// <summary>A share, from 0 to 1.</summary>
    public double Ratio(string key)
    {
        var text = Raw(key);
        if (decimal.TryParse(text?.Trim(), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var ratio) && ratio <= 1)
        {
            return (double)ratio;
        }

        Refuse(key, text, "must be a number from 0 to 1, such as 0.5");
        return 1;
    }

    public TimeSpan Duration(string key, TimeSpan min, TimeSpan max)
    {
        var text = Raw(key);
        if (text is not null && (HoconUnits.Duration(text) ?? AsInDotNet(text)) is { } duration && duration >= min && duration <= max)
        {
            return duration;
        }

        Refuse(key, text, $"must be a duration from {Show(min)} to {Show(max)}, such as 20ms or 5s");
        return min;

        // As appsettings.json has it, and only with seconds: 00:30 would be half an hour.
        static TimeSpan? AsInDotNet(string text) =>
            text.AsSpan().Count(':') == 2 && TimeSpan.TryParseExact(text, "c", null, out var span) ? span : null;
    }

    public long Size(string key, long min, long max) =>
        Number(key, min, max, $"must be a size from {min} to {max} bytes, such as 512, 64KiB or 1MiB", HoconUnits.Bytes);

    /// <summary>A size of memory; null for 0, which leaves the choice to the node.</summary>
    public long? OptionalSize(string key, long min)
    {
        var bytes = Size(key, 0, 1L << 40);
        if (bytes > 0 && bytes < min)
        {
            Refuse(key, $"{bytes}", $"must be 0 or at least {SizeText.Of(min)}; a size without a unit is in bytes");
        }

        return bytes > 0 ? bytes : null;
    }

    public HostPort Endpoint(string key)
    {
        const string rule = "must be a host and a port from 1 to 65535, such as 127.0.0.1:2379 or [::1]:2379";
        var text = Raw(key);
        if (HostPort.TryParse(text, out var endpoint))
        {
            return endpoint;
        }

        Refuse(key, text, rule);
        return new HostPort("", 0);
    }

    public IReadOnlyList<string> Texts(string key)
    {
        _known.Add(key);
        var value = Value(key);

        // An empty list of appsettings.json arrives as an empty text: .NET's configuration has no lists.
        if (value is null or { Values.Count: 0 } || (value.IsString() && string.IsNullOrEmpty(value.GetString())))
        {
            return [];
        }

        // Akka.NET's IsArray says no of a list that is empty.
        if (!value.Values.Any(element => element.IsArray()))
        {
            Refuse(key, value.ToString(), "must be a list: [ … ]");
            return [];
        }

        return [.. value.GetStringList()];
    }

    public bool Has(string key) => Raw(key) is not null;

    public bool IsList(string key) => Value(key)?.Values.Any(element => element.IsArray()) == true;

    /// <summary>A list, or a single text in its place.</summary>
    public IReadOnlyList<string> OneOrMore(string key) =>
        Value(key)?.IsString() == true && OptionalText(key) is { } one ? [one] : Texts(key);

    /// <summary>Off if it is missing.</summary>
    public bool Switch(string key) => Has(key) && OneOf(key, "on", "off", "true", "false", "yes", "no") is "on" or "true" or "yes";

    /// <summary>Notes every key that nothing has asked for.</summary>
    public void RefuseUnknown(bool showsValues = true)
    {
        foreach (var key in Keys.Where(key => !_known.Contains(key)))
        {
            Refuse(key, showsValues ? Shown(key) : "…", $"is not known; {path} has {string.Join(", ", _known)}");
        }
    }

    [GeneratedRegex(@"(password|passphrase|connection.?string|secret|secrets(\.[^.]+)?)$", RegexOptions.IgnoreCase)]
    private static partial Regex SecretKey();

    [GeneratedRegex(@"(password|pwd)\s*=|://[^/]*@", RegexOptions.IgnoreCase)]
    private static partial Regex SecretValue();

    private string? Shown(string key)
    {
        var value = Value(key);
        return value is null || value.IsObject() ? "{ … }" : value.ToString();
    }

    private string? Raw(string key)
    {
        _known.Add(key);
        var value = Value(key);
        return value is null or { Values.Count: 0 } ? null : value.IsString() ? value.GetString() : value.ToString();
    }

    private long Number(string key, long min, long max, string rule, Func<string, long?> parse)
    {
        var text = Raw(key);
        if (text is not null && parse(text.Trim()) is { } value && value >= min && value <= max)
        {
            return value;
        }

        Refuse(key, text, rule);
        return min;
    }

    private static string Show(TimeSpan span) => span.TotalMilliseconds < 1000 ? $"{span.TotalMilliseconds}ms" : $"{span.TotalSeconds}s";

    private HoconValue? Value(string key) => config.Root.GetObject()?.GetKey(key);

    private string Full(string key) => $"{path}.{key}";
}
