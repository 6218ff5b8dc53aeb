using System.Globalization;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Workflows;

/// <summary>The numbers are stored. Workers get the first three kinds.</summary>
internal enum WorkKind : byte
{
    Turn,
    Activity,
    Entity,
    Timer,
    Child,
    ScheduledMessage,

    /// <summary>See <see cref="Rules.StateWaits"/>.</summary>
    Wait,
}

/// <summary>Names and versions match in any case, as in the SDKs. No versions means every version.</summary>
internal sealed record WorkFilter(WorkKind Kind, string Name, IReadOnlyList<string> Versions);

/// <summary>The settings of a worker's node. They enter the log with the worker, so that all nodes apply the same limits.</summary>
internal sealed record WorkLimits(
    long MaxAttempts, long GraceMs, long TurnTimeoutMs, long ActivityTimeoutMs, long MaxHistoryBytes, long MaxHistoryEvents);

/// <summary>A completion token. The worker's ID is random, so a token from before a restored backup matches no later lease.</summary>
internal readonly record struct WorkToken(long Worker, long Lease)
{
    public static WorkToken? Parse(string text) => text.Length == 32
        && long.TryParse(text.AsSpan(0, 16), NumberStyles.AllowHexSpecifier, null, out var worker)
        && long.TryParse(text.AsSpan(16), NumberStyles.AllowHexSpecifier, null, out var lease)
            ? new(worker, lease)
            : null;

    public override string ToString() => $"{Worker:x16}{Lease:x16}";
}

/// <summary>One stream of work items, at one node.</summary>
internal sealed record Worker(long Id, string Node)
{
    public string Address { get; init; } = "";

    public string? User { get; init; }

    public long ConnectedUnixMs { get; init; }

    public int MaxTurns { get; init; }

    public int MaxActivities { get; init; }

    public int MaxEntities { get; init; }

    /// <summary>Empty if the worker takes everything.</summary>
    public IReadOnlyList<WorkFilter> Filters { get; init; } = [];

    public required WorkLimits Limits { get; init; }

    /// <summary>How often the worker's node has confirmed that it runs.</summary>
    public long Renewals { get; init; }

    /// <summary>When the leases of a worker whose stream has ended go to other workers; 0 while the stream is open.</summary>
    public long GraceEndUnixMs { get; init; }

    /// <summary>The task hub that the worker has named; empty for none.</summary>
    public string Hub { get; init; } = "";

    /// <summary>The worker has no later version of tasks whose filters name none. Empty: it has no versions. Null: it has all.</summary>
    public string? NewestVersion { get; init; }

    /// <summary>Whether it is finishing its items in order to stop, or its stream has ended in order. It then uses no attempts.</summary>
    public bool IsStopping { get; init; }

    /// <summary>The <see cref="Rows.Instance.Defaults"/> of the instances whose first turn it runs.</summary>
    public int Defaults { get; init; }

    /// <summary>How long its service keeps completed workflows; 0 for ever.</summary>
    public long KeepCompletedMs { get; init; }

    /// <summary>Whether it has fields that only a named service sets.</summary>
    public bool HasServiceFields => Defaults != 0 || KeepCompletedMs != 0;

    public bool IsClosed => GraceEndUnixMs != 0;

    public bool TakesWork => !IsClosed && !IsStopping;

    /// <summary>The row and the operation end before these fields unless one of them is set.</summary>
    public bool HasOptionalFields => Hub != "" || NewestVersion is not null || IsStopping || HasServiceFields;

    /// <summary>Reads to the end.</summary>
    public static Worker Read(ref CompactReader reader)
    {
        var worker = ReadFirstFields(ref reader);
        if (!reader.IsAtEnd)
        {
            worker = worker with { Hub = reader.Text(), NewestVersion = reader.OptionalText(), IsStopping = reader.Flag() };
        }

        return reader.IsAtEnd ? worker : worker with { Defaults = (int)reader.Number(), KeepCompletedMs = reader.Number() };
    }

    private static Worker ReadFirstFields(ref CompactReader reader) => new(reader.Number(), reader.Text())
    {
        Address = reader.Text(),
        User = reader.OptionalText(),
        ConnectedUnixMs = reader.Number(),
        MaxTurns = (int)reader.Number(),
        MaxActivities = (int)reader.Number(),
        MaxEntities = (int)reader.Number(),
        Renewals = reader.Number(),
        GraceEndUnixMs = reader.Number(),
        Limits = new(reader.Number(), reader.Number(), reader.Number(), reader.Number(), reader.Number(), reader.Number()),
        Filters = reader.List(static (ref from) => new WorkFilter(from.Choice<WorkKind>(), from.Text(), from.Texts())),
    };

    public void Write(RecordWriter writer)
    {
        writer.Number(Id);
        writer.Text(Node);
        writer.Text(Address);
        writer.OptionalText(User);
        writer.Numbers(ConnectedUnixMs, MaxTurns, MaxActivities, MaxEntities, Renewals, GraceEndUnixMs);
        writer.Numbers(Limits.MaxAttempts, Limits.GraceMs, Limits.TurnTimeoutMs, Limits.ActivityTimeoutMs);
        writer.Numbers(Limits.MaxHistoryBytes, Limits.MaxHistoryEvents);
        writer.List(Filters, static (to, filter) =>
        {
            to.Octet((byte)filter.Kind);
            to.Text(filter.Name);
            to.Texts(filter.Versions);
        });
        if (HasOptionalFields)
        {
            writer.Text(Hub);
            writer.OptionalText(NewestVersion);
            writer.Flag(IsStopping);
        }

        if (HasServiceFields)
        {
            writer.Numbers(Defaults, KeepCompletedMs);
        }
    }
}
