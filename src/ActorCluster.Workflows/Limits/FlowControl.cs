using System.Globalization;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Limits;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows;

/// <summary>Limits, priorities and fairness. Activities and children inherit the key and the priority of their instance.</summary>
public static class FlowControl
{
    private const string KeyTag = "actorcluster.key";
    private const string PriorityTag = "actorcluster.priority";
    private const int MaxPriority = 100;

    /// <summary>
    /// Declares the limit of one of the worker's activities. The strictest values of the connected workers apply, and stay when no
    /// worker declares any. An operator's values take precedence.
    /// </summary>
    /// <param name="worker">The result of <see cref="WorkflowServices.AddWorkflows"/>.</param>
    /// <param name="name">The task. The host's start fails if the worker lacks it.</param>
    /// <param name="limit">The limit.</param>
    /// <exception cref="ArgumentOutOfRangeException">A value of the limit is invalid.</exception>
    public static IDurableTaskWorkerBuilder LimitActivity(this IDurableTaskWorkerBuilder worker, string name, FlowLimit limit) =>
        Declare(worker, name, limit, all => all.Activities);

    /// <summary>As <see cref="LimitActivity"/>, for a workflow. Instances beyond the limit stay pending.</summary>
    /// <inheritdoc cref="LimitActivity"/>
    public static IDurableTaskWorkerBuilder LimitWorkflow(this IDurableTaskWorkerBuilder worker, string name, FlowLimit limit) =>
        Declare(worker, name, limit, all => all.Workflows);

    /// <summary>Options that say whose work this is. Keys take turns, and a <see cref="FlowLimit"/> can limit each of them.</summary>
    /// <param name="options">The other options.</param>
    /// <param name="key">For example a customer's ID, of up to 512 characters.</param>
    public static TaskOptions WithKey(this TaskOptions options, string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return options.WithTag(KeyTag, key);
    }

    /// <inheritdoc cref="WithKey(TaskOptions, string)"/>
    public static StartOrchestrationOptions WithKey(this StartOrchestrationOptions options, string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return WithTag(options, KeyTag, key);
    }

    /// <summary>Options with which work goes before all waiting work of a lower priority.</summary>
    /// <param name="options">The other options.</param>
    /// <param name="priority">From -100 to 100. The default is 0.</param>
    public static TaskOptions WithPriority(this TaskOptions options, int priority) => options.WithTag(PriorityTag, TextOf(priority));

    /// <inheritdoc cref="WithPriority(TaskOptions, int)"/>
    public static StartOrchestrationOptions WithPriority(this StartOrchestrationOptions options, int priority) =>
        WithTag(options, PriorityTag, TextOf(priority));

    private static IDurableTaskWorkerBuilder Declare(
        IDurableTaskWorkerBuilder worker, string name, FlowLimit limit, Func<DeclaredLimits, Dictionary<string, FlowLimit>> ofKind)
    {
        ArgumentNullException.ThrowIfNull(worker);
        ArgumentException.ThrowIfNullOrEmpty(name);
        Check(limit);
        return Declare(worker, all => ofKind(all)[name] = limit);
    }

    internal static IDurableTaskWorkerBuilder Declare(IDurableTaskWorkerBuilder worker, Action<DeclaredLimits> add)
    {
        if (!worker.Services.Any(service => service.ServiceType == typeof(HeldWork)))
        {
            throw new InvalidOperationException("only the worker of AddWorkflows can declare limits and breakers in this way");
        }

        worker.Services.AddOptions<DeclaredLimits>(worker.Name)
            .Configure(add)
            .PostConfigure<IOptionsMonitor<DurableTaskRegistry>>((all, tasks) => all.CheckNames(tasks.Get(worker.Name)))
            .ValidateOnStart();
        return worker;
    }

    /// <summary>A node would refuse the worker's stream, which the SDK only logs.</summary>
    private static void Check(FlowLimit limit)
    {
        ArgumentNullException.ThrowIfNull(limit);
        ArgumentOutOfRangeException.ThrowIfNegative(limit.MaxConcurrent ?? 0, nameof(limit.MaxConcurrent));
        ArgumentOutOfRangeException.ThrowIfNegative(limit.MaxConcurrentPerKey ?? 0, nameof(limit.MaxConcurrentPerKey));
        CheckPriority(limit.Priority ?? 0);
        if (!IsRate(limit.PerSecond) || !IsRate(limit.PerSecondPerKey))
        {
            throw new ArgumentOutOfRangeException(nameof(limit), "a rate must be from 0.000001 to 1000000 a second, or 0 for no limit");
        }

        static bool IsRate(double? rate) => rate is null or 0 or (>= 1e-6 and <= 1e6);
    }

    private static void CheckPriority(int priority)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(priority, -MaxPriority);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(priority, MaxPriority);
    }

    private static string TextOf(int priority)
    {
        CheckPriority(priority);
        return priority.ToString(CultureInfo.InvariantCulture);
    }

    private static StartOrchestrationOptions WithTag(StartOrchestrationOptions options, string name, string value)
    {
        ArgumentNullException.ThrowIfNull(options);
        return options with { Tags = new Dictionary<string, string>(options.Tags) { [name] = value } };
    }
}
