using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.Client.Messages;

internal enum TableState
{
    Following,

    /// <summary>It brings outdated rows up to date.</summary>
    Checking,

    Failing,

    /// <summary>It has no work in a named space, and reports again only after a write there.</summary>
    Idle,

    /// <summary>No report has come in time. Only a node concludes this.</summary>
    Silent,
}

internal enum TableRequest
{
    Rebuild,
    Retry,
}

/// <summary>What an application says of one table or projection.</summary>
/// <param name="Name">The name of the table in its database, or of the projection.</param>
/// <param name="Context">The application's <c>DbContext</c>.</param>
/// <param name="State">following, checking, failing or idle.</param>
/// <param name="Position">The offset of the last event whose rows are committed.</param>
/// <param name="LastOffset">The topic's last offset at that time.</param>
/// <param name="IsProjection">False for an aggregate's table.</param>
/// <param name="IsOwner">Whether the reporting instance runs it.</param>
/// <param name="Progress">The finished share of a check or rebuild, from 0 to 1.</param>
/// <param name="Error">Why it fails.</param>
/// <param name="ParkedHashes">The <see cref="HashOf"/> of each parked stream's key.</param>
/// <param name="ParkedStreams">The first of those streams.</param>
/// <param name="Instance">The instance whose local file has the table; null in a database of the application's own.</param>
internal sealed record TableReport(
    string Name, string Context, string State, long Position, long LastOffset, bool IsProjection = false, bool IsOwner = false,
    double? Progress = null, string? Error = null, long[]? ParkedHashes = null, TableParkedStream[]? ParkedStreams = null,
    string? Instance = null)
{
    public const int MaxParked = 1000;
    public const int MaxListed = 20;
    public const int MaxNameLength = 256;
    public const int MaxErrorLength = 500;

    public static long HashOf(string key) => BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(key)));
}

/// <param name="Key">The stream's key.</param>
/// <param name="Error">Null if the caller may not see it.</param>
internal sealed record TableParkedStream(string Key, string? Error = null);

/// <summary>A table or projection as a node knows it.</summary>
/// <param name="Id">Tells apart the databases that have a table of this name.</param>
/// <param name="Name">The name of the table in its database, or of the projection.</param>
/// <param name="Context">The application's <c>DbContext</c>.</param>
/// <param name="Kind">table or projection.</param>
/// <param name="Topic">The source.</param>
/// <param name="State">following, checking, failing, idle or silent.</param>
/// <param name="Position">The offset of the last event whose rows are committed.</param>
/// <param name="Lag">The topic's offsets after that position.</param>
/// <param name="Progress">The finished share of a check or rebuild, from 0 to 1.</param>
/// <param name="Error">Why it fails; null if the caller may not see that.</param>
/// <param name="Parked">How many streams are parked.</param>
/// <param name="ParkedStreams">The first of them.</param>
/// <param name="Requests">The operators' requests that the application has not taken yet.</param>
/// <param name="ReportAgeMs">How long ago the application has reported this.</param>
/// <param name="Instance">The instance whose local file has the table; null in a database of the application's own.</param>
internal sealed record TableReply(
    string Id, string Name, string Context, string Kind, string Topic, string State, long Position, long Lag, double? Progress,
    string? Error, int Parked, IReadOnlyList<TableParkedStream> ParkedStreams, IReadOnlyList<string> Requests, long ReportAgeMs,
    string? Instance = null);

/// <param name="Tables">Those of the request's space whose topic the caller may read.</param>
/// <param name="SpacesWithProblems">For root in the default space: the first named spaces whose tables need attention.</param>
internal sealed record TableList(IReadOnlyList<TableReply> Tables, IReadOnlyList<string> SpacesWithProblems)
{
    public const string Path = "/v1/tables";
}

/// <param name="Id">The table that was meant.</param>
internal sealed record TableAccepted(string Id);

/// <summary>A table's keys. Its application may use them already, because its lock has the same prefix.</summary>
internal static class TableKeys
{
    /// <summary>No random GUID begins like this, because its 13th digit is 4.</summary>
    private const string StandInPrefix = "dbdbdbdbdbdbdbdb";

    /// <summary>A table's ID is in its database. This stands in for it while the application cannot read that.</summary>
    public static string StandInId(string context, string name) => $"{StandInPrefix}{TableReport.HashOf($"{context}/{name}"):x16}";

    public static bool IsStandIn(string id) => id.StartsWith(StandInPrefix, StringComparison.Ordinal);

    public static string OfLock(string id) => $"actorcluster/projections/{id}/";

    public static string OfRequests(string id) => $"actorcluster/projections/{id}.";

    /// <summary>Exists until the application has started what the operator asks for.</summary>
    public static string Of(string id, TableRequest request) => OfRequests(id) + request.ToString().ToLowerInvariant();
}
