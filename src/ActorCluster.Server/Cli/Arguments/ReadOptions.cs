using System.CommandLine;
using ActorCluster.Client.Wire;

namespace ActorCluster.Server.Cli;

/// <summary>The options by which a command that reads says how fresh.</summary>
internal sealed class ReadOptions
{
    private readonly Option<string?> consistency = new("--consistency") { Description = $"How fresh: {string.Join(", ", ReadHeaders.Levels)}" };
    private readonly Option<string?> maxAge = new Option<string?>("--max-age") { Description = "The greatest age of a bounded read, like 500ms" }.Duration();
    private readonly Option<long?> minRevision = new Option<long?>("--min-revision") { Description = "Wait until the node has this revision" }.AtLeast(0);

    /// <summary>Adds the options to a command.</summary>
    public ReadOptions(Command command)
    {
        consistency.AcceptOnlyFromAmong([.. ReadHeaders.Levels]);
        Array.ForEach<Option>([consistency, maxAge, minRevision], command.Add);
    }

    /// <exception cref="FormatException">The options do not fit together.</exception>
    public GrpcMetadata Metadata(ParseResult parsed)
    {
        var (level, age) = (parsed.GetValue(consistency), parsed.GetValue(maxAge));
        var isBounded = level == ReadHeaders.Word(Consistency.Bounded);
        if (isBounded && age is null) throw new FormatException("--consistency: a bounded read needs the greatest age that it may have, such as --max-age 500ms");
        if (!isBounded && level is not null && age is not null) throw new FormatException($"--max-age: only a bounded read has a greatest age, and --consistency is {level}");
        var request = new List<(string, string)>();
        if (level is not null) request.Add((ReadHeaders.Consistency, level));
        if (age is not null) request.Add((ReadHeaders.MaxAge, age));
        if (parsed.GetValue(minRevision) is { } revision) request.Add((ReadHeaders.MinRevision, revision.ToString()));
        return new GrpcMetadata(request);
    }

    /// <inheritdoc cref="Metadata"/>
    public ClusterCalls Apply(ClusterCalls client, ParseResult parsed) => client with { Headers = Metadata(parsed).Request };

    /// <summary>What the answer says that it rests on, by the names of the headers without their prefix.</summary>
    public static IReadOnlyDictionary<string, string> Proof(GrpcMetadata metadata) => metadata.Response
        .Where(header => header.Key.StartsWith("actorcluster-", StringComparison.Ordinal))
        .ToDictionary(header => header.Key["actorcluster-".Length..], header => header.Value);
}
