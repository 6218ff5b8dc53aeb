using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Sagas.Children;

[Collection(nameof(SagaHost))]
public sealed class EarlyEventsTests
{
    private readonly string _name = Guid.NewGuid().ToString("N");
    private readonly ClusterNode _node;

    public EarlyEventsTests(SagaHost host)
    {
        _node = host.Node;
        _node.Sagas.Registry.Register(SagaDefinition.Named(Waiter).WaitForEvent("paid", _name, "paid", step => step.Input, TimeSpan.Zero));
    }

    private string Waiter => $"{_name}-waiter";

    [Fact]
    public async Task A_grandchild_hears_the_first_event_for_a_key_that_an_earlier_step_gave()
    {
        _node.Sagas.Registry.Register(SagaDefinition.Named($"{_name}-middle").Child("c", Waiter));
        await _node.RunAsync(Asking(() => PayAsync("1", "2")).Child("c", $"{_name}-middle", step => step.Outputs["ask"]));
        Assert.Equal("1", await HeardAsync("c:c"));
    }

    [Fact]
    public async Task Parallel_children_share_an_event_and_a_later_child_needs_the_next()
    {
        var parallel = Asking(() => PayAsync("1", "2")).Parallel(both => both.Child("a", Waiter).Child("b", Waiter));
        await _node.RunAsync(parallel.Child("c", Waiter).Child("d", Waiter), "7");
        Assert.Equal(("1", "1", "2", ""), (await HeardAsync("a"), await HeardAsync("b"), await HeardAsync("c"), await HeardAsync("d")));
    }

    [Fact]
    public async Task A_child_does_not_take_the_event_that_its_parent_has_waited_for()
    {
        await _node.RunAsync(Asking(() => PayAsync("1", "2")).WaitForEvent("own", _name, "paid", _ => "7").Child("c", Waiter), "7");
        Assert.Equal("2", await HeardAsync("c"));
    }

    [Fact]
    public async Task An_event_from_before_the_parent_is_not_heard()
    {
        await PayAsync("1");
        await _node.RunAsync(SagaDefinition.Named($"{_name}-tick").Sleep("tick", TimeSpan.FromMilliseconds(1)));
        Assert.Equal(SagaStatus.Compensated, (await _node.RunAsync(SagaDefinition.Named(_name).Child("c", Waiter), "7")).Status);
    }

    [Fact]
    public async Task An_event_is_found_among_thousands()
    {
        await _node.RunAsync(Asking(PublishAsync).Child("c", Waiter), "7");
        Assert.Equal("1", await HeardAsync("c"));

        async Task PublishAsync()
        {
            for (var batch = 0; batch < 8; batch++)
            {
                await (batch == 5 ? PayAsync("1") : _node.PublishAsync(_name, "paid", "8", [.. Enumerable.Repeat("0", 500)]));
            }
        }
    }

    [Fact]
    public async Task The_leader_warns_if_the_event_may_have_been_removed()
    {
        await _node.Topics.ConfigureAsync(_name, new Core.Events.TopicOptions { MaxEvents = 1 });
        await _node.RunAsync(Asking(() => _node.PublishAsync(_name, "paid", "8", "1", "2")).Child("c", Waiter), "7");
        Assert.Contains(
            _node.Replica.Status().Warnings, warning => warning.Contains($"topic '{_name}' has removed", StringComparison.Ordinal));
    }

    private SagaDefinition Asking(Func<Task> ask) => SagaDefinition.Named(_name).Step("ask", async (_, _) =>
    {
        await ask();
        return "7";
    });

    private Task PayAsync(params string[] data) => _node.PublishAsync(_name, "paid", "7", data);

    private async Task<string> HeardAsync(string child) =>
        System.Text.Encoding.UTF8.GetString((await _node.EndAsync($"{_name}:{child}")).Outputs.FirstOrDefault().Span);
}
