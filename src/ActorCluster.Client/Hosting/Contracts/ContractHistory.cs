using System.IO.Compression;
using System.Text.Json;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>What the cluster remembers of a service's builds. This is a stored format.</summary>
/// <param name="Last">The build that has started last. It keeps the roots and groups that later builds have merely dropped.</param>
/// <param name="Accepted">The digests of the builds, the latest last.</param>
/// <param name="Numbers">For each enum's path in lower case, the names that each number had when a build last stored it.</param>
internal sealed record ContractHistory(Contract Last, string[] Accepted, Dictionary<string, Dictionary<string, string[]>> Numbers)
{
    private const int MaxAccepted = 1000;

    public static ContractHistory Empty { get; } = new(new([], []), [], []);

    /// <exception cref="ActorClusterException">The text is no result of <see cref="Encode"/>.</exception>
    public static ContractHistory Decode(string text)
    {
        if (text.Length == 0)
        {
            return Empty;
        }

        try
        {
            using var json = new GZipStream(new MemoryStream(Convert.FromBase64String(text)), CompressionMode.Decompress);
            return JsonSerializer.Deserialize<ContractHistory>(json, Contract.Format) is
            { Last: { Roots: not null, Names: not null }, Accepted: not null, Numbers: not null } history
                ? history
                : throw new JsonException("a part is missing");
        }
        catch (Exception cause) when (cause is FormatException or InvalidDataException or JsonException)
        {
            throw new ActorClusterException(ErrorCodes.Internal, $"the recorded contract is damaged; retire the service: {cause.Message}");
        }
    }

    public string Encode()
    {
        using var packed = new MemoryStream();
        using (var json = new GZipStream(packed, CompressionLevel.Optimal))
        {
            JsonSerializer.Serialize(json, this, Contract.Format);
        }

        return Convert.ToBase64String(packed.ToArray());
    }

    public bool HasAccepted(Contract build) => Accepted.Contains(build.Digest());

    /// <param name="build">A build that has started.</param>
    /// <param name="declared">Its declared changes.</param>
    /// <returns>This very object if nothing changes.</returns>
    public ContractHistory After(Contract build, IReadOnlySet<string> declared)
    {
        var digest = build.Digest();
        var dropped = ServedName.AllIn(Last.Names).Where(name => name.Kind == ServedName.Group && !declared.Contains(name.Farewell));
        string[] names = [.. build.Names.Union(dropped.Select(name => $"{name}")).Order(StringComparer.Ordinal)];
        if (Accepted.LastOrDefault() == digest && names.SequenceEqual(Last.Names))
        {
            return this;
        }

        Dictionary<string, Dictionary<string, string[]>> numbers = new(Numbers);
        foreach (var (path, shape) in build.AllShapes().Where(each => each.Shape.Kind == Shape.Enum))
        {
            var key = path.ToLowerInvariant();
            numbers[key] = shape.Values!.UnionBy(numbers.GetValueOrDefault(key) ?? [], each => each.Key).ToDictionary();
        }

        var roots = build.Roots.UnionBy(Last.Roots, root => root.Key).ToDictionary();
        return new(new(roots, names), [.. Accepted.Where(each => each != digest).TakeLast(MaxAccepted - 1), digest], numbers);
    }
}
