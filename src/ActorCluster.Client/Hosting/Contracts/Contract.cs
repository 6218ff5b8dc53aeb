using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorCluster.Client.Legacy.Hosting;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>What one build of a service stores and serves. This is a stored format.</summary>
/// <param name="Roots">Its topics, and the other things that store its classes, such as "workflow Payment". Only those have spaces.</param>
/// <param name="Names">Each <see cref="ServedName"/> as text.</param>
internal sealed record Contract(Dictionary<string, Shape> Roots, string[] Names)
{
    /// <summary>Begins the root of an exception's class that a history can name.</summary>
    public const string Refusal = "refusal ";

    /// <summary>Begins the root of an entity.</summary>
    public const string Entity = "entity ";

    /// <summary>Begins the root of a class as which a workflow reads a step's result.</summary>
    public const string Steps = "the steps of ";

    public static readonly JsonSerializerOptions Format = new()
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    /// <summary>In the running build: the topics that it publishes and reads.</summary>
    [JsonIgnore]
    public BuildTopics Topics { get; init; } = BuildTopics.Of([]);

    public static bool IsTopic(string root) => !root.Contains(' ', StringComparison.Ordinal);

    public string Hash() => Convert.ToHexString(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(this, Format)), 0, 12);

    /// <summary>
    /// Each names the build. An initializer may give another value on the next day or machine, so a second digest has its code instead.
    /// </summary>
    public string[] Digests()
    {
        var earlier = EarlierContracts.DigestOf(this);
        var byCode = With(shape => shape with { Default = shape.Initializer ?? shape.Default });
        return [.. new[] { this, byCode }.Select(each => $"{earlier}:{each.Hash()}").Distinct()];
    }

    public Contract With(Func<Shape, Shape> change) =>
        this with { Roots = Roots.ToDictionary(root => root.Key, root => root.Value.With(change)) };

    public IEnumerable<(string Path, Shape Shape)> AllShapes() => Roots.SelectMany(root => root.Value.WithAllParts(root.Key));
}
