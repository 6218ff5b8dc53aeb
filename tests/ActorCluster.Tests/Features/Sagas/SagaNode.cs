using ActorCluster.Core.Events;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Google.Protobuf;
using NewEvent = ActorCluster.Events.Wire.NewEvent;

namespace ActorCluster.Tests.Sagas;

/// <summary>Shorthands for tests of sagas on a real node.</summary>
internal static class SagaNode
{
    /// <summary>Registers a definition, and starts a saga whose ID is the definition's name.</summary>
    public static async Task BeginAsync(this ClusterNode node, SagaDefinition definition, string input = "{}")
    {
        node.Sagas.Registry.Register(definition);
        (await node.Sagas.StartAsync(definition.Name, definition.Name, input)).EnsureSuccess();
    }

    public static async Task<SagaState> RunAsync(this ClusterNode node, SagaDefinition definition, string input = "{}")
    {
        await node.BeginAsync(definition, input);
        return await node.EndAsync(definition.Name);
    }

    public static async Task<SagaState> EndAsync(this ClusterNode node, string id) =>
        (await node.Sagas.WhenEndedAsync(id).WaitAsync(SagaHost.Patience))!;

    public static Task<SagaState> UntilAsync(this ClusterNode node, string id, Func<SagaState, bool> holds) => Eventually.GetAsync(
        $"saga {id} is as expected",
        async () => await node.Sagas.FindAsync(id, Consistency.Local) is { } saga && holds(saga) ? saga : null,
        everyMs: 10);

    public static async Task PublishAsync(this ClusterNode node, string topic, string type, string key, params string[] data)
    {
        var events = data.Select(each => new NewEvent { Type = type, Key = key, Data = ByteString.CopyFromUtf8(each) });
        (await node.Sagas.ExecuteAsync([new() { Publish = new() { Topic = topic, Events = { events } } }])).EnsureSuccess();
    }

    public static async Task<List<string>> EventTypesAsync(this ClusterNode node, string topic, string key)
    {
        var read = await node.ReadAsync(new EventsQuery(topic, Offset.First, 1000, int.MaxValue), Consistency.Linearizable, default);
        return [.. ((EventsResult)read.Result!).Events.Where(each => each.Key == key).Select(each => each.Type)];
    }
}
