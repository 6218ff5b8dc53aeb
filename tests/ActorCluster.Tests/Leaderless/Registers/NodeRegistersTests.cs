using ActorCluster.Machine.Wire;
using ActorCluster.Registers;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.Registers;

public sealed class NodeRegistersTests
{
    private readonly RegisterService registers = new(new RequestSettings(TimeSpan.FromSeconds(5), 1024, 10, 10_240, 128), () => null);

    [Fact]
    public async Task A_node_that_has_stopped_says_that_nothing_was_written()
    {
        registers.Close();
        Assert.Equal(Failure.Types.Code.Unavailable, (await registers.SetAsync("k", new byte[] { 1 })).Failure!.Code);
        Assert.Equal(Failure.Types.Code.Unavailable, (await registers.GetAsync("k")).Failure!.Code);
    }

    [Fact]
    public async Task An_operation_that_was_under_way_when_the_node_stopped_has_an_unknown_outcome()
    {
        var write = registers.SetAsync("k", new byte[] { 1 });
        registers.Close();
        Assert.Equal(Failure.Types.Code.OutcomeUnknown, (await write).Failure!.Code);
    }

    [Fact]
    public async Task A_missing_key_is_named() =>
        Assert.Equal("key", (await Assert.ThrowsAsync<ArgumentNullException>(() => registers.GetAsync(null!))).ParamName);
}
