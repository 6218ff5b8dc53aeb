using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Settings;
using Xunit;
using Answer = ActorCluster.Machine.Wire.Answer;

namespace ActorCluster.Tests.Events;

/// <summary>A node that has not yet applied what another one has acknowledged.</summary>
public sealed class LaggingNodeSpec : PatientTestKit
{
    private readonly TopicService _leader;
    private readonly TopicService _lagging;

    public LaggingNodeSpec()
    {
        var (current, settings) = (new FakeReplica(Sys), new EventSettings(TimeSpan.FromSeconds(30), 10, 1000));
        _leader = new TopicService(current, new Signals(), settings, TimeProvider.System);
        _lagging = new TopicService(new Lagging(current, new FakeReplica(Sys)), new Signals(), settings, TimeProvider.System);
    }

    [Fact]
    public async Task A_fetch_that_does_not_wait_finds_an_acknowledged_event()
    {
        (await _leader.PublishAsync("t", [new NewEvent("", "", "1"u8.ToArray())])).EnsureSuccess();
        Assert.Single((await _lagging.FetchAsync("t", "g", "m", 1, TimeSpan.Zero)).Results[0].Fetched.Events);
    }

    [Fact]
    public async Task A_fetch_that_does_not_wait_creates_the_group_that_retention_must_wait_for()
    {
        await _leader.ConfigureAsync("t", new TopicOptions { RemoveConsumed = true });
        await _lagging.FetchAsync("t", "g", "m", 1, TimeSpan.Zero);
        Assert.Equal(["g"], Assert.Single(await _leader.ListAsync()).Groups);
    }

    private sealed class Lagging(FakeReplica current, FakeReplica local) : IReplica
    {
        public NodeId Name => current.Name;

        public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
            (local = current).ExecuteAsync(command, cancellationToken);

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
            (local = level.Consistency == Consistency.Local ? local : current).ReadAsync(query, level, cancellationToken);
    }
}
