using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Audit;

internal enum AuditOutcome : byte
{
    Succeeded,

    /// <summary>The caller has no valid login, or lacks a permission.</summary>
    Denied,

    Failed,

    /// <summary>The action has begun, and may have taken effect. A later record with the same ID replaces this one.</summary>
    Unknown,
}

/// <summary>Identifies a record and orders it by time. The number is unique at the node.</summary>
internal readonly record struct AuditId(long AtUnixMs, long Number, string Node)
{
    public byte[] ToKey() => new StoreKey().Number(AtUnixMs).Number(Number).Text(Node).Span.ToArray();
}

/// <summary>Who has sent a request, and from where.</summary>
internal sealed record AuditCaller(string User, string Address, string Protocol)
{
    public const string Anonymous = "(anonymous)";

    /// <summary>Stands for a name that no user has. It may be a password in the wrong field.</summary>
    public const string UnknownUser = "(unknown)";

    /// <summary>The application that embeds the node.</summary>
    public static AuditCaller Host { get; } = new("(host)", "", "in-process");

    /// <summary>An operator with access to the node's folder.</summary>
    public static AuditCaller Offline { get; } = new("(offline)", "", "");

    public static AuditCaller Several { get; } = new("(several)", "", "");

    /// <summary>The identity provider's readable name for the user; empty if there is none.</summary>
    public string Name { get; init; } = "";
}

/// <summary>An action such as "topic.delete", and the names that it applies to. It holds no secret and no payload.</summary>
internal sealed record AuditedChange(string Action, string Target = "")
{
    public const string Login = "login";

    /// <summary>A denied request whose route declares no action.</summary>
    public const string Access = "access";

    /// <summary>The settings or arguments with their values, such as "maxAgeMs=1000, compact=true".</summary>
    public string Details { get; init; } = "";

    /// <summary>Why the caller has asked for it, in the caller's words.</summary>
    public string OperatorReason { get; init; } = "";

    /// <summary>Whether the record leaves out a value, such as an erased key, so that two different changes can look equal.</summary>
    public bool HidesValue { get; init; }

    /// <summary>The action's part before the dot.</summary>
    public string Subject => Action.Split('.')[0];
}

internal sealed record AuditRecord(AuditId Id, AuditCaller Caller, AuditedChange Change, AuditOutcome Outcome, string Reason = "")
{
    /// <summary>
    /// The details, the operator's reason and the caller's name are stored behind the target, each after a tab. No text of a record has a
    /// control character. Release 0.8 takes the whole for the target, so its members store and merge such records as later ones do.
    /// A change that hides a value ends with the record's ID, which keeps those members from merging it with another record.
    /// </summary>
    private const char Separator = '\t';

    /// <summary>How many requests the record stands for.</summary>
    public long Count { get; init; } = 1;

    /// <summary>Each series has its own limits, so a flood of one pushes out no record of another.</summary>
    public string Series => Outcome switch
    {
        AuditOutcome.Denied when Change.Action == AuditedChange.Login => "denied logins",
        AuditOutcome.Denied => "denied requests",
        AuditOutcome.Failed => "failed requests",
        _ => Change.Action,
    };

    public static AuditRecord Read(ref CompactReader reader)
    {
        var id = new AuditId(reader.Number(), reader.Number(), reader.Text());
        var caller = new AuditCaller(reader.Text(), reader.Text(), reader.Text());
        var action = reader.Text();
        string[] parts = [.. reader.Text().Split(Separator, 5), "", "", "", ""];
        var change = new AuditedChange(action, parts[0]) { Details = parts[1], OperatorReason = parts[2], HidesValue = parts[4] != "" };
        var outcome = (AuditOutcome)reader.Octet();
        if (!Enum.IsDefined(outcome))
        {
            throw new FormatException($"an audit record has no outcome {outcome}");
        }

        return new(id, caller with { Name = parts[3] }, change, outcome, reader.Text()) { Count = reader.Number() };
    }

    public static AuditRecord Decode(byte[] row)
    {
        var reader = new CompactReader(row);
        return Read(ref reader);
    }

    public ReadOnlySpan<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Numbers(Id.AtUnixMs, Id.Number);
        var unique = Change.HidesValue ? $"{Id.AtUnixMs} {Id.Number} {Id.Node}" : "";
        var parts = string.Join(Separator, Change.Target, Change.Details, Change.OperatorReason, Caller.Name, unique).TrimEnd(Separator);
        Array.ForEach([Id.Node, Caller.User, Caller.Address, Caller.Protocol, Change.Action, parts], writer.Text);
        writer.Octet((byte)Outcome);
        writer.Text(Reason);
        writer.Number(Count);
        return writer.Written.Span;
    }
}
