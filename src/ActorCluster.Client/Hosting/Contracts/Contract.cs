using System.Security.Cryptography;
using System.Text.Json;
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

    /// <summary>The order of members in the source must not change a contract's digest.</summary>
    public static Dictionary<string, T> Sorted<T>(IEnumerable<(string Key, T Value)> entries) =>
        entries.DistinctBy(each => each.Key).OrderBy(each => each.Key, StringComparer.Ordinal).ToDictionary();

    public IEnumerable<(string Path, Shape Shape)> WithAllParts(string path) =>
        (Parts ?? []).SelectMany(part => part.Value.WithAllParts(path + part.Key)).Prepend((path, this));
}

/// <summary>What one build of a service stores and serves. This is a stored format.</summary>
/// <param name="Roots">Its topics, and its tasks and signals, such as "workflow Payment".</param>
/// <param name="Names">Each <see cref="ServedName"/> as text.</param>
internal sealed record Contract(Dictionary<string, Shape> Roots, string[] Names)
{
    public static readonly JsonSerializerOptions Format = new()
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    public string Digest() => Convert.ToHexString(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(this, Format)), 0, 12);

    public IEnumerable<(string Path, Shape Shape)> AllShapes() => Roots.SelectMany(root => root.Value.WithAllParts(root.Key));
}
