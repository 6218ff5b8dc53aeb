using System.Reflection;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Testing;
using ActorCluster.Tests.Client.Contract;
using Xunit;
using static ActorCluster.Client.Testing.EventSettlementKind;

namespace ActorCluster.Tests.Client.Testing;

public sealed class ClusterModelFactoryTests
{
    private static readonly Order Lamp = new("lamp", 42);
    private static readonly NewEvent Placed = NewEvent.Of("placed", "o-1", Lamp);

    [Fact]
    public void An_event_uses_the_options_of_the_application()
    {
        var json = new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseUpper };
        var made = ClusterModelFactory.Event(Placed, offset: 7, json: json);
        Assert.Equal((7, "placed", "o-1", Lamp), (made.Offset, made.Type, made.Key, made.DataAs<Order>()));
        Assert.Equal("""{"ITEM":"lamp","TOTAL":42}""", made.Data.ToString());
    }

    [Fact]
    public async Task A_test_sees_how_a_handler_settles_its_events()
    {
        List<EventSettlement> calls = [];
        var minute = TimeSpan.FromMinutes(1);
        var received = ClusterModelFactory.ReceivedEvent(Placed, calls.Add, delivery: 3);
        await received.ExtendAsync(minute);
        await received.RefuseAsync($"delivery {received.Delivery}", minute);
        await ClusterModelFactory.ReceivedEvent(Placed, calls.Add).DeadLetterAsync("broken");
        await ClusterModelFactory.ReceivedEvent(Placed, calls.Add).AcknowledgeAsync();
        await ClusterModelFactory.ConsumedEvent(Placed, calls.Add).AcknowledgeAsync();
        EventSettlement done = new(Acknowledged);
        Assert.Equal([new(Extended, null, minute), new(Refused, "delivery 3", minute), new(DeadLettered, "broken"), done, done], calls);
    }

    [Fact]
    public void A_saga_has_the_given_properties()
    {
        var attempt = new SagaAttempt(DateTimeOffset.UnixEpoch, "pay", 2, IsCompensation: true, "retry", "busy");
        var next = new SagaNext("pay", 3, IsCompensation: true, DateTimeOffset.UnixEpoch.AddDays(1), "timer", null);
        var outputs = new Dictionary<string, object?> { ["Reserve"] = 5 };
        var saga = ClusterModelFactory.Saga("o-1", "order", SagaStatus.Compensating, Lamp, outputs, history: [attempt], next: [next]);
        Assert.Equal((SagaStatus.Compensating, Lamp, 5), (saga.Status, saga.InputAs<Order>(), saga.OutputAs<int>("Reserve")));
        Assert.Equal((attempt, next), (saga.History.Single(), saga.Next.Single()));
    }

    [Fact]
    public void A_table_has_the_values_of_a_database()
    {
        Assert.Equal(["lamp", 42L, 1L], ClusterModelFactory.QueryTable(["item", "total", "paid"], [["lamp", 42, true]]).Rows.Single());
        Assert.Throws<ArgumentException>(() => ClusterModelFactory.QueryTable(["item", "total"], [["lamp"]]));
    }

    [Fact]
    public void A_fake_can_create_every_result_of_the_API()
    {
        HashSet<Type> results = [];
        Visit(typeof(IActorCluster));
        var made = typeof(ClusterModelFactory).GetMethods()
            .Concat(results.SelectMany(type => type.GetMethods(BindingFlags.Public | BindingFlags.Static)))
            .Select(method => method.ReturnType);
        Assert.Contains(typeof(SagaAttempt), results);
        Assert.Empty(results.Where(type => type.IsClass && type.GetConstructors().Length == 0).Except(made));

        void Visit(Type type)
        {
            Array.ForEach(type.GenericTypeArguments, Visit);
            if (type.Assembly == typeof(IActorCluster).Assembly && !type.IsGenericParameter && results.Add(type))
            {
                Array.ForEach(type.GetMethods(BindingFlags.Public | BindingFlags.Instance), method => Visit(method.ReturnType));
            }
        }
    }
}
