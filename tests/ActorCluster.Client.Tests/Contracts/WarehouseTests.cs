using ActorCluster.Tests.Events;
using ActorCluster.Warehouse;
using Xunit;

namespace ActorCluster.Tests.Client.Contracts;

public sealed class WarehouseTests(EventNode node) : IClassFixture<EventNode>
{
    [Fact]
    public async Task The_example_renames_a_member_across_two_services_with_exact_books()
    {
        using var output = new StringWriter();

        var (sold, shipped) = await Task.Run(new Rollout($"{node.Node.Settings.Self.Client}", output).RunAsync)
            .WaitAsync(TimeSpan.FromMinutes(2));

        Assert.Contains("shipping reads OrderPlaced.total of topic 'orders'", $"{output}");
        Assert.InRange(sold, 3 * Enumerable.Range(1, 50).Sum(), long.MaxValue);
        Assert.Equal(sold, shipped);
    }
}
