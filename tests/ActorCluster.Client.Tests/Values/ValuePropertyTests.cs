using System.Net;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.Sagas;
using ActorCluster.Tests.Events;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Client.Values;

/// <summary>Sends values of many types through every place that takes one.</summary>
public sealed class ValuePropertyTests(EventNode host) : IClassFixture<EventNode>
{
    [Fact]
    public void Each_shape_comes_back_equal_from_the_serializer() => Assert.All(Shapes.All(), shape =>
    {
        var (values, value) = (ValueSerializer.Default, shape.Make(new Random(1)));
        var copy = JsonSerializer.Deserialize(values.Write(value).Span, values.ContractOf(shape.Type));
        Assert.Equal(Shapes.Describe(value), Shapes.Describe(copy));
    });

    [Fact]
    public Task Nested_shapes_come_back_equal_from_every_place() => Assert.AllAsync(Tier.Seeds(1, Tier.Pick(6, 200)), seed =>
    {
        var random = new Random(seed);
        var shape = Shapes.Draw(random, depth: 1 + (seed % 3));
        return (Task)GetType().GetMethod(nameof(SendEverywhereAsync), BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(shape.Type).Invoke(null, [host.Node, host.Client, $"seed-{seed}", shape.Make(random), shape.Make(random)])!;
    });

    [Fact]
    public async Task The_options_of_the_application_apply_in_every_place()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-values-");
        var at = LocalCluster.FreePorts(3).Select(port => $"127.0.0.1:{port}").ToArray();
        var json = new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower, Converters = { new Addresses() } };
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorCluster(options => (options.AddProjection<Visits>().Json, options.Hocon) = (json, $$"""
            actorcluster.data-directory = {{HoconWriter.Quote(folder.FullName)}}
            actorcluster.members.app { client = "{{at[0]}}", http = "{{at[1]}}", remoting = "{{at[2]}}" }
            """));
        using (var application = builder.Build())
        {
            await application.StartAsync();
            var (node, address) = (application.Services.GetRequiredService<ClusterNode>(), IPAddress.Loopback);
            await node.WhenServing;
            using var remote = new ActorClusterClient(new ActorClusterClientOptions { Endpoints = at[0], Json = json });
            await SendEverywhereAsync(node, remote, "remote", address, IPAddress.Any);
            await SendEverywhereAsync(node, application.Services.GetRequiredService<IActorCluster>(), "local", address, IPAddress.Any);

            const string Sql = "select * from visits where held_item = $p";
            Assert.Equal([new(address)], (await node.Api.ReadModels.QueryAsync(Sql, new { p = address })).As<Held<IPAddress>>());
            Assert.Equal([new(address)], (await remote.ReadModels.QueryAsync(Sql, new { p = address })).As<Held<IPAddress>>());
            await application.StopAsync();
        }

        folder.Delete(recursive: true);
    }

    private static async Task SendEverywhereAsync<T>(ClusterNode node, IActorCluster cluster, string name, T item, T other)
    {
        var (value, signal) = (new Held<T>(item), new Held<T>(other));
        await cluster.Keys.PutValueAsync(name, value);
        Same("key", value, (await cluster.Keys.GetAsync(name))!.ValueAs<Held<T>>());

        await cluster.Topics.PublishAsync(name, NewEvent.Of("t", "k", value));
        var stored = await cluster.Topics.SubscribeAsync(name).FirstAsync();
        Same("subscriber", value, stored.DataAs<Held<T>>());
        Same("consumer", value, (await cluster.Topics.ConsumeAsync(name, "a").FirstAsync()).DataAs<Held<T>>());
        Same("receiver", value, (await cluster.Topics.ReceiveAsync(name, "b").FirstAsync()).DataAs<Held<T>>());

        var projection = new Last<Held<T>>();
        var model = new ProjectionClass(new(name, name) { EventType = "t" }, work => work(projection)) { Values = node.Values };
        projection.Read(new(new(1), 0, "t", "k", stored.Data.Memory), model, retracts: false, isDeleted: false)!(null!);
        Same("projection", value, projection.Data);

        List<Held<T>> seen = [];
        node.Sagas.Registry.Register(SagaDefinition.Named<Held<T>>($"{name}-child").Step("see", See).Build());
        node.Sagas.Registry.Register(SagaDefinition.Named<Held<T>>(name).Step("input", See)
            .WaitForSignal("go").Receiving<Held<T>>((_, data) => data).Step("signal", See).Child("child", $"{name}-child").Build());
        await cluster.Sagas.StartAsync(name, value, name);
        await cluster.Sagas.SignalAsync(name, "go", signal);
        var saga = await cluster.Sagas.WaitForEndAsync(name).WaitAsync(LocalCluster.Patience);
        Assert.Null(saga.Error);
        Same("saga's input", value, seen[0]);
        Same("signal", signal, seen[1]);
        Same("step's change, in the child", value, seen[2]);
        Same("stored input", value, saga.InputAs<Held<T>>());
        Same("stored output", signal, saga.OutputAs<Held<T>>("go"));

        await cluster.CommitAsync(new AtomicCommit()
            .PutValue(name, signal).Publish(name, NewEvent.Of("t", "k", signal)).StartSaga($"{name}-child", signal, $"{name}-2"));
        await cluster.Sagas.WaitForEndAsync($"{name}-2").WaitAsync(LocalCluster.Patience);
        Same("committed key", signal, (await cluster.Keys.GetAsync(name))!.ValueAs<Held<T>>());
        Same("committed event", signal, (await cluster.Topics.SubscribeAsync(name, from: 2).FirstAsync()).DataAs<Held<T>>());
        Same("committed input", signal, seen[3]);

        Task<Held<T>> See(Held<T> state, SagaStepContext step, CancellationToken token)
        {
            seen.Add(state);
            return Task.FromResult(value);
        }

        static void Same(string place, Held<T> sent, Held<T>? found) =>
            Assert.Equal((place, Shapes.Describe(sent.HeldItem)), (place, Shapes.Describe(found!.HeldItem)));
    }

    private sealed record Held<T>(T HeldItem);

    private sealed class Last<T> : Projection<T>
    {
        public T? Data { get; private set; }

        protected override void Create(ProjectionTables tables) => Data = default;

        protected override void Apply(ProjectedEvent<T> next, ProjectionTables tables) => Data = next.Data;
    }

    [Projection("visits", topic: "remote", EventType = "t")]
    private sealed class Visits : Projection<Held<IPAddress>>
    {
        protected override void Create(ProjectionTables tables) => tables.Execute("create table visits (held_item text)");

        protected override void Apply(ProjectedEvent<Held<IPAddress>> next, ProjectionTables tables) =>
            tables.Execute("insert into visits values ($0)", $"{next.Data.HeldItem}");
    }

    private sealed class Addresses : JsonConverter<IPAddress>
    {
        public override IPAddress Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            IPAddress.Parse(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, IPAddress value, JsonSerializerOptions options) =>
            writer.WriteStringValue($"{value}");
    }
}
