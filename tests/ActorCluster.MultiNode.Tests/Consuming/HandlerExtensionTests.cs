using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Access;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Consuming;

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

    [Fact]
    public async Task A_repeated_extension_keeps_the_longer_time_that_the_handler_has_asked_for()
    {
        var held = new DueEvent();
        var loop = new HandlerLoop<DueEvent>((each, _) => each.Repeated.Task, failed: null);
        await loop.RunAsync(AsyncEnumerable.Repeat(held, 1), default).WaitAsync(ServedNode.Patience);
        Assert.Equal(TimeSpan.FromHours(1), await held.Repeated.Task);
    }

    /// <summary>Its first extension fails, and meanwhile its handler asks for an hour.</summary>
    private sealed class DueEvent : IHeldEvent
    {
        private TimeSpan _left;

        public TaskCompletionSource<TimeSpan?> Repeated { get; } = new();

        public bool IsSettled => false;

        public (TimeSpan Left, TimeSpan Whole) Hold => (_left, TimeSpan.FromSeconds(30));

        public TimeSpan ShortestExtension { get; set; }

        public Task AcknowledgeAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task RefuseAsync(string reason, TimeSpan? delay, CancellationToken cancellationToken) => Task.CompletedTask;

        public bool IsLostBy(Exception failure) => false;

        public Task ExtendAsync(TimeSpan? time, CancellationToken cancellationToken)
        {
            if (_left == TimeSpan.Zero)
            {
                _left = TimeSpan.FromHours(1);
                throw new ActorClusterException(ErrorCodes.Unavailable, "no leader");
            }

            Repeated.SetResult(time);
            return Task.CompletedTask;
        }
    }

    /// <summary>Its first extension does not reach the cluster, and the second finds it lost.</summary>
    private sealed class OverdueEvent : IHeldEvent
    {
        public int Extensions { get; private set; }

        public bool IsSettled { get; private set; }

        public (TimeSpan Left, TimeSpan Whole) Hold => (TimeSpan.Zero, TimeSpan.FromSeconds(30));

        public TimeSpan ShortestExtension { get; set; }

        public Task AcknowledgeAsync(CancellationToken cancellationToken) => throw new InvalidOperationException("it is not done");

        public Task RefuseAsync(string reason, TimeSpan? delay, CancellationToken cancellationToken) => Task.FromResult(IsSettled = true);

        public Task ExtendAsync(TimeSpan? time, CancellationToken cancellationToken) =>
            throw new ActorClusterException(++Extensions == 1 ? ErrorCodes.Unavailable : ErrorCodes.Conflict, "no");

        public bool IsLostBy(Exception failure) => failure is ActorClusterException { Code: ErrorCodes.Conflict };
    }
}
