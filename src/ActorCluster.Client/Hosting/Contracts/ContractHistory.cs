using System.Buffers;
using System.IO.Compression;
using System.Text.Json;
using ActorCluster.Client.Legacy.Hosting;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>What the cluster remembers of a service's builds. This is a stored format.</summary>
/// <param name="Last">
/// The <see cref="ContractUnion"/> of all builds. Its names are those of the build that has started last, and the groups that builds have
/// dropped without a declaration.
/// </param>
/// <param name="Accepted">The digests of the builds, the latest last.</param>
/// <param name="Numbers">For each enum's path in lower case, the names that each number had when a build last stored it.</param>
internal sealed record ContractHistory(Contract Last, string[] Accepted, Dictionary<string, Dictionary<string, string[]>> Numbers)
{
    private const int MaxAccepted = 1000;
    private const int MaxBuilds = 5;

    /// <summary>Nodes read histories too, and a few compressed bytes can stand for very many.</summary>
    private const int MaxJsonBytes = 32 << 20;

    public static ContractHistory Empty { get; } = new(new([], []), [], []);

    /// <summary>The topics of the builds that have started last, the latest last; null in a history of release 0.11.</summary>
    public BuildTopics[]? Builds { get; init; }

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
            return JsonSerializer.Deserialize<ContractHistory>(ReadLimited(json), Contract.Format) is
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

    public bool HasAccepted(Contract build) =>
        Array.Exists(build.Digests(), digest => Accepted.Contains(digest) || EarlierContracts.HasRun(digest, Accepted));

    /// <param name="build">A build that has started.</param>
    /// <param name="declared">Its declared changes.</param>
    /// <returns>This very object if nothing changes.</returns>
    public ContractHistory After(Contract build, IReadOnlySet<string> declared)
    {
        var digests = build.Digests();
        var dropped = ServedName.AllIn(Last.Names).Where(name => name.Kind == ServedName.Group && !declared.Contains(name.Farewell));
        string[] names = [.. build.Names.Union(dropped.Select(name => $"{name}")).Order(StringComparer.Ordinal)];
        if (Accepted.TakeLast(digests.Length).SequenceEqual(digests) && names.SequenceEqual(Last.Names)
            && Builds?.LastOrDefault()?.Id == build.Topics.Id)
        {
            return this;
        }

        Dictionary<string, Dictionary<string, string[]>> numbers = new(Numbers);
        foreach (var (path, shape) in build.AllShapes().Where(each => each.Shape.Kind == Shape.Enum))
        {
            var key = path.ToLowerInvariant();
            numbers[key] = shape.Values!.UnionBy(numbers.GetValueOrDefault(key) ?? [], each => each.Key).ToDictionary();
        }

        var roots = HasAccepted(build) ? ContractUnion.Complete(Last.Roots, build.Roots) : ContractUnion.Add(Last.Roots, build.Roots);
        return new(new(roots, names), [.. Accepted.Except(digests).Concat(digests).TakeLast(MaxAccepted)], numbers)
        {
            Builds = [.. (Builds ?? []).Where(each => each.Id != build.Topics.Id).Append(build.Topics).TakeLast(MaxBuilds)],
        };
    }

    private static ReadOnlySpan<byte> ReadLimited(Stream json)
    {
        var read = new ArrayBufferWriter<byte>();
        for (int count; (count = json.Read(read.GetSpan(sizeHint: 4096))) > 0;)
        {
            read.Advance(read.WrittenCount + count <= MaxJsonBytes ? count : throw new InvalidDataException("it is too large"));
        }

        return read.WrittenSpan;
    }
}
