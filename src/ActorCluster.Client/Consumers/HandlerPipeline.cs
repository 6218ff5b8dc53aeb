using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Consumers;

/// <summary>One call of <c>AddHandlerMiddleware</c>.</summary>
/// <param name="EnsureServices">Throws if the middleware needs a service that is not registered.</param>
/// <param name="UseAsync">Makes a call on a middleware that has the services of a scope.</param>
internal sealed record MiddlewareDefinition(
    Action<IServiceProvider> EnsureServices, Func<IServiceProvider, Func<IHandlerMiddleware, Task>, Task> UseAsync);

/// <summary>Runs a handler inside a new scope and the host's middleware. Each of them is constructed only when it is reached.</summary>
internal sealed class HandlerPipeline(ConsumerDefinition consumer, IServiceProvider host)
{
    private readonly MiddlewareDefinition[] _middleware = [.. host.GetServices<MiddlewareDefinition>()];

    public async Task RunAsync(BoundEvent bound, Action reportLateCall, CancellationToken cancellation)
    {
        var scope = host.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var received = _middleware.Length > 0 ? bound.Untyped() : null;
            await RunFromAsync(0).ConfigureAwait(false);

            async Task RunFromAsync(int place)
            {
                if (place == _middleware.Length)
                {
                    await consumer.UseHandlerAsync(scope.ServiceProvider, handler => bound.Handle(handler, cancellation))
                        .ConfigureAwait(false);
                    return;
                }

                var next = new NextInPipeline(() => RunFromAsync(place + 1), reportLateCall);
                try
                {
                    await _middleware[place].UseAsync(scope.ServiceProvider, each => each.InvokeAsync(received!, next.Run, cancellation))
                        .ConfigureAwait(false);
                }
                catch
                {
                    // Otherwise the next attempt, or the key's next event, would run beside this handler.
                    await next.CloseAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    throw;
                }

                // A handler that has failed has filled only a part of its commit, so its exception counts even if it was caught.
                await next.CloseAsync().ConfigureAwait(false);
            }
        }
    }
}
