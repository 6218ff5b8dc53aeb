using System.Text;
using System.Text.Json.Serialization;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Starting;
using ActorCluster.Sagas.Typed;
using Xunit;

namespace ActorCluster.Tests.Sagas.Typed;

/// <summary>A saga starts with one type of state, and a later deployment checks it with another.</summary>
public sealed class TypeChangesTests
{
    private const string Input = """{"price":50,"plan":1,"source":"web"}""";

    private enum Plan { Basic, Pro }

    private enum Shifted { Free, Basic, Pro }

    private enum Extended { Starter, Pro, Team }

    [Fact]
    public void A_renamed_property_and_a_renumbered_enum_are_both_named() => Assert.Contains(
        "it no longer has 'price', and 'amount' is new; Shifted.Basic in 'plan' was 0 and is now 1",
        Check<Priced<Plan>, Renamed<Shifted>>().Problem);

    [Fact]
    public void Changes_are_found_inside_collections()
    {
        const string Nested = $$"""{"plan":[{{Input}}]}""";
        Assert.Contains("'plan.price'", Check<Priced<Priced<Plan>[]>, Priced<Renamed<Plan>[]>>(Nested).Problem);
        Assert.Contains("'plan.plan'", Check<Priced<Priced<Plan?>[]>, Priced<Priced<Shifted?>[]>>(Nested).Problem);
    }

    [Fact]
    public void A_renamed_property_with_a_stored_default_is_found() =>
        Assert.Contains("'price'", Check<Defaulted, Renamed<Plan>>("{}").Problem);

    [Fact]
    public void A_renamed_property_of_a_received_signal_is_found()
    {
        var saga = Start(Taking<Priced<Plan>>(), "{}") with { Outputs = [Encoding.UTF8.GetBytes(Input)] };
        Assert.Contains("'price'", StoredState.Of(saga, Taking<Renamed<Plan>>()).Problem);

        static SagaDefinition Taking<T>() => Define<Reduced>().Receiving<T>((state, _) => state).Build();
    }

    [Fact]
    public void Changes_that_keep_the_meaning_of_stored_values_pause_nothing()
    {
        Assert.Equal(default, Check<Priced<Plan>, Priced<Extended>>());
        Assert.Equal(default, Check<Reduced, Renamed<Plan>>());
        Assert.Equal(default, Check<Priced<Plan>, Mapped>());
        Assert.Equal(default, Check<Priced<Plan>, Dropped>());
        Assert.Equal(default, Check<Priced<Plan>, Renamed<Plan>>("""{"plan":1}"""));
        Assert.Equal(new(null, "price"), Check<Priced<Plan>, Reduced>());
    }

    private static SagaDefinition<T> Define<T>()
        where T : class => SagaDefinition.Named<T>("r").WaitForSignal("due");

    private static StoredState Check<TOld, TNew>(string input = Input)
        where TOld : class
        where TNew : class => StoredState.Of(Start(Define<TOld>().Build(), input), Define<TNew>().Build());

    private static SagaState Start(SagaDefinition definition, string input)
    {
        var (start, problem) = SagaStarter.Prepare("s", definition, Encoding.UTF8.GetBytes(input), null);
        Assert.Null(problem);
        return new("s", "r", default, start.Input, start.Steps, SagaStatus.Running, 0, 1, 0, [], [], 0, 0) { Baseline = start.Baseline };
    }

    private sealed record Priced<T>(decimal Price, T Plan);

    private sealed record Renamed<T>(decimal Amount, T Plan);

    private sealed record Reduced(Plan Plan);

    private sealed record Defaulted(Plan Plan, decimal Price = 9);

    private sealed record Mapped([property: JsonPropertyName("price")] decimal Amount, Plan Plan);

    private sealed record Dropped([property: JsonIgnore] decimal Price, string? Note, Plan Plan);
}
