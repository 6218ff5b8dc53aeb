using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.StateMachine;
using Xunit;

namespace ActorCluster.Core.Tests.StateMachine;

public sealed class ResetTimeTests
{
    private const long Now = 1_800_000_000_000;
    private const long Day = 86_400_000;
    private const long Future = Now + (365 * Day);

    private ReplicatedState _state = new();

    public ResetTimeTests() => Apply(Now - Day, new AgreeOnFormat(AgreeOnFormat.CheckedOutcomes));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Events_and_message_IDs_from_the_false_future_age_from_the_reset(bool reloads)
    {
        Apply(Now, new ConfigureTopic("t", TopicOptions.Default with { MaxAgeMs = 7 * Day }));
        Publish(Future);
        Reset(reloads);

        Assert.Equal((1, 0), (Publish(Now + 1).Duplicates, Publish(Now + (2 * Day)).Duplicates));
        Assert.Equal((1, 2, 3), (FirstAt(Now + (7 * Day) - 1), FirstAt(Now + (7 * Day)), FirstAt(Now + (9 * Day))));

        long FirstAt(long unixMs)
        {
            Apply(unixMs, new MaintainTopic("t"));
            return _state.Context.Get<EventStore>().TopicOf("t").Log.First;
        }
    }

    [Fact]
    public void A_hold_keeps_the_time_that_it_had_left()
    {
        Publish(Future);
        Apply(Now, new FetchGroup("t", "fetching", "a", 1, 1000));
        Assert.Single(Receive(Now, "a"));
        Reset(reloads: true);

        Assert.Empty(((Fetched)Apply(Now + 999, new FetchGroup("t", "fetching", "b", 1, 1000))).Events);
        Assert.Single(((Fetched)Apply(Now + 1000, new FetchGroup("t", "fetching", "b", 1, 1000))).Events);
        Assert.Empty(Receive(Now + 1000, "b"));
        Assert.Single(Receive(Now + Day, "b"));

        IReadOnlyList<DeliveredEvent> Receive(long unixMs, string member) =>
            ((Received)Apply(unixMs, new ReceiveEvents("t", "g", member, 1))).Events;
    }

    [Fact]
    public void Only_the_saga_deadlines_that_a_wrong_clock_has_computed_move()
    {
        Retry("before", Now - 1, Future + Day);
        Retry("during", Future, Future + Day);
        Enumerable.Range(0, 150).ToList().ForEach(i => Retry($"on-an-earlier-page-{i}", Future, Future));
        Retry("after", Now, Now + (2 * Day));
        Reset(reloads: true);

        Assert.Equal((Future + Day, Now + Day, Now + (2 * Day)), (DueOf("before"), DueOf("during"), DueOf("after")));

        long DueOf(string id) => ((SagaQueryResult)_state.Ask(new SagaQuery(id)).Result!).Saga.DueUnixMs;

        void Retry(string id, long unixMs, long dueUnixMs)
        {
            Apply(unixMs, new StartSaga(id, "d", "{}"u8.ToArray(), "{}"u8.ToArray(), ["one"]));
            Apply(unixMs, new AdvanceSaga(id, 0, 1, false, new StepOutcome.Retry("later", dueUnixMs)));
        }
    }

    private Published Publish(long unixMs) =>
        (Published)Apply(unixMs, new Publish("t", [new NewEvent("", "", "1"u8.ToArray()) { MessageId = "m" }]));

    private void Reset(bool reloads)
    {
        Assert.Equal(new TimeWasReset(Future - Now), Apply(Now, new ResetTime(Now)));
        Assert.Equal(new TimeWasReset(0), Apply(Now, new ResetTime(Now - 1000)));
        _state = reloads ? SnapshotProperties.Load(SnapshotProperties.Blocks(_state.BeginSnapshot())) : _state;
    }

    private OperationResult Apply(long unixMs, Operation operation) =>
        Assert.Single(_state.Apply(new(new(1), _state.Applied.Index.Next), new Command(unixMs, [operation])).Results);
}
