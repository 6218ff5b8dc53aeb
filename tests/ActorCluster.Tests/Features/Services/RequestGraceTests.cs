using ActorCluster.Client;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Services;

public sealed class RequestGraceTests : ServiceHosts
{
    private const int Events = 5;

    private int _handled;

    [Fact]
    public async Task Handlers_work_until_the_last_request_has_ended()
    {
        var host = await StartAsync(
            "orders",
            services => services.AddSingleton<Action>(() => Interlocked.Increment(ref _handled)).AddConsumer<Handler>("placed", "orders")
                .AddHostedService(_ => new WebServer(PublishAndWaitAsync)),
            service => service.RequestGrace = TimeSpan.FromMinutes(1));

        await host.StopAsync();

        Assert.Equal(Events, _handled);
    }

    private async Task PublishAndWaitAsync()
    {
        foreach (var number in Enumerable.Range(1, Events))
        {
            await Cluster.Topics.PublishAsync("placed", NewEvent.Of("Placed", $"{number}", number));
            await Eventually.HoldsAsync("the event is handled", () => Volatile.Read(ref _handled) == number);
        }
    }

    /// <summary>Is registered last, and so stops first.</summary>
    private sealed class WebServer(Func<Task> lastRequest) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => lastRequest();
    }

    private sealed class Handler(Action note) : ITopicHandler<int>
    {
        public Task HandleAsync(TopicEvent<int> received, CancellationToken cancellationToken) => Task.Run(note, cancellationToken);
    }
}
