using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.StateMachine.Restoring;
using ActorCluster.Core.Tests.StateMachine;
using Xunit;

namespace ActorCluster.Core.Tests.Spaces;

public sealed class PauseTests
{
    private ReplicatedState _state = new();
    private long _nowUnixMs = 1_800_000_000_000;

    public PauseTests() => Apply(new AgreeOnFormat(LogFormat.Known));

    private PauseTable Pauses => _state.Counts.Pauses;

    private Topic Topic => _state.Counts.FindTopic("t")!;

    [Theory]
    [InlineData(1000, 0, 0)]
    [InlineData(0, 1, 0)]
    [InlineData(0, 0, 1500)]
    public void A_state_that_is_restored_as_paused_keeps_its_events_until_it_is_resumed(long maxAgeMs, long maxEvents, long maxBytes)
    {
        Apply(new ConfigureTopic("t", TopicOptions.Default with { MaxAgeMs = maxAgeMs, MaxEvents = maxEvents, MaxBytes = maxBytes }));
        Publish();
        var once = RestoredState.Of(SnapshotProperties.Blocks(_state.BeginSnapshot()), pausesCluster: true);
        _state = SnapshotProperties.Load([.. RestoredState.Of(once, pausesCluster: true)]);

        _nowUnixMs += 5000;
        Publish();
        Apply(new MaintainTopic("t"));
        Assert.Equal((1, long.MaxValue), (Topic.Log.First, Topic.Due.UnixMs));

        Apply(new SetPause(Space: null, IsPaused: false));
        Assert.Equal(2, Topic.Log.First);
    }

    [Fact]
    public void Pauses_follow_a_model_through_deletions_and_reloads()
    {
        var random = new Random(1);
        string?[] targets = [null, Space.Default, "a", "b"];
        HashSet<string?> existing = [null, Space.Default];
        HashSet<string?> paused = [];
        for (var step = 0; step < 500; step++)
        {
            var target = targets[random.Next(targets.Length)];
            switch (random.Next(5))
            {
                case 0 when existing.Add(target):
                    Apply(new CreateSpace(target!, 3, 0, 9));
                    break;
                case 0 when target is "a" or "b":
                    Apply(new DeleteSpace(target));
                    existing.Remove(target);
                    break;
                case 1:
                    Apply(SetPause.Decode(new SetPause(target, IsPaused: true).Encode()));
                    paused.Add(target);
                    break;
                case 2:
                    Apply(SetPause.Decode(new SetPause(target, IsPaused: false).Encode()));
                    paused.Remove(target);
                    break;
                default:
                    _state = SnapshotProperties.Load(SnapshotProperties.Blocks(_state.BeginSnapshot()));
                    break;
            }

            paused.IntersectWith(existing);
            Assert.Equal(paused.OfType<string>().Order(), Pauses.Spaces);
            Assert.Equal(paused.Overlaps([null, "a"]), Pauses.Covers("a"));
            Assert.Equal(paused.Overlaps([null, Space.Default]), _state.Context.Get<EventStore>().IsPaused);
        }
    }

    private void Publish() => Apply(new Publish("t", [new NewEvent("", "", System.Text.Encoding.UTF8.GetBytes(new string('1', 1000)))]));

    private void Apply(Operation operation) =>
        Assert.Null(_state.Apply(new(new(1), _state.Applied.Index.Next), new Command(_nowUnixMs, [operation])).Rejection);
}
