using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Histories;
using ActorCluster.Core.Kv;

namespace ActorCluster.MultiNode.Tests.Registers;

/// <summary>Clients that read and write a few registers until they are told to stop, and what they saw.</summary>
internal sealed class RegisterLoad(string run)
{
    private readonly List<RecordedOperation> operations = [];
    private readonly Lock gate = new();

    public IReadOnlyList<RecordedOperation> Operations => operations;

    /// <summary>One client, at the first of these addresses that can be reached.</summary>
    public async Task RunAsync(int number, IReadOnlyList<string> endpoints, int keys, CancellationToken stop)
    {
        using var client = new ClusterClient(endpoints, TimeSpan.FromSeconds(10));
        await RunAsync(number, client, keys, stop);
    }

    /// <summary>One client.</summary>
    public async Task RunAsync(int number, ClusterClient client, int keys, CancellationToken stop)
    {
        var random = new Random(number);
        var known = new Dictionary<string, (long Version, string? Value)>();
        for (var i = 0; !stop.IsCancellationRequested; i++)
        {
            var key = $"{run}-{random.Next(keys)}";
            await DoAsync(client, number, key, $"{number}-{i}", random.Next(100), known);
        }
    }

    /// <summary>Every register by itself is linearizable, and its versions say the same.</summary>
    public IReadOnlyList<Violation> Judge() => [.. operations.GroupBy(operation => operation.Key).SelectMany(key => HistoryCheck.Judge([.. key]).Violations)];

    private async Task DoAsync(ClusterClient client, int number, string key, string value, int dice, Dictionary<string, (long Version, string? Value)> known)
    {
        var (version, expected) = known.GetValueOrDefault(key);
        var (kind, method, query) = dice switch
        {
            < 40 => (OperationKind.Get, HttpMethod.Get, ""),
            < 65 => (OperationKind.Put, HttpMethod.Put, ""),
            < 90 => (OperationKind.CompareAndSet, HttpMethod.Put, $"?version={version}"),
            _ when expected is null => (OperationKind.Get, HttpMethod.Get, ""),
            _ => (OperationKind.Delete, HttpMethod.Delete, $"?version={version}"),
        };
        var start = Now();
        var operation = new RecordedOperation(0, $"c{number}", kind, key, start, start, OperationOutcome.Unknown)
        {
            Value = method == HttpMethod.Put ? value : null,
            Expected = kind == OperationKind.CompareAndSet ? expected : null,
        };
        try
        {
            using var response = await client.SendAsync(method, $"/v1/registers/{key}{query}", null, CancellationToken.None, body: method == HttpMethod.Put ? Encoding.UTF8.GetBytes(value) : null);
            using var body = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
            operation = Answered(operation with { End = Now() }, response.StatusCode, body.RootElement, expected, known);
        }
        catch (Exception e) when (e is HttpRequestException or GrpcException or IOException)
        {
            operation = operation with { End = Now(), Outcome = kind == OperationKind.Get ? OperationOutcome.Failed : OperationOutcome.Unknown };
        }

        // A conditional delete that finds another version only shows what is there.
        lock (gate) operations.Add(operation with { Number = operations.Count + 1 });
    }

    private static RecordedOperation Answered(
        RecordedOperation operation, HttpStatusCode status, JsonElement body, string? expected, Dictionary<string, (long Version, string? Value)> known)
    {
        if (status is not (HttpStatusCode.OK or HttpStatusCode.NotFound or HttpStatusCode.Conflict))
            return operation with { Outcome = status == HttpStatusCode.GatewayTimeout ? OperationOutcome.Unknown : OperationOutcome.Failed };
        var isWrite = operation.Kind != OperationKind.Get;
        var hasWritten = isWrite && status == HttpStatusCode.OK;
        var version = body.GetProperty("version").GetInt64();
        var found = body.TryGetProperty("value", out var text) ? text.GetString() : null;
        known[operation.Key] = hasWritten && operation.Kind == OperationKind.Delete ? (0, null) : hasWritten ? (version, operation.Value) : (version, found);
        if (operation.Kind == OperationKind.Delete && !hasWritten)
            return operation with { Kind = OperationKind.Get, Outcome = OperationOutcome.Ok, Found = found, Revision = version > 0 ? new Revision(version) : null };
        return operation with
        {
            Outcome = OperationOutcome.Ok,
            Succeeded = operation.Kind == OperationKind.CompareAndSet && hasWritten,
            Found = operation.Kind == OperationKind.Delete ? expected : hasWritten ? null : found,
            Revision = version > 0 ? new Revision(version) : null,
        };
    }

    private static Moment Now() => new((long)(Stopwatch.GetTimestamp() * (1e9 / Stopwatch.Frequency)));
}
