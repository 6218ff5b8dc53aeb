using ActorCluster.Sagas;
using ActorCluster.Sagas.Typed;

namespace ActorCluster.Hosting;

/// <summary>The steps of a saga whose actions are methods of <typeparamref name="T"/>.</summary>
/// <example>
/// <code>
/// options.AddSaga&lt;OrderSaga&gt;("order", saga => saga
///     .Step("reserve", order => order.ReserveAsync, order => order.ReleaseAsync)
///     .Step("pay", order => order.ChargeAsync, order => order.RefundAsync));
/// </code>
/// </example>
public sealed class SagaSteps<T>
    where T : class
{
    private SagaDefinition _definition;

    internal SagaSteps(string name) => _definition = SagaDefinition.Named(name);

    /// <summary>Adds a step.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="action">Which method does it.</param>
    /// <param name="compensation">Which method undoes it; null where there is nothing to undo.</param>
    public SagaSteps<T> Step(string name, Func<T, SagaStepAction> action, Func<T, SagaStepAction>? compensation = null)
    {
        _definition = _definition.Step(name, InScope(action), compensation is null ? null : InScope(compensation));
        return this;
    }

    /// <summary>Sets what else a definition has: its topic, a condition on the last step, a step that waits.</summary>
    /// <param name="change">For example <c>saga => saga.PublishingTo("orders")</c>.</param>
    public SagaSteps<T> With(Func<SagaDefinition, SagaDefinition> change)
    {
        _definition = change(_definition);
        return this;
    }

    /// <summary>The steps that <paramref name="steps"/> adds run at the same time.</summary>
    public SagaSteps<T> Parallel(Action<SagaSteps<T>> steps) => With(before => before.Parallel(_ =>
    {
        steps(this);
        return _definition;
    }));

    internal SagaDefinition Build(IServiceProvider services)
    {
        ScopedInstance.EnsureServicesOf<T>(services);
        return _definition with { Services = new SagaServices(services) };
    }

    private static SagaStepAction InScope(Func<T, SagaStepAction> method) => (context, cancellationToken) =>
        context.Definition!.Services!.UseAsync((T steps) => method(steps)(context, cancellationToken));
}
