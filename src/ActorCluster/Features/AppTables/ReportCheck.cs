using ActorCluster.Access;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using static ActorCluster.Client.Messages.TableReport;

namespace ActorCluster.AppTables;

/// <summary>Bounds a report, which every node keeps in memory.</summary>
internal static class ReportCheck
{
    private const int IdLength = 32;

    /// <summary>Null for a valid report.</summary>
    public static string? ProblemOf(ReportedTable table) => table.Report switch
    {
        _ when Names.Check("topic", table.Topic) is { } wrong => wrong.Message,
        _ when table.Id.Length != IdLength || !table.Id.All(char.IsAsciiHexDigitLower) => $"a table's ID has {IdLength} hexadecimal digits",
        { Name.Length: 0 or > MaxNameLength } or { Context.Length: > MaxNameLength } or { Instance.Length: > MaxNameLength } =>
            $"a name must have 1 to {MaxNameLength} characters",
        var report when Words.Find<TableState>(report.State) is null or TableState.Silent =>
            "the state must be following, checking, failing or idle",
        { Position: < 0 } or { LastOffset: < 0 or long.MaxValue } => "an offset is out of range",
        { Progress: < 0 or > 1 } => "the progress must be from 0 to 1",
        { Error.Length: > MaxErrorLength } => $"an error may have {MaxErrorLength} characters",
        { ParkedHashes.Length: > MaxParked } or { ParkedStreams.Length: > MaxListed } =>
            $"a report may have {MaxParked} hashes of parked streams, and list {MaxListed} of them",
        { ParkedStreams: { } streams } when !streams.All(IsValid) =>
            $"a listed stream needs a key of 1 to {MaxNameLength} characters, and its error may have {MaxErrorLength}",
        _ => null,
    };

    /// <summary>The permissions for a report, which the table's own work needs anyway.</summary>
    public static (KeyAccess Access, KeyRange Keys)[] PermissionsOf(string topic, string id) =>
        [(KeyAccess.Read, NamedPermissions.Named($"+topics/{topic}")), (KeyAccess.Write, NamedPermissions.AllUnder(TableKeys.OfLock(id)))];

    public static bool MayReport(Grants grants, string topic, string id) =>
        grants.IsRoot || PermissionsOf(topic, id).All(each => grants.Allow(each.Access, each.Keys));

    private static bool IsValid(TableParkedStream? stream) =>
        stream is { Key.Length: > 0 and <= MaxNameLength, Error: null or { Length: <= MaxErrorLength } };
}
