using ActorCluster.Core;
using ActorCluster.Peers;

namespace ActorCluster.Tests;

/// <summary>The members as n1 sees them. A function gives each response: a value, a string for an error, or null for silence.</summary>
internal sealed class FakePeers(Func<string, object, Task<object?>> answer, params string[] others) : IPeerCalls
{
    public FakePeers(Func<string, object, object?> answer, params string[] others)
        : this((member, request) => Task.FromResult(answer(member, request)), others)
    {
    }

    public NodeId Self => new("n1");

    public IEnumerable<NodeId> Others => others.Select(name => new NodeId(name));

    public static FakePeers Silent(params string[] others) => new((_, _) => (object?)null, others);

    public async Task<Reply<TResponse>> AskAsync<TRequest, TResponse>(
        NodeId member, Question<TRequest, TResponse> question, TRequest request)
        where TResponse : class
    {
        var response = await answer(member.Name, request!);
        return response is string error ? new(null, error) : new((TResponse?)response);
    }
}
