namespace ActorCluster.Client;

/// <summary>What a forgetting has removed, and where copies may remain. It cannot know what handlers and activities have stored.</summary>
/// <param name="ErasedEvents">How many events were erased.</param>
/// <param name="PurgedWorkflows">The IDs of the workflow instances that were purged.</param>
public sealed record ForgetResult(long ErasedEvents, IReadOnlyList<string> PurgedWorkflows)
{
    /// <summary>The topics in which the commits of the stream or of those workflows have published other events. These stay.</summary>
    public IReadOnlyList<string> RemainingTopics { get; init; } = [];

    /// <summary>The IDs of the sagas that those commits have started. These stay.</summary>
    public IReadOnlyList<string> RemainingSagas { get; init; } = [];

    /// <summary>Whether those commits have written keys. The values stay until they are deleted and compacted.</summary>
    public bool HasKeyWrites { get; init; }

    /// <summary>The topic's read models whose primary key lacks the stream's key. They keep their rows until a rebuild.</summary>
    public IReadOnlyList<string> RemainingReadModels { get; init; } = [];

    /// <summary>The topic's projections that the cluster knows. One that is no <c>IErasureProjection</c> needs a rebuild.</summary>
    public IReadOnlyList<string> RemainingProjections { get; init; } = [];

    /// <summary>Whether the node writes scheduled backups. The earlier ones have the data until they are deleted.</summary>
    public bool HasScheduledBackups { get; init; }

    /// <summary>Until when the archive's objects can have the data, while the cluster runs. Null if it has no archive.</summary>
    public DateTimeOffset? ArchivedUntil { get; init; }

    internal static ForgetResult Of(Wire.Commits.Forgotten wire) => new(wire.ErasedEvents, [.. wire.PurgedWorkflows])
    {
        RemainingTopics = [.. wire.RemainingTopics],
        RemainingSagas = [.. wire.RemainingSagas],
        RemainingReadModels = [.. wire.RemainingReadModels],
        RemainingProjections = [.. wire.RemainingProjections],
        HasScheduledBackups = wire.HasScheduledBackups,
        HasKeyWrites = wire.HasKeyWrites,
        ArchivedUntil = wire.ArchivedUntilUnixMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(wire.ArchivedUntilUnixMs),
    };
}
