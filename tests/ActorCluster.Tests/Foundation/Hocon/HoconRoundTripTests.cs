using System.Reflection;
using System.Text;
using ActorCluster.Hocon;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Xunit;

namespace ActorCluster.Tests.Hocon;

/// <summary>Akka.NET has the same settings as the text that people have written.</summary>
public sealed class HoconRoundTripTests
{
    private static readonly string[] Tokens =
    [
        "{", "}", "[", "]", "=", ":", "+=", ",", "\n", "\"", "\"\"\"", "${", "${?", "a", "b.c", "a = ", "a {", ".", " ", "#",
        "//", "\\", "null", "include ", "required(", "file(", "\"x\"", "1",
        "${a}", "${?b.c}", "${c}${?a}", "\r", "\uFEFF", "\uD800", "$",
    ];

    /// <summary>The number is the seed.</summary>
    public static TheoryData<int> Seeds => [.. Tier.Seeds(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Random_settings_are_read_as_they_were_written(int seed)
    {
        var random = new RandomSettings(new Random(seed));
        for (var i = 0; i < 200; i++)
        {
            var settings = random.Object();
            var text = random.Write(settings);
            Assert.True(IsSame(settings, HoconFile.Parse(text).Root), $"seed {seed}, settings {i}:\n{text}");
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Any_text_gives_settings_or_an_error_with_its_place(int seed)
    {
        var random = new Random(seed);
        for (var i = 0; i < 500; i++)
        {
            var text = string.Concat(Enumerable.Range(0, random.Next(1, 30)).Select(_ => Tokens[random.Next(Tokens.Length)]));
            var error = Record.Exception(() => HoconFile.Parse(text));
            var isClear = error is null || (error is ConfigurationException && error.Message.StartsWith("line ", StringComparison.Ordinal));
            Assert.True(isClear, $"seed {seed}, text {i}:\n{text}\n{error}");
        }
    }

    /// <summary>Akka.NET's parser loses what a substitution gives to a key if an object follows, so the other way round there may be more.</summary>
    [Theory]
    [InlineData("Akka")]
    [InlineData("Akka.Remote")]
    [InlineData("Akka.Cluster")]
    [InlineData("Akka.Persistence")]
    [InlineData("Akka.Persistence.Sql")]
    [InlineData("ActorCluster")]
    public void Settings_that_Akka_NET_reads_by_itself_are_the_same(string assembly)
    {
        var module = Assembly.Load(assembly);
        var resources = module.GetManifestResourceNames().Where(name => name.EndsWith(".conf", StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(resources);
        foreach (var resource in resources)
        {
            using var reader = new StreamReader(module.GetManifestResourceStream(resource)!, Encoding.UTF8);
            var text = reader.ReadToEnd();
            Assert.Empty(OfficialConfig.Differences(ConfigurationFactory.ParseString(text).Root, HoconFile.Parse(text).Root, resource));
        }
    }

    /// <summary>
    /// Texts are compared as the parser has them: <see cref="HoconValue.GetString"/> drops white space around them, and takes the text
    /// "null" for null.
    /// </summary>
    private static bool IsSame(object? expected, HoconValue actual) => expected switch
    {
        null => actual.IsString() && actual.GetString() is null,
        string text => actual.IsString() && string.Concat(actual.Values.Select(value => value.GetString())) == text,
        List<object?> items => OfficialConfig.IsList(actual)
            && items.Count == actual.GetArray().Count
            && items.Zip(actual.GetArray(), IsSame).All(isSame => isSame),
        Dictionary<string, object?> fields => actual.GetObject() is { } o
            && fields.Count == o.Items.Count
            && fields.All(field => o.Items.TryGetValue(field.Key, out var value) && IsSame(field.Value, value)),
        _ => throw new ArgumentException($"{expected.GetType()} is no value of settings", nameof(expected)),
    };
}
