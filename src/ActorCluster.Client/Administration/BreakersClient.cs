using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Administration;

/// <inheritdoc />
internal sealed class BreakersClient(ClusterCalls calls) : IBreakersClient
{
    /// <summary>Names the member to which a node passes an in-process request on.</summary>
    public const string MemberHeader = "actorcluster-member";

    public static ApiRequest Listing { get; } = new(HttpMethod.Get, "/v1/breakers");

    public static ApiRequest Change(string name, string verb) =>
        new(HttpMethod.Post, $"/v1/breakers/{ApiRequest.Escape("breaker", name)}/{verb}");

    public async Task<BreakerReports> ListAsync(CancellationToken cancellationToken = default)
    {
        var (nodes, failures) = await AskAllAsync(Listing, cancellationToken).ConfigureAwait(false);
        return nodes.Length > 0
            ? new BreakerReports([.. nodes.SelectMany(Read)], [.. failures.Select(failure => failure.Message)])
            : throw new ActorClusterException(failures[0].Code, Join(failures));
    }

    public Task<IReadOnlyList<BreakerReport>> IsolateAsync(string name, CancellationToken cancellationToken = default) =>
        ChangeAsync(name, "isolate", cancellationToken);

    public Task<IReadOnlyList<BreakerReport>> ResetAsync(string name, CancellationToken cancellationToken = default) =>
        ChangeAsync(name, "reset", cancellationToken);

    /// <summary>Sends a request once to every endpoint, or in-process to every member.</summary>
    public async Task<(JsonElement[] Nodes, CallFailedException[] Failures)> AskAllAsync(ApiRequest request, CancellationToken cancellation)
    {
        var asked = calls.IsInProcess
            ? (await new MembersClient(calls).KnownNamesAsync(cancellation).ConfigureAwait(false))
                .Select(member => AskAsync(calls.NodeAt(0), request with { Headers = [(MemberHeader, member)] }))
            : Enumerable.Range(0, calls.Count).Select(cursor => AskAsync(calls.NodeAt(cursor), request));
        var all = await Task.WhenAll(asked).ConfigureAwait(false);
        JsonElement[] nodes = [.. all.Select(each => each.Response).OfType<JsonElement>()];
        var failures = all.Select(each => each.Failure).OfType<CallFailedException>();

        // A node that has made no call has nothing to reset. If none has, the name is wrong.
        return (nodes, [.. failures.Where(failure => failure.Code != ErrorCodes.NotFound || nodes.Length == 0)]);

        async Task<(JsonElement? Response, CallFailedException? Failure)> AskAsync(NodeCalls node, ApiRequest sent)
        {
            try
            {
                return (await node.SendAsync(sent, cancellation).ConfigureAwait(false), null);
            }
            catch (CallFailedException failure)
            {
                return (null, failure);
            }
        }
    }

    private static string Join(CallFailedException[] failures) => string.Join("; ", failures.Select(failure => failure.Message).Distinct());

    private static IEnumerable<BreakerReport> Read(JsonElement node) =>
        from breaker in node.GetProperty("breakers").EnumerateArray()
        select breaker.Read<BreakerReport>() with
        {
            Node = node.Text("node")!,
            RetryAt = breaker.Optional("retryAtUnixMs") is { } at ? DateTimeOffset.FromUnixTimeMilliseconds(at.GetInt64()) : null,
        };

    private async Task<IReadOnlyList<BreakerReport>> ChangeAsync(string name, string verb, CancellationToken cancellation)
    {
        var (nodes, failures) = await AskAllAsync(Change(name, verb), cancellation).ConfigureAwait(false);
        if (failures.Length == 0)
        {
            return [.. nodes.SelectMany(Read)];
        }

        // The breaker is missing only if every node says so.
        var code = Array.Find(failures, failure => failure.Code != ErrorCodes.NotFound)?.Code ?? ErrorCodes.NotFound;
        var count = nodes.Length + failures.Length;
        throw nodes.Length > 0 || failures.Any(failure => failure.MayBeDone)
            ? new OutcomeUnknownException($"{nodes.Length} of {count} nodes have confirmed the change: {Join(failures)}")
            : new ActorClusterException(code, Join(failures));
    }
}
