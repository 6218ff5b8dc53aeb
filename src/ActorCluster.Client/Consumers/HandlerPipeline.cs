using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Consumers;

/// <summary>One call of <c>AddHandlerMiddleware</c>.</summary>
/// <param name="EnsureServicesAsync">Throws if the middleware needs a service that is not registered.</param>
/// <param name="UseAsync">Makes a call on a middleware that has the services of a scope.</param>
internal sealed record MiddlewareDefinition(
    Func<IServiceProvider, Task> EnsureServicesAsync, Func<IServiceProvider, Func<IHandlerMiddleware, Task>, Task> UseAsync);

/// <summary>
/// One run of a handler inside a new scope and the host's middleware. Each of them is constructed only when it is reached.
/// <code>
/// outer middleware → inner middleware → handler → commit → inner middleware goes on → outer middleware goes on
/// </code>
/// Middleware that does not call <c>runNext</c> takes the handler's place, so the commit follows it.
/// </summary>
/// <param name="consumer">Has the handler.</param>
/// <param name="middleware">The outermost first.</param>
/// <param name="bound">The event.</param>
/// <param name="cancellation">The handler's token.</param>
internal sealed class HandlerPipeline(
    ConsumerDefinition consumer, MiddlewareDefinition[] middleware, BoundEvent bound, CancellationToken cancellation)
{
    private readonly TopicEvent<object>? _received = middleware.Length > 0 ? bound.Untyped() : null;
    private volatile bool _hasMiddlewareFailed;
    private volatile bool _isCommitted;

    /// <summary>Applies the commit, or throws.</summary>
    public required Func<Task> CommitAsync { get; init; }

    /// <summary>Is told of a <c>runNext</c> after its middleware has returned.</summary>
    public required Action ReportLateCall { get; init; }

    /// <summary>Gets the exceptions that come after the commit. They cannot undo it.</summary>
    public required Action<Exception> ReportLateFailure { get; init; }

    public async Task RunAsync(IServiceProvider host)
    {
        try
        {
            var scope = host.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                await RunFromAsync(0, scope.ServiceProvider).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (_isCommitted)
        {
            ReportLateFailure(failure);
        }
    }

    private async Task RunFromAsync(int place, IServiceProvider scope)
    {
        if (place == middleware.Length)
        {
            await consumer.UseHandlerAsync(scope, handler => bound.Handle(handler, cancellation)).ConfigureAwait(false);
        }
        else
        {
            await RunMiddlewareAsync(place, scope).ConfigureAwait(false);
        }

        if (_hasMiddlewareFailed && !_isCommitted)
        {
            throw new OperationCanceledException("the handler's middleware has failed without waiting for it, so nothing is committed");
        }

        if (!_isCommitted)
        {
            IUnsavedWork.RequireNone(scope, "handler");
            await CommitAsync().ConfigureAwait(false);
            _isCommitted = true;
        }
    }

    private async Task RunMiddlewareAsync(int place, IServiceProvider scope)
    {
        var next = new NextInPipeline(() => RunFromAsync(place + 1, scope), ReportLateCall);
        try
        {
            await middleware[place].UseAsync(scope, each => each.InvokeAsync(_received!, next.Run, cancellation)).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // Otherwise the next attempt, or the key's next event, would run beside this handler.
            _hasMiddlewareFailed = true;
            await next.CloseAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!_isCommitted)
            {
                throw;
            }

            ReportLateFailure(failure);
        }

        // A handler that has failed has filled only a part of its commit, so its exception counts even if it was caught.
        await next.CloseAsync().ConfigureAwait(false);
    }
}
