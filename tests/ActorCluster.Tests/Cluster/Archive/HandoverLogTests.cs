using System.Text;
using ActorCluster.Archive.Handovers;
using ActorCluster.Archive.Objects;
using Xunit;

namespace ActorCluster.Tests.Archive;

public sealed class HandoverLogTests
{
    private readonly SimulatedBucket _bucket = new(new(0));
    private readonly HeldTime _time = new();

    [Fact]
    public async Task The_stored_form_of_a_step_stays_readable()
    {
        const string name = "c1/default-c1/handover/0000000000000000007";
        await _bucket.CreateAsync(name, Encoding.UTF8.GetBytes("""{"Stage":"Restoring","Successor":"s","TimeoutMs":30000}"""), default);
        var log = Open(timeoutSeconds: 20);

        await log.ReadAsync(default);

        Assert.Equal(new(HandoverStage.Restoring, "s", SilentMs: 0, TimeoutMs: 30_000, RenewAfterMs: 5000), log.View);
    }

    [Fact]
    public async Task A_successor_waits_for_the_longer_timeout_of_its_predecessor()
    {
        var old = Open(timeoutSeconds: 60);
        await old.ReadAsync(default);
        await old.AppendAsync(HandoverStage.Serving, "", default);
        var successor = new Successor(Open(timeoutSeconds: 5), "s", "c1", () => Task.FromResult(Production.None));
        await successor.StepAsync(default);

        _time.Now = TimeSpan.FromSeconds(59);
        Assert.Equal(SuccessorStatus.Waiting, await successor.StepAsync(default));
        _time.Now = TimeSpan.FromSeconds(60);
        Assert.Equal(SuccessorStatus.Taken, await successor.StepAsync(default));
        Assert.True(successor.HasTimedOut);
    }

    [Theory]
    [InlineData("")]
    [InlineData("c1")]
    public async Task A_successor_does_not_wait_for_a_missing_or_ended_cluster(string cluster)
    {
        var record = cluster == "" ? Production.None : new(1, cluster, Ended: [cluster], Promoted: [], KeyId: "");
        var successor = new Successor(new(_bucket, cluster, TimeSpan.FromSeconds(20), _time), "s", cluster, () => Task.FromResult(record));

        Assert.Equal(SuccessorStatus.Taken, await successor.StepAsync(default));
        Assert.False(successor.HasTimedOut);
    }

    [Fact]
    public async Task A_look_for_a_request_is_one_read()
    {
        var log = Open(timeoutSeconds: 20);
        await log.ReadAsync(default);
        var requests = 0;
        _bucket.Meanwhile = () => Task.FromResult(requests++);

        await log.ReadAsync(default);

        Assert.Equal(1, requests);
    }

    private HandoverLog Open(int timeoutSeconds) => new(_bucket, "c1", TimeSpan.FromSeconds(timeoutSeconds), _time);
}
