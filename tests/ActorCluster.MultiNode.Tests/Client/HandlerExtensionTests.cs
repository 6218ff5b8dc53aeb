using ActorCluster.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Client;

public sealed class HandlerExtensionTests
{
    [Theory]
    [InlineData(0, 0)]
    [InlineData(5, 2)]
    public async Task A_hanging_handler_is_canceled_when_its_event_cannot_be_extended_any_more(int minutes, int extensions)
    {
        var held = new OverdueEvent();
        var loop = new HandlerLoop<OverdueEvent>((_, token) => new TaskCompletionSource().Task.WaitAsync(token), failed: null)
        {
            ExtendFor = TimeSpan.FromMinutes(minutes),
        };
        await loop.RunAsync(new[] { held }.ToAsyncEnumerable(), default).WaitAsync(ServedNode.Patience);
        Assert.Equal((true, extensions), (held.IsSettled, held.Extensions));
    }

    /// <summary>Its first extension does not reach the cluster, and the second finds it lost.</summary>
    private sealed class OverdueEvent : IHeldEvent
    {
        public int Extensions { get; private set; }

        public bool IsSettled { get; private set; }

        public (TimeSpan Left, TimeSpan Whole) Hold => (TimeSpan.Zero, TimeSpan.FromSeconds(30));

        public void EnterLoop()
        {
        }

        public Task AcknowledgeAsync(CancellationToken cancellationToken) => throw new InvalidOperationException("it is not done");

        public Task RefuseAsync(string reason, TimeSpan? delay, CancellationToken cancellationToken) => Task.FromResult(IsSettled = true);

        public Task ExtendAsync(TimeSpan? time, CancellationToken cancellationToken) =>
            throw new ActorClusterException(++Extensions == 1 ? ErrorCodes.Unavailable : ErrorCodes.Conflict, "no");

        public bool IsLostBy(Exception failure) => failure is ActorClusterException { Code: ErrorCodes.Conflict };
    }
}
