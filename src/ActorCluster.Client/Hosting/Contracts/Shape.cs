using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>How a type is stored. It has no class names, because they can change freely. This is a stored format.</summary>
/// <param name="Kind">One of the constants, or the name of a scalar type in lower case, such as "int32".</param>
internal sealed record Shape(string Kind)
{
    /// <summary>A type with its own converter, or one that takes any JSON. Nothing is known of its values.</summary>
    public const string Opaque = "opaque";

    /// <summary>A class within itself. It is described further up.</summary>
    public const string Recursive = "recursive";

    public const string Object = "object";
    public const string List = "list";
    public const string Map = "dictionary";
    public const string Enum = "enum";
    public const string EnumByName = "enum by name";

    /// <summary>Whether it is a <see cref="Nullable{T}"/>.</summary>
    public bool IsNullable { get; init; }

    /// <summary>Whether an object or a collection is a value type, which cannot read null.</summary>
    public bool IsStruct { get; init; }

    public bool IsRequired { get; init; }

    /// <summary>
    /// Each key continues a path, and its first character tells the sort of part: <c>.member</c>, <c>/event</c>, <c>#derived type</c>,
    /// <c>:input</c>, <c>[]</c> for items, and <c>{}</c> for keys.
    /// </summary>
    public Dictionary<string, Shape>? Parts { get; init; }

    /// <summary>An enum's numbers, each with its names.</summary>
    public Dictionary<string, string[]>? Values { get; init; }

    /// <summary>For an enum by name: the texts that are stored for its names.</summary>
    public Dictionary<string, string>? Spellings { get; init; }

    /// <summary>The JSON of the value that a member gets if the stored data lacks it; null if its class does not say.</summary>
    public string? Default { get; init; }

    /// <summary>The names in a member's tuples. Only their positions are stored.</summary>
    public string? TupleNames { get; init; }

    /// <summary>Whether a list is no set.</summary>
    public bool KeepsDuplicates { get; init; }

    /// <summary>Whether the service has no aggregate and no <c>AddEvents</c> for a topic, so that its end loses nothing.</summary>
    public bool IsOnlyRead { get; init; }

    /// <summary>In the union of builds: whether one of them has lacked this part, so that stored data depends on its default.</summary>
    public bool IsAdded { get; init; }

    /// <summary>In the union: whether a build has declared the end of this part.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>In the union: whether a declared change has left stored values that do not fit.</summary>
    public bool IsChanged { get; init; }

    /// <summary>In the union: the texts that earlier builds have stored for an enum, each with its name.</summary>
    public Dictionary<string, string>? FormerSpellings { get; init; }

    /// <summary>In the running build: the type.</summary>
    [JsonIgnore]
    public Type? Type { get; init; }

    /// <summary>In the running build: the member, if the shape is one.</summary>
    [JsonIgnore]
    public JsonPropertyInfo? Member { get; init; }

    /// <summary>In the running build: names the code that computes <see cref="Default"/>; null for a constant.</summary>
    [JsonIgnore]
    public string? Initializer { get; init; }

    /// <summary>The order of members in the source must not change a contract's digest.</summary>
    public static Dictionary<string, T> Sorted<T>(IEnumerable<(string Key, T Value)> entries) =>
        entries.DistinctBy(each => each.Key).OrderBy(each => each.Key, StringComparer.Ordinal).ToDictionary();

    /// <summary>The serializer reads the names of members in any case.</summary>
    /// <returns>The key that these parts have for a part; null if they lack it.</returns>
    public static string? KeyIn(Dictionary<string, Shape>? parts, string key) => parts?.ContainsKey(key) == true
        ? key
        : parts?.Keys.FirstOrDefault(each => key[0] == '.' && each.Equals(key, StringComparison.OrdinalIgnoreCase));

    public static Shape? PartIn(Dictionary<string, Shape>? parts, string key) => KeyIn(parts, key) is { } found ? parts![found] : null;

    public IEnumerable<string> Names() => (Values ?? []).Values.SelectMany(names => names);

    /// <summary>Changes this shape and all its parts.</summary>
    public Shape With(Func<Shape, Shape> change) =>
        change(this with { Parts = Parts?.ToDictionary(part => part.Key, part => part.Value.With(change)) });

    public IEnumerable<(string Path, Shape Shape)> WithAllParts(string path) =>
        (Parts ?? []).SelectMany(part => part.Value.WithAllParts(path + part.Key)).Prepend((path, this));
}
